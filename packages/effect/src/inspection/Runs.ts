/**
 * Lists runs from the indexes: first the running ones, from `todo/`, and then the others of each workflow, from
 * `done/`, the latest first. The keys have only a hash of the workflow's name, so names come from the requests' states.
 */
import { type Entry, InvalidRequest } from "@distkv/core"
import { Array as Arr, Effect, Predicate, Stream } from "effect"
import { idOf, parseTodo } from "../cluster/Layout.ts"
import { decodeState, type Records } from "../cluster/Records.ts"
import { endsWithId, listDoneTypes, readOrNull } from "../runs/Indexes.ts"
import { parseWorkflowType, type RunName, toPrimary, toWorkflowType } from "../runs/Run.ts"
import { readOutcomes, readRequests, recordsPerRead, type Stored, toRunReport } from "./Outcomes.ts"
import type { RunFilter, RunPage, RunReport } from "./Reports.ts"

export interface RunQuery {
  readonly name?: string | undefined
  readonly state?: RunFilter | undefined
  readonly after?: string | undefined
  /** The most runs on a page. */
  readonly limit: number
}

/** All pages are read at one revision, so that a run that moves between the indexes is listed once. */
interface Position {
  readonly revision: number | undefined
  readonly index: "todo" | "done"
  /** The last key, without the prefix of the index. Empty at the beginning. */
  readonly key: string
}

const keysPerStep = 128
/** A page ends after this many keys that were looked up. Each list counts as 8. */
const keysPerPage = 4096
const textLength = 200
/** The most names of workflows that are offered. */
const maxNames = 200

const parsePosition = (after: string | undefined): Effect.Effect<Position, InvalidRequest> => {
  if (after === undefined) return Effect.succeed({ revision: undefined, index: "todo", key: "" })
  const [, revision, index, key = ""] = /^(\d{1,15}):(todo|done):(.*)$/s.exec(after) ?? []
  return index === "todo" || index === "done"
    ? Effect.succeed({ revision: Number(revision), index, key })
    : Effect.fail(new InvalidRequest({ message: "after must be the value of next on the page before" }))
}

const toFolder = (key: string): string => key.slice(0, key.lastIndexOf("/", key.lastIndexOf("/") - 1) + 1)

/** Reads the next keys of an index with their states. `rest` is the key to go on after, or null at its end. */
const readIndex = Effect.fnUntraced(function*(records: Records, name: string | undefined, position: Position) {
  const { keys, kv, note } = records
  const isTodo = position.index === "todo"
  const base = isTodo ? keys.todos : keys.dones
  const { entries, more, revision } = note(
    yield* kv.list({
      prefix: isTodo || name === undefined ? base : keys.done(toWorkflowType(name)),
      after: position.key === "" ? undefined : base + position.key,
      reverse: !isTodo,
      limit: keysPerStep,
      keysOnly: true,
      ...(position.revision !== undefined && { atRevision: position.revision, consistency: "stale" })
    })
  )
  // A run is never scheduled for later, so the rest of a shard can be skipped after the first request that is.
  const isScheduled = ({ key }: Entry) => isTodo && (parseTodo(keys.todos, key)?.due ?? 0) > 0
  const wanted = entries.filter((entry) => endsWithId(entry) && !isScheduled(entry))
  const { values } = yield* readOrNull(records, wanted.map(({ key }) => keys.state(idOf(key))), revision, decodeState)
  const found = Arr.zip(wanted, values).flatMap(([{ key }, state]) =>
    state === null ? [] : [{ id: idOf(key), state, key: key.slice(base.length) }]
  )
  const last = more ? entries.at(-1) : undefined
  const lastType = values.at(-1)?.entityType
  const isOtherType = !isTodo && lastType !== undefined && parseWorkflowType(lastType) === null &&
    last?.key.startsWith(keys.done(lastType)) === true
  const rest = last && (isScheduled(last) ? `${toFolder(last.key)}~` : isOtherType ? keys.done(lastType) : last.key)
  return {
    found,
    revision,
    rest: rest?.slice(base.length) ?? null,
    unreadable: entries.filter((entry) => !isScheduled(entry)).length - found.length
  }
})

const toRun = ({ state }: Stored): RunName | null => {
  const workflowName = parseWorkflowType(state.entityType)
  if (workflowName === null) return null
  const run = { workflowName, executionId: state.entityId }
  return state.primary === toPrimary(run, "run", "") ? run : null
}

/** Reads the runs among the next keys, up to `room` of them. */
const readStep = Effect.fnUntraced(function*(records: Records, query: RunQuery, position: Position, room: number) {
  const { found, rest, revision, unreadable } = yield* readIndex(records, query.name, position)
  const runs = found.flatMap((stored) => {
    const run = toRun(stored)
    return run !== null && run.workflowName === (query.name ?? run.workflowName) ? [{ ...stored, run }] : []
  })
  const items: Array<RunReport> = []
  const end = (next: Position | null) => ({ items, unreadable, work: 8 + found.length + unreadable, next })
  for (const part of Arr.chunksOf(runs, recordsPerRead)) {
    const chosen = Arr.zip(part, yield* readOutcomes(records, part, revision, textLength))
      .filter(([, { stalled, state }]) => query.state === "stalled" ? stalled : state === (query.state ?? state))
      .slice(0, room - items.length)
    const requests = yield* readRequests(records, chosen.map(([stored]) => stored), revision)
    for (const [[stored, outcome], request] of Arr.zip(chosen, requests)) {
      items.push(toRunReport(stored.run, stored, outcome, request?.payload, textLength))
      if (items.length >= room) return end({ ...position, revision, key: stored.key })
    }
  }
  if (rest !== null) return end({ ...position, revision, key: rest })
  return end(position.index === "todo" && query.state !== "running" ? { revision, index: "done", key: "" } : null)
})

/** If the history of the first page is dropped meanwhile, the list goes on in the present. */
export const listRuns = Effect.fnUntraced(function*(records: Records, query: RunQuery) {
  let position: Position | null = yield* parsePosition(query.after)
  if ((query.state ?? "running") !== "running") position = { ...position, index: "done" }
  const items: Array<RunReport> = []
  let unreadable = 0
  for (let work = 0; position !== null && items.length < query.limit && work < keysPerPage;) {
    const from: Position = position
    const room = query.limit - items.length
    const step = yield* readStep(records, query, from, room).pipe(
      Effect.catchTag("Compacted", () => readStep(records, query, { ...from, revision: undefined }, room))
    )
    for (const item of step.items) items.push(item)
    unreadable += step.unreadable
    work += step.work
    position = step.next
  }
  const next = position && `${position.revision}:${position.index}:${position.key}`
  return { items, unreadable, next } satisfies RunPage
})

/** The names of the workflows that have a request that is done, or one among the first that are not. */
export const listWorkflowNames = Effect.fnUntraced(function*(records: Records) {
  const done = yield* listDoneTypes(records).pipe(
    Stream.take(5 * maxNames),
    Stream.map(({ entityType }) => entityType),
    Stream.runCollect
  )
  const { found } = yield* readIndex(records, undefined, { revision: undefined, index: "todo", key: "" })
  const types = [...done.filter(Predicate.isNotNull), ...found.map(({ state }) => state.entityType)]
  return [...new Set(types.map(parseWorkflowType))].filter(Predicate.isNotNull).sort().slice(0, maxNames)
})
