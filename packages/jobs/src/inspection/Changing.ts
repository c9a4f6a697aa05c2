/** Removes jobs, or ends their delay. Removing only deletes, so it also works on a full disk. Ids are segments. */
import { type Entry, Guard, maxTxnOperations, Op, type ServiceError } from "@distkv/core/internal/contract"
import { findPlace, idIn, placeOf, readyKey, textOf, withStepRetries } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { readPlace, type StoredQueue, wallTime } from "../Layout.ts"
import { findReady, readEntries } from "./Lookup.ts"
import { forget } from "./Settled.ts"

/** For a `ready` entry, this also shows that no attempt has begun or ended, since both change it. */
const isUnchanged = ({ key, modRevision }: Entry): Guard => Guard.modRevision(key, "=", modRevision)

/** With `running`, it also deletes the `claim` and `hung` entries. Their workers see that, and give up the handlers. */
export const cancelJob = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  running: boolean
): Effect.fn.Return<boolean, ServiceError> {
  const hung = { prefix: `${queue.hung}${id}/` }
  while (true) {
    const { claim, revision, unfinished } = yield* readEntries(queue, id)
    if (unfinished === null) return running && (yield* queue.kv.deleteRange(hung)).deleted > 0
    if (claim !== null && !running) return false
    const entries = [unfinished, claim, yield* findReady(queue, unfinished, revision)].filter((entry) => entry !== null)
    const { succeeded } = yield* queue.kv.txn({
      if: entries.map(isUnchanged),
      then: [...entries.map(({ key }) => Op.delete(key)), ...running ? [Op.deleteRange(hung)] : []]
    })
    if (succeeded) return true
  }
})

/** The job keeps its priority and its progress. */
export const endDelay = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string
): Effect.fn.Return<boolean, ServiceError> {
  while (true) {
    const { claim, revision, unfinished } = yield* readEntries(queue, id)
    if (unfinished === null || claim !== null) return false
    const ready = yield* findReady(queue, unfinished, revision)
    const place = ready && findPlace(queue, ready.key)
    const now = yield* wallTime
    if (ready === null || place === null || place.visibleAt <= now) return false
    const due = { ...place, id, visibleAt: now }
    const then = [Op.delete(ready.key), Op.set(readyKey(queue, due), ready.value)]
    const named = readPlace(unfinished.value)
    if (named !== "") then.push(Op.set(unfinished.key, textOf(unfinished.value).replace(named, placeOf(due))))
    if ((yield* queue.kv.txn({ if: [unfinished, ready].map(isUnchanged), then })).succeeded) return true
  }
})

/** Each job vanishes as a whole. It ends even if jobs keep coming, which may stay. A pause stays too. */
export const clearQueue = Effect.fnUntraced(function*(queue: StoredQueue): Effect.fn.Return<void, ServiceError> {
  const kv = withStepRetries(queue.kv)
  const sweep = Effect.fnUntraced(function*(prefix: string, chooseKeys: (entry: Entry) => ReadonlyArray<string>) {
    for (let after: string | undefined;;) {
      const { entries } = yield* kv.list({ prefix, after, reverse: true, limit: Math.floor(maxTxnOperations / 3) })
      if (entries.length === 0) return
      const chosen = entries.filter((entry) => chooseKeys(entry).length > 0)
      const { succeeded } = yield* kv.txn({
        if: chosen.map(isUnchanged),
        then: chosen.flatMap(chooseKeys).map((key) => Op.delete(key))
      })
      if (succeeded) after = entries.at(-1)!.key
    }
  })
  yield* sweep(queue.ready, ({ key }) => [key, queue.element + idIn(key), queue.claim + idIn(key)])
  yield* forget({ ...queue, kv }, "failed", Infinity)
  yield* forget({ ...queue, kv }, "completed", Infinity)
  yield* sweep(queue.element, ({ key, ttl }) => ttl == null ? [] : [key])
  for (const prefix of [queue.hung, queue.keptAt, queue.kept]) yield* sweep(prefix, ({ key }) => [key])
})
