/** The steps of a run: its activities, sleeps and deferreds in the order in which they began, and then its children. */
import type { Entry } from "@distkv/core"
import type { Page } from "@distkv/jobs/internal/reports"
import { Array as Arr, Effect, Option, Predicate, Schema } from "effect"
import { textOf } from "../cluster/Failures.ts"
import { idOf } from "../cluster/Layout.ts"
import { decodeState, type Records } from "../cluster/Records.ts"
import { endsWithId, orNull, readOrNull } from "../runs/Indexes.ts"
import { toNotePrefix } from "../runs/Notes.ts"
import { clockPrefix, clockType, decodeRunName, type RunName, toClockEntity, toEntity, toRunKey } from "../runs/Run.ts"
import { describeExit, plain, readOutcomes, readRequests, readTime, recordsPerRead, type Stored } from "./Outcomes.ts"
import type { Outcome, StepReport } from "./Reports.ts"

const decodePayload = Schema.decodeUnknownOption(Schema.Struct({
  name: Schema.String,
  attempt: Schema.optional(Schema.Int),
  workflowName: Schema.optional(Schema.String),
  exit: Schema.optional(Schema.Unknown)
}))

const childCursor = "child:"

const toUnreadable = (key: string): StepReport => ({
  kind: "unreadable",
  name: key,
  ...plain("unreadable"),
  startedAt: null,
  stoppedAt: null
})

/** Returns null for a request that is no step of this run, and undefined for one that is unreadable. */
const toStep = (
  run: RunName,
  { id, state }: Stored,
  stored: unknown,
  outcome: Outcome,
  length: number
): StepReport | null | undefined => {
  const payload = Option.getOrUndefined(decodePayload(stored))
  if (payload === undefined) return undefined
  const { attempt, exit, name } = payload
  const times = { startedAt: readTime(id), stoppedAt: state.done?.at ?? null }
  if (state.entityType === clockType) {
    if (payload.workflowName !== run.workflowName) return null
    return { kind: "sleep", name, until: state.due, ...plain(state.done ? "succeeded" : "suspended"), ...times }
  }
  if (attempt !== undefined) return { kind: "activity", name, attempt, ...outcome, ...times }
  return name.startsWith(clockPrefix) ? null : { kind: "deferred", name, ...describeExit(exit, length), ...times }
}

/** The steps among entries of `address/`. */
export const readSteps = Effect.fnUntraced(function*(
  records: Records,
  run: RunName,
  entries: ReadonlyArray<Entry>,
  length: number
) {
  const sleeps = records.keys.address(toClockEntity(run))
  const isStep = (entry: Entry) => entry.key.startsWith(sleeps) || !/^"(run|resume|parent)"$/.test(textOf(entry))
  const steps = entries.filter((entry) => !endsWithId(entry)).map(({ key }) => toUnreadable(key))
  for (const part of Arr.chunksOf(entries.filter(endsWithId).filter(isStep), recordsPerRead)) {
    const stateKeys = part.map(({ key }) => records.keys.state(idOf(key)))
    const { revision, values } = yield* readOrNull(records, stateKeys, "stale", decodeState)
    const found = Arr.zip(part, values).flatMap(([{ key }, state]) => state === null ? [] : [{ id: idOf(key), state }])
    const requests = yield* readRequests(records, found, revision)
    const outcomes = yield* readOutcomes(records, found, revision, length)
    const byId = new Map(
      Arr.zip(found, outcomes).map((
        [one, outcome],
        i
      ) => [one.id, toStep(run, one, requests[i]?.payload, outcome, length)])
    )
    for (const { key } of part) {
      const step = byId.get(idOf(key))
      if (step !== null) steps.push(step ?? toUnreadable(records.keys.message(idOf(key))))
    }
  }
  return steps
})

/** The requests `run` of up to `recordsPerRead` runs: null if there is none, undefined if it is unreadable. */
export const findRuns = Effect.fnUntraced(function*(records: Records, runs: ReadonlyArray<RunName>) {
  const { get, keys } = records
  const { entries, revision } = yield* get(runs.map((run) => toRunKey(keys, run)), "linearizable")
  const ids = entries.map((entry) => entry && (/^-?\d{1,20}$/.test(textOf(entry)) ? textOf(entry) : "0"))
  const { values } = yield* readOrNull(records, ids.map((id) => keys.state(id ?? "0")), revision, decodeState)
  const found = Arr.zipWith(ids, values, (id, state) => id === null ? null : state === null ? undefined : { id, state })
  return { found, revision }
})

/** The children among entries of `run/…/child/`. */
export const readChildren = Effect.fnUntraced(function*(records: Records, links: ReadonlyArray<Entry>, length: number) {
  const steps: Array<StepReport> = []
  for (const part of Arr.chunksOf(links, recordsPerRead)) {
    const names = yield* Effect.forEach(part, orNull(decodeRunName))
    for (const [{ key }, name] of Arr.zip(part, names)) if (name === null) steps.push(toUnreadable(key))
    const runs = names.filter(Predicate.isNotNull)
    const { found, revision } = yield* findRuns(records, runs)
    const stored = found.filter(Predicate.isNotNullish)
    const outcomes = new Map(Arr.zip(stored, yield* readOutcomes(records, stored, revision, length)))
    for (const [{ executionId, workflowName }, one] of Arr.zip(runs, found)) {
      if (one === null) continue
      const times = { startedAt: one ? readTime(one.id) : null, stoppedAt: one?.state.done?.at ?? null }
      const outcome = (one && outcomes.get(one)) ?? plain("unreadable")
      steps.push({ kind: "child", name: workflowName, executionId, ...outcome, ...times })
    }
  }
  return steps
})

export interface StepQuery {
  readonly after?: string | undefined
  readonly limit: number
  /** The most characters of a result or cause. */
  readonly textLength: number
}

export const listSteps = Effect.fnUntraced(function*(records: Records, run: RunName, query: StepQuery) {
  const { keys, kv, note } = records
  const { after = "", limit, textLength } = query
  const list = (prefix: string, last: string) => Effect.map(kv.list({ prefix, after: prefix + last, limit }), note)
  let items: ReadonlyArray<StepReport> = []
  if (!after.startsWith(childCursor)) {
    const folders = [toEntity(run), toClockEntity(run)].map(keys.address)
    const pages = yield* Effect.forEach(folders, (folder) => list(folder, after))
    // Both folders are ordered by the ids of the requests, and have names of the same length.
    const toId = ({ key }: Entry) => key.slice(folders[0]!.length)
    const merged = pages.flatMap(({ entries }) => entries).sort((a, b) => toId(a) < toId(b) ? -1 : 1)
    items = yield* readSteps(records, run, merged.slice(0, limit), textLength)
    const last = merged.length > limit || pages.some(({ more }) => more) ? merged.slice(0, limit).at(-1) : undefined
    if (last !== undefined) return { items, next: toId(last) } satisfies Page<StepReport>
  }
  const folder = toNotePrefix(keys, run, "child")
  const { entries, more } = yield* list(folder, after.startsWith(childCursor) ? after.slice(childCursor.length) : "")
  return {
    items: [...items, ...yield* readChildren(records, entries, textLength)],
    next: more ? childCursor + entries.at(-1)!.key.slice(folder.length) : null
  } satisfies Page<StepReport>
})
