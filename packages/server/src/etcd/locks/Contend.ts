/**
 * Enters a queue with the key `<name>/<lease id in hex>`, and waits until it is the first.
 *
 * A call that fails or is cancelled deletes its key. A client may have repeated the call by then, at another node. So a
 * call that waits with a key that it found writes it again, and a key is deleted only if nobody has done so.
 */
import { type Entry, Guard, Op } from "@distkv/core"
import { defaultTimeoutMs, keepRenewing, monotonicNow, pauseAfter, renewalTimings } from "@distkv/core/internal"
import { Effect, Exit, type Scope } from "effect"
import type { Call } from "../calls/Method.ts"
import type { Failure, Status } from "../calls/Status.ts"
import { chooseTtl, grantAnyId, toLeaseId } from "../leases/Leases.ts"
import type { Int64 } from "../wire/MessageTypes.ts"
import { awaitDeletion, persist, type Store, type Survey, survey } from "./Queue.ts"
import { checkKey, checkPrefix, refusals } from "./Refusals.ts"

type Contending = Pick<Call<"Empty">, "backend" | "isOver">

export interface Claim {
  readonly name: Uint8Array
  /** 0 to have one granted. */
  readonly lease: Int64
  /** Null for a lock, which leaves the value of an existing key as it is. */
  readonly value: Uint8Array | null
  /** The failure if the key is deleted during the wait, as by the end of its lease. */
  readonly lost: Status
}

export interface Turn {
  readonly key: string
  readonly lease: number
  readonly createRevision: number
  /** The store's revision when the key was in the queue, and when it was found to be the first. */
  readonly enteredAt: number
  readonly grantedAt: number
}

/** Writes do not end with the client's deadline: the key could not be deleted if their outcome were unknown. */
const timeout = defaultTimeoutMs

/** The time to live of the lease that etcd grants if the request has none. */
const ownTtlSeconds = 60

/** Undoes a step unless the client is told that it holds. */
const undoOnFailure = (call: Contending, undo: Effect.Effect<unknown, Failure>) =>
  Effect.addFinalizer((exit) =>
    Exit.isSuccess(exit) && !call.isOver ? Effect.void : Effect.catch(
      undo,
      ({ message }) => Effect.logWarning(`a waiter that has left stays in its queue until its lease ends: ${message}`)
    )
  )

/** The lease is kept alive during the wait. */
const grantOwnLease = Effect.fnUntraced(function*(call: Contending) {
  const { backend, backend: { kv: { leases } } } = call
  const renewedAt = yield* monotonicNow
  const { id, ttl } = yield* grantAnyId(backend, chooseTtl(backend, ownTtlSeconds), timeout)
  yield* undoOnFailure(call, Effect.catchTag(leases.revoke(id), "LeaseNotFound", () => Effect.void))
  // If renewals keep failing, the lease ends, and the waiter finds its key gone.
  const renewing = keepRenewing(backend.kv, { id, ttl, renewedAt }, renewalTimings.lock)
  yield* Effect.forkScoped(Effect.interruptible(Effect.ignore(renewing)))
  return id
}, Effect.uninterruptible)

const leave = (kv: Store, key: string, modRevision: number, attempts = 3): Effect.Effect<unknown, Failure> =>
  kv.txn({ if: [Guard.modRevision(key, "=", modRevision)], then: [Op.delete(key)] }, { timeout }).pipe(
    Effect.catch((error) =>
      attempts === 1
        ? Effect.fail(error)
        : Effect.flatMap(pauseAfter(kv, error), () => leave(kv, key, modRevision, attempts - 1))
    )
  )

const enter = Effect.fnUntraced(function*(call: Contending, prefix: string, key: string, lease: number, claim: Claim) {
  const { kv } = call.backend
  const reads = [Op.get(key), Op.list({ prefix, keysOnly: true, limit: 1 })] as const
  const { responses, revision, succeeded } = yield* kv.txn({
    if: [Guard.absent(key)],
    then: [...reads, Op.set(key, claim.value ?? "", { lease })],
    else: reads
  }, { timeout })
  if (succeeded) yield* undoOnFailure(call, Effect.suspend(() => leave(kv, key, revision)))
  return { found: responses[0], wasEmpty: responses[1].entries.length === 0, revision }
}, Effect.uninterruptible)

/** Writes a key that was there before, if the call must wait or has another value. Returns false if it is gone. */
const takeOver = Effect.fnUntraced(function*(call: Contending, found: Entry, { value }: Claim, queue: Survey) {
  const { kv } = call.backend
  const isWaiting = queue.predecessor !== null
  if (!isWaiting && (value === null || Buffer.compare(value, found.value) === 0)) return queue.isQueued
  const { revision, succeeded } = yield* kv.txn({
    if: [Guard.createRevision(found.key, "=", found.createRevision)],
    then: [Op.set(found.key, value ?? found.value, { keepLease: true })]
  }, { timeout })
  if (succeeded && isWaiting) yield* undoOnFailure(call, Effect.suspend(() => leave(kv, found.key, revision)))
  return succeeded
}, Effect.uninterruptible)

export const contend = Effect.fnUntraced(function*(
  call: Contending,
  claim: Claim
): Effect.fn.Return<Turn, Failure, Scope.Scope> {
  const { kv } = call.backend
  const prefix = yield* checkPrefix(claim.name)
  const lease = claim.lease === 0 ? yield* grantOwnLease(call) : toLeaseId(claim.lease)
  if (lease === null) return yield* Effect.fail(refusals.leaseNotFound)
  const key = yield* checkKey(Buffer.from(prefix + lease.toString(16)))
  const { found, revision: enteredAt, wasEmpty } = yield* enter(call, prefix, key, lease, claim).pipe(
    Effect.catchTag("LeaseNotFound", () => Effect.fail(refusals.leaseNotFound))
  )
  const own = { key, createRevision: found?.createRevision ?? enteredAt }
  if (wasEmpty) return { ...own, lease, enteredAt, grantedAt: enteredAt }
  const look = persist(kv, survey(kv, prefix, own, timeout))
  let queue = yield* look
  // The call that left the key may have deleted it meanwhile.
  if (found !== null && !(yield* takeOver(call, found, claim, queue))) return yield* contend(call, claim)
  while (queue.isQueued && queue.predecessor !== null) {
    const { predecessor, revision } = queue
    // A release wakes only the next waiter.
    const woken = Effect.raceFirst(awaitDeletion(kv, predecessor.key, revision), awaitDeletion(kv, key, revision))
    yield* persist(kv, woken)
    queue = yield* look
  }
  return queue.isQueued ? { ...own, lease, enteredAt, grantedAt: queue.revision } : yield* Effect.fail(claim.lost)
})
