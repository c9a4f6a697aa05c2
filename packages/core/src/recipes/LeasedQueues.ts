/**
 * Locks and elections for callers that keep their own lease alive, as over HTTP. A place in a queue outlasts the call:
 * it ends with its lease, or when the caller leaves.
 */
import { Effect } from "effect"
import type { LeaseNotFound, LockTimeout, ReadError } from "../DistKvError.ts"
import type { Contender, Election, LockError, LockOptions } from "../DistKvRecipes.ts"
import type { LeaseId } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"
import { isSameBytes } from "../requests/Values.ts"
import { Guard, Op } from "../Txn.ts"
import { checkQueueName, checkTerms, type QueueKind, refuse } from "./Arguments.ts"
import { keyFor, readPermits } from "./Contenders.ts"
import { electionOver } from "./Elections.ts"
import { holderSuffix } from "./Holder.ts"
import { findLocks, type ListedLock } from "./LockList.ts"
import { type Claim, claimLock, type Place, Queues } from "./Queues.ts"
import { now, type Store } from "./Store.ts"

type Granted = Effect.Effect<Contender, LockError | LockTimeout | LeaseNotFound>

export interface LockQueue extends Omit<ListedLock, "name"> {
  readonly revision: Revision
}

interface LeasedLockOptions extends Omit<LockOptions, "ttl"> {
  /** Describe the holder of a semaphore too. That attaches a second key to the caller's lease. Default: false. */
  readonly isDescribed?: boolean | undefined
}

export interface LeasedQueues {
  readonly lock: (name: string, lease: LeaseId, options: LeasedLockOptions) => Granted
  /** A candidate that asks again with another value keeps its place, and gets that value. */
  readonly campaign: (
    name: string,
    lease: LeaseId,
    value: Uint8Array,
    options: Pick<LockOptions, "wait" | "timeout">
  ) => Granted
  readonly leave: (
    kind: QueueKind,
    name: string,
    lease: LeaseId,
    timeout?: number
  ) => Effect.Effect<{ readonly revision: Revision; readonly deleted: boolean }, LockError>
  readonly queueOf: (name: string, timeout?: number) => Effect.Effect<LockQueue, ReadError>
  readonly election: (name: string, timeout?: number) => Pick<Election, "leader" | "observe">
}

export const leasedQueues = (kv: Store): LeasedQueues => {
  const queues = new Queues(kv)
  const turn = (claim: Claim, place: Place, startedAt: number, wait: number, timeout: number): Granted =>
    Effect.as(queues.turn(claim, place, startedAt, { timeout, wait }), place.own)
  return {
    lock: Effect.fnUntraced(function*(name, lease, options) {
      const { permits, timeout, wait } = yield* checkTerms(options)
      const described = yield* claimLock(name, permits)
      const claim = options.isDescribed === true ? described : { ...described, description: undefined }
      const startedAt = yield* now
      const place = yield* queues.enter(claim, lease, startedAt + timeout)
      const queuedWith = readPermits(place.own)
      if (queuedWith !== permits) {
        return yield* refuse(`this lease is queued with permits ${queuedWith}: ask with the same, or release it first`)
      }
      return yield* turn(claim, place, startedAt, wait, timeout)
    }),
    campaign: Effect.fnUntraced(function*(name, lease, value, options) {
      const { timeout, wait } = yield* checkTerms(options)
      const claim = { ...yield* checkQueueName("election", name), permits: 1, value }
      const startedAt = yield* now
      const place = yield* queues.enter(claim, lease, startedAt + timeout)
      if (!isSameBytes(place.own.value, value)) {
        yield* queues.update(claim, place.own, value, Math.max(1, startedAt + timeout - (yield* now)))
      }
      return yield* turn(claim, place, startedAt, wait, timeout)
    }),
    leave: Effect.fnUntraced(function*(kind, name, lease, timeout) {
      const key = keyFor((yield* checkQueueName(kind, name)).prefix, lease)
      const keys = kind === "lock" ? [key, key + holderSuffix] : [key]
      const deletion = kv.txn({ if: [Guard.lease(key, "=", lease)], then: keys.map((it) => Op.delete(it)) }, {
        timeout
      })
      // Only sets and reads of the past fail with these.
      const done = yield* Effect.catchTag(deletion, ["CompareFailed", "Compacted", "LeaseNotFound"], Effect.die)
      return { revision: done.revision, deleted: done.succeeded }
    }),
    queueOf: Effect.fnUntraced(function*(name, timeout) {
      const { prefix } = yield* checkQueueName("lock", name)
      const { entries, revision } = yield* queues.readEntries(prefix, false, timeout)
      const { holders = [], waiters = [] } = findLocks(entries).find((lock) => lock.name === name) ?? {}
      return { revision, holders, waiters }
    }),
    election: (name, timeout) => electionOver(queues)(name, { timeout })
  }
}
