/** The parts of a run that has ended: its requests, its sleeps and its notes. Any of them can keep the whole run. */
import { type Entry, Guard, type Guards, type ListResult, Op, type Ops } from "@distkv/core"
import { Array as Arr, Effect, Option, Predicate, Schema, Stream } from "effect"
import { textOf } from "../cluster/Failures.ts"
import { idOf } from "../cluster/Layout.ts"
import { decodeRequest, decodeState } from "../cluster/Records.ts"
import { remove, type RequestState, type Step } from "../cluster/RequestState.ts"
import { endsWithId, listPages } from "../runs/Indexes.ts"
import { toLinkKeys, toNotePrefix } from "../runs/Notes.ts"
import { decodeRunName, findParent, RunName, toClockEntity, toEntity } from "../runs/Run.ts"
import { type ElementPass, noElement, readElement } from "./Elements.ts"
import { missingRecord, readEnd } from "./Progress.ts"

/** One pass over a cluster's requests. */
export interface Pass extends ElementPass {
  readonly now: number
  /** Requests that were done before this time are old. */
  readonly cutoff: number
}

/** The deletion of a part. The guards hold while the part is as it was read. */
export interface Part {
  /** Its key below `address/` or `run/`. */
  readonly key: string
  readonly steps: ReadonlyArray<Step>
  readonly guards: Guards
  readonly ops: Ops
}

/** A part takes up to six operations and four guards, and a txn has 128 of each. */
export const partsPerTxn = 20

const unchanged = ({ key, modRevision }: Entry): Guard => Guard.modRevision(key, "=", modRevision)

/** A request that is not due yet, such as a timeout that lost its race, has no purpose once its run has ended. */
const isSpent = ({ cutoff, now }: Pass, { done, due }: RequestState): boolean =>
  done === null ? due > now : done.at < cutoff

const decodeName = Schema.decodeOption(Schema.fromJsonString(Schema.String))
const decodeParent = Schema.decodeUnknownOption(RunName)

const readField = (payload: unknown, name: string): unknown =>
  Predicate.hasProperty(payload, name) ? payload[name] : undefined

/** Returns the part, null if it keeps the run, or nothing for the sleep of another workflow. */
const judgeRequest = Effect.fnUntraced(function*(
  pass: Pass,
  run: RunName,
  [index, stored]: readonly [Entry, Entry | null],
  revision: number
) {
  const { records } = pass
  if (stored === null) return yield* missingRecord(index.key)
  const id = idOf(index.key)
  const state = yield* decodeState(stored)
  const isActivity = textOf(index) === `"activity"`
  const [request] = isActivity ? [] : (yield* records.read([records.keys.request(id)], revision, decodeRequest)).values
  if (request === null) return yield* missingRecord(index.key)
  const { payload, tag } = request ?? {}
  const isSleep = state.entityType !== toEntity(run).entityType
  if (isSleep && readField(payload, "workflowName") !== run.workflowName) return []
  if (!isSpent(pass, state)) return [null]
  // These name the parents of runs that have no notes.
  const parent = tag === "parent" ? Option.getOrNull(decodeParent(payload)) : findParent(payload)
  if (parent !== null && (yield* readEnd(records, parent)) === null) return [null]
  const element = tag === "deferred"
    ? yield* readElement(pass, readField(payload, "name"), "answer", revision)
    : noElement
  if (element === null) return [null]
  const steps = [remove(id, () => true)]
  return [{ key: index.key, steps, guards: [unchanged(stored), ...element.guards], ops: element.ops } satisfies Part]
})

const judgeRequests = Effect.fnUntraced(function*(pass: Pass, run: RunName, { entries, revision }: ListResult) {
  const { get, keys } = pass.records
  const foreign = entries.find((entry) => !endsWithId(entry))
  if (foreign !== undefined) return yield* missingRecord(foreign.key)
  const states = yield* get(entries.map(({ key }) => keys.state(idOf(key))), revision)
  const judged = yield* Effect.forEach(
    Arr.zip(entries, states.entries),
    (one) => judgeRequest(pass, run, one, revision)
  )
  return judged.flat()
})

/** A parent that is replayed would start a deleted child again. A child's parent stays so that both can be seen. */
const judgeNote = Effect.fnUntraced(function*(pass: Pass, run: RunName, entry: Entry, revision: number) {
  const { records } = pass
  const { keys } = records
  const part = (deleted: ReadonlyArray<string>): Part => ({
    key: entry.key,
    steps: [],
    guards: [unchanged(entry)],
    ops: Arr.dedupe([entry.key, ...deleted]).map((key) => Op.delete(key))
  })
  if (entry.key.startsWith(toNotePrefix(keys, run, "awaits"))) {
    const element = yield* readElement(pass, Option.getOrNull(decodeName(textOf(entry))), "note", revision)
    const note = part([])
    return element && { ...note, guards: [...note.guards, ...element.guards], ops: [...note.ops, ...element.ops] }
  }
  const isParent = entry.key.startsWith(toNotePrefix(keys, run, "parent"))
  if (!isParent && !entry.key.startsWith(toNotePrefix(keys, run, "child"))) return part([])
  const relative = yield* decodeRunName(entry)
  if ((yield* readEnd(records, relative)) === null) return null
  return part(isParent ? toLinkKeys(keys, relative, run) : toLinkKeys(keys, run, relative))
})

/** All parts of a run, a page at a time. Null stands for a part that keeps the run. */
export const readParts = (pass: Pass, run: RunName) => {
  const { records } = pass
  const pages = (prefix: string) => listPages(records, { prefix, limit: partsPerTxn })
  const notes = pages(records.keys.notes(toEntity(run))).pipe(
    Stream.flatMap(({ entries, revision }) =>
      Stream.mapEffect(Stream.fromIterable(entries), (entry) => judgeNote(pass, run, entry, revision))
    )
  )
  const requests = Stream.make(toEntity(run), toClockEntity(run)).pipe(
    Stream.flatMap((entity) => pages(records.keys.address(entity))),
    Stream.mapEffect((page) => judgeRequests(pass, run, page)),
    Stream.flattenIterable
  )
  return Stream.concat(notes, requests)
}
