/** One run, and what it waits for. */
import { Array as Arr, Effect, Predicate, Schema } from "effect"
import { decoder } from "../cluster/Failures.ts"
import type { Records } from "../cluster/Records.ts"
import { orNull } from "../runs/Indexes.ts"
import { toNotePrefix } from "../runs/Notes.ts"
import { findParent, type RunName, toClockEntity, toEntity, toPrimary } from "../runs/Run.ts"
import { plain, readOutcomes, readRequests, toRunReport } from "./Outcomes.ts"
import type { RunDetails, StepReport, Wait } from "./Reports.ts"
import { findRuns, readChildren, readSteps } from "./Steps.ts"

/** The search looks at this many of the latest requests and sleeps, and at this many notes of each kind. */
const searched = { requests: 64, notes: 1000 }
const maxWaits = 20

const decodeName = orNull(decoder(Schema.String))

const toWait = ({ executionId, kind, name, state, until }: StepReport): ReadonlyArray<Wait> => {
  const isOpen = state === "running" || (state === "suspended" && kind !== "activity")
  if (!isOpen || kind === "unreadable") return []
  return [{ kind, name, ...(until !== undefined && { until }), ...(executionId !== undefined && { executionId }) }]
}

const findWaits = Effect.fnUntraced(function*(records: Records, run: RunName) {
  const { get, keys, kv, note } = records
  const list = (prefix: string, limit: number) =>
    Effect.map(kv.list({ prefix, limit, reverse: true }), (page) => note(page).entries)
  const requests = yield* Effect.forEach(
    [toEntity(run), toClockEntity(run)],
    (entity) => list(keys.address(entity), searched.requests)
  )
  const steps = yield* readSteps(records, run, requests.flat(), 1)
  const children = yield* readChildren(records, yield* list(toNotePrefix(keys, run, "child"), searched.notes), 1)
  const notes = yield* list(toNotePrefix(keys, run, "awaits"), searched.notes)
  const names = (yield* Effect.forEach(notes, decodeName)).filter(Predicate.isNotNull)
  const { entries } = yield* get(names.map((name) => keys.primary(toPrimary(run, "deferred", name))), "stale")
  const deferreds = Arr.zip(names, entries).flatMap(([name, done]): Array<Wait> =>
    done === null ? [{ kind: "deferred", name }] : []
  )
  return [...steps.flatMap(toWait), ...deferreds, ...children.flatMap(toWait)].slice(0, maxWaits)
})

/** Null if the run does not exist. `textLength` is the most characters of its payload, result and cause. */
export const describeRun = Effect.fnUntraced(function*(records: Records, run: RunName, textLength: number) {
  const { found: [stored], revision } = yield* findRuns(records, [run])
  if (stored === null) return null
  if (stored === undefined) {
    const unknown = { startedAt: null, stoppedAt: null, payload: null, parent: null, waitsFor: [] }
    return { ...run, ...plain("unreadable"), ...unknown } satisfies RunDetails
  }
  const [outcome = plain("unreadable")] = yield* readOutcomes(records, [stored], revision, textLength)
  const [request] = yield* readRequests(records, [stored], revision)
  const isOpen = outcome.state === "running" || outcome.state === "suspended"
  return {
    ...toRunReport(run, stored, outcome, request?.payload, textLength),
    parent: findParent(request?.payload),
    waitsFor: isOpen ? yield* findWaits(records, run) : []
  } satisfies RunDetails
})
