/**
 * Each change of a request is one txn, guarded by the `modRevision` of its state. The index entries are derived from
 * the state, and change in the same txn. A reply is also guarded by the lock of its shard.
 */
import { type Entry, Guard, type Guards, type InvalidRequest, Op, type Ops } from "@distkv/core"
import { isTransient } from "@distkv/core/internal"
import { Array as Arr, Effect, Schedule } from "effect"
import { sortable } from "../internal/Keys.ts"
import { toJson } from "../internal/Refusals.ts"
import { ClusterRefused } from "./Failures.ts"
import { checksumEntity, type Layout } from "./Layout.ts"
import { decodeState, type Records } from "./Records.ts"
import { conflict, lastReplyId, type RequestState, type Step, type StoredState } from "./RequestState.ts"
import type { Fence } from "./Runners.ts"

/** Steps, with a handler's own guards and operations. */
export interface Batch {
  readonly steps: ReadonlyArray<Step>
  readonly guards?: Guards
  readonly ops?: Ops
}

/** The combined effect of the steps for one request. */
interface Change {
  readonly id: string
  readonly revision: number
  readonly before: RequestState | null
  readonly after: RequestState | null
  /** Sets the new request and the new replies. */
  readonly sets: Ops
  readonly isAnswered: boolean
}

const changeOf = Effect.fnUntraced(function*(
  keys: Layout,
  id: string,
  stored: Entry | StoredState | null,
  steps: ReadonlyArray<Step>
): Effect.fn.Return<Change, ClusterRefused | InvalidRequest> {
  const isDecoded = stored !== null && "state" in stored
  const before = isDecoded ? stored.state : stored && (yield* decodeState(stored))
  const sets: Array<Op> = []
  const replies = new Map<number, string>()
  let after = before
  for (const { apply, reply, request } of steps) {
    const next = apply(after)
    if (next instanceof ClusterRefused) return yield* next
    if (next !== after && next !== null && request !== undefined) {
      sets.push(Op.set(keys.request(id), yield* toJson(request)))
      sets.push(Op.set(keys.address(next) + id, JSON.stringify(request.tag)))
      if (next.primary !== null) sets.push(Op.set(keys.primary(next.primary), id))
    }
    if (next !== after && next !== null && reply !== undefined) replies.set(next.next - 1, yield* toJson(reply))
    after = next
  }
  for (const [index, text] of replies) {
    if (after !== null && index >= after.first) sets.push(Op.set(keys.reply(id, index), text))
  }
  const isAnswered = steps.some(({ reply }) => reply !== undefined)
  return { id, revision: isDecoded ? stored.revision : stored?.modRevision ?? 0, before, after, sets, isAnswered }
})

const indexKey = (keys: Layout, id: string, { done, due, entityType, shard }: RequestState): string =>
  done === null ? `${keys.todo(shard)}${sortable(due)}/${id}` : `${keys.done(entityType)}${sortable(done.at)}/${id}`

const opsOf = (keys: Layout, { after, before, id, sets }: Change): Ops => {
  if (after === before) return []
  // The index entry is written with every change, so that its revision tells readers and watchers of the change.
  const index = after === null ? null : indexKey(keys, id, after)
  const value = after?.done === null ? String(checksumEntity(after)) : ""
  const ops = index === null ? [] : [...sets, Op.set(keys.state(id), JSON.stringify(after)), Op.set(index, value)]
  if (before === null) return ops
  const oldIndex = indexKey(keys, id, before)
  if (oldIndex !== index) ops.push(Op.delete(oldIndex))
  if (after === null) {
    ops.push(Op.deleteRange({ prefix: keys.message(id) }), Op.delete(keys.address(before) + id))
    if (before.primary !== null) ops.push(Op.delete(keys.primary(before.primary)))
  } else if (after.first > before.first) {
    ops.push(Op.deleteRange({ from: keys.reply(id, before.first), to: keys.reply(id, after.first) }))
  }
  return ops
}

const changesTodo = ({ after, before }: Change): boolean =>
  after !== before && (after?.done === null || before?.done === null)

/** A txn deletes at most 10,000 entries: up to `shared` replies for each of its requests, or `alone` for one. */
const deletedReplies = { shared: 200, alone: 5000 }

/** If a change deletes too many replies, a change that deletes the oldest ones first. */
const trimOf = (changes: ReadonlyArray<Change>): Change | undefined => {
  for (const change of changes) {
    const { after, before } = change
    if (before === null) continue
    const most = changes.length === 1 ? deletedReplies.alone : deletedReplies.shared
    if ((after?.first ?? before.next) - before.first <= most) continue
    const first = Math.min(before.first + deletedReplies.alone, before.next - 2)
    return { ...change, after: { ...before, first }, sets: [], isAnswered: false }
  }
  return undefined
}

/** A guard, and the failure if it does not hold. */
type Condition = readonly [guards: Guards, refusal: () => ClusterRefused]

const conditionsOf = Effect.fnUntraced(function*(keys: Layout, fence: Fence | null, changes: ReadonlyArray<Change>) {
  const conditions: Array<Condition> = []
  for (const { after, before, id, isAnswered } of changes) {
    if (before === null && after?.primary != null) {
      const taken = () => conflict(`another request has the primary key of request ${id}`)
      conditions.push([[Guard.absent(keys.primary(after.primary))], taken])
    }
    if (fence === null || !isAnswered) continue
    const lost = () => {
      fence.doubt()
      const message = `this runner does not own the shard of request ${id}; the owner will run it`
      return new ClusterRefused({ reason: "ShardLost", message })
    }
    const guard = fence.guard(after?.shard)
    if (guard === null) return yield* lost()
    conditions.push([[guard], lost])
  }
  return conditions
})

/** Finds out why a txn was refused although its requests were unchanged. */
const refusalOf = Effect.fnUntraced(function*({ kv }: Records, conditions: ReadonlyArray<Condition>) {
  for (const [guards, refusal] of conditions) if (!(yield* kv.txn({ if: guards })).succeeded) return refusal()
  return new ClusterRefused({
    reason: "GuardFailed",
    message: "a guard of the transaction does not hold, so nothing was written; the handler has to run again"
  })
})

/** True if the states show that an earlier attempt has saved the reply of a change. */
const isSaved = Effect.fnUntraced(function*(
  { kv }: Records,
  fence: Fence | null,
  changes: ReadonlyArray<Change>,
  entries: ReadonlyArray<Entry | null>
) {
  for (const [{ after, before, isAnswered }, entry] of Arr.zip(changes, entries)) {
    if (!isAnswered || after === null || after === before || entry === null) continue
    const state = yield* decodeState(entry)
    if (state.epoch === after.epoch) return lastReplyId(state) === lastReplyId(after)
    // The replies were cleared since. Only the owner can have added one before that.
    const owned = fence?.guard(state.shard)
    return state.next >= after.next && owned != null && (yield* kv.txn({ if: [owned] })).succeeded
  }
  return false
})

/** Commits a batch as one txn, and returns the number of requests that it changed. `findState` may save a read. */
export const commit = Effect.fnUntraced(
  function*(records: Records, fence: Fence | null, batch: Batch, findState?: (id: string) => StoredState | undefined) {
    const { keys, kv } = records
    const requests = [...Map.groupBy(batch.steps, ({ id }) => id)]
    const stateKeys = requests.map(([id]) => keys.state(id))
    const { guards: ownGuards = [], ops: ownOps = [] } = batch
    // Effect restarts an entity whose reply fails, so a reply waits for the store while the runner may own its shard.
    const hasReply = batch.steps.some(({ reply }) => reply !== undefined)
    let isRepeated = false
    const patiently = <A, E extends { readonly _tag: string }>(call: Effect.Effect<A, E>): Effect.Effect<A, E> =>
      fence === null || !hasReply ? call : call.pipe(
        Effect.tapError(() => Effect.sync(() => isRepeated = true)),
        Effect.retry({ while: (error) => isTransient(error) && fence.isAlive(), schedule: Schedule.spaced(100) })
      )
    const plan = (entries: ReadonlyArray<Entry | StoredState | null | undefined>) =>
      Effect.forEach(requests, ([id, steps], i) => changeOf(keys, id, entries[i] ?? null, steps))
    const planAt = (freshness: "stale" | "linearizable") =>
      Effect.flatMap(patiently(records.get(stateKeys, freshness)), ({ entries }) => plan(entries))
    const countOf = (changes: ReadonlyArray<Change>) => changes.filter(({ after, before }) => after !== before).length
    const unchanged = ({ id, revision }: Change) => Guard.modRevision(keys.state(id), "=", revision)

    // This node's copy is enough for a guarded write. Refusing or changing nothing must not rest on an old state.
    const known = requests.map(([id, [step]]) => step?.request === undefined ? findState?.(id) : null)
    const guess = known.includes(undefined) ? planAt("stale") : plan(known)
    let changes = yield* Effect.catchTag(guess, "ClusterRefused", () => Effect.succeed([]))
    if (countOf(changes) === 0) changes = yield* planAt("linearizable")
    while (countOf(changes) + ownGuards.length + ownOps.length > 0) {
      const trim = trimOf(changes)
      if (trim !== undefined) {
        records.note(yield* kv.txn({ if: [unchanged(trim)], then: opsOf(keys, trim) }))
        changes = yield* planAt("stale")
        continue
      }
      const conditions = yield* conditionsOf(keys, fence, changes)
      const txn = kv.txn({
        if: [...ownGuards, ...changes.map(unchanged), ...conditions.flatMap(([guards]) => guards)],
        then: [...ownOps, ...changes.flatMap((change) => opsOf(keys, change))],
        else: stateKeys.map((key) => Op.get(key))
      })
      // A txn that changes a state can be repeated: its guard fails the second time.
      const result = records.note(yield* countOf(changes) > 0 ? patiently(txn) : txn)
      if (result.succeeded && changes.some(changesTodo)) {
        records.lastChange.revision = Math.max(records.lastChange.revision, result.revision)
      }
      if (result.succeeded || (isRepeated && (yield* isSaved(records, fence, changes, result.responses)))) break
      if (changes.every(({ revision }, i) => revision === (result.responses[i]?.modRevision ?? 0))) {
        return yield* Effect.flatMap(refusalOf(records, conditions), Effect.fail)
      }
      changes = yield* plan(result.responses)
    }
    return countOf(changes)
  }
)
