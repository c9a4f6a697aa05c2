/** Entering the queue of a lock or an election, and waiting in it. */
import { Effect, Stream } from "effect"
import { type InvalidRequest, type LeaseNotFound, LockLost, LockTimeout, type ReadError } from "../DistKvError.ts"
import type { LockError } from "../DistKvRecipes.ts"
import type { Entry } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import { Guard, Op, type Responses } from "../Txn.ts"
import { checkQueueName, type QueueName, refuse, type Terms } from "./Arguments.ts"
import { findPosition, holderCount, keyFor, permitsText, type Queued, toContender, toQueue } from "./Contenders.ts"
import { type QueueView, whenRemoved } from "./Follow.ts"
import { describeHolder, holderSuffix } from "./Holder.ts"
import { now, pauseAfter, retryUntil, sleepUntil, type Store } from "./Store.ts"
import { EntryPacing } from "./waiting/EntryPacing.ts"
import { LocalWaiters } from "./waiting/LocalWaiters.ts"
import { QueueWatches } from "./waiting/QueueWatches.ts"
import { countShedBy } from "./waiting/ShedCounter.ts"
import { drawJitterMs } from "./waiting/WaitJitter.ts"

/** A request for a lock or a leadership. */
export interface Claim extends QueueName {
  readonly value: Uint8Array | string
  readonly permits: number
  /** The description of the holder, if it is an entry of its own. */
  readonly description?: string | undefined
}

export const claimLock = (name: string, permits: number): Effect.Effect<Claim, InvalidRequest> =>
  Effect.zipWith(
    checkQueueName("lock", name),
    describeHolder,
    (queue, description) =>
      permits === 1
        ? { ...queue, permits, value: description }
        : { ...queue, permits, value: permitsText(permits), description }
  )

/** A contender, and the queue that it found. */
export interface Place {
  readonly own: Queued
  readonly view: QueueView
  /** True if the view may lack contenders. */
  readonly isPartial: boolean
}

interface Listed {
  readonly revision: Revision
  readonly entries: ReadonlyArray<Entry>
}

export type EnterError = LockError | LeaseNotFound

/** Every replica executes the list of a txn, so a longer queue is read separately. */
const listedInTxn = { exclusive: 4, semaphore: 8 }

/** A contender watches its own entry only after this time, so that short holds and waits need no watch. */
export const unwatchedMs = { holder: 250, waiter: 2000 }

/** A short `timeout` for entering the queue must not make every later read fail. */
const leastReadMs = 5000

export const lockLost = ({ title }: QueueName, reason: string): LockLost =>
  new LockLost({ message: `${title} was lost: ${reason}` })

export const lockTimeout = ({ title }: QueueName): LockTimeout =>
  new LockTimeout({ message: `${title} did not become free within the wait limit` })

export const entryGone = (name: QueueName): LockLost => lockLost(name, "its lease has ended, or its entry was deleted")

export class Queues {
  readonly kv: Store
  readonly localWaiters: LocalWaiters = new LocalWaiters()
  readonly pacing: EntryPacing
  private readonly watches: QueueWatches
  /** The number of waiters in this process, by prefix. */
  private readonly waiting = new Map<string, number>()

  constructor(kv: Store) {
    this.kv = kv
    this.pacing = new EntryPacing(() => countShedBy(kv))
    this.watches = new QueueWatches(kv)
  }

  /** Reads all entries below a prefix, linearizably. */
  readEntries(prefix: string, keysOnly: boolean, timeout?: number): Effect.Effect<Listed, ReadError> {
    const range = { prefix, keysOnly, timeout }
    return Effect.flatMap(this.kv.list(range), (page) =>
      page.more
        ? Stream.runCollect(this.kv.entries(range)).pipe(
          Effect.map((entries): Listed => ({ revision: page.revision, entries })),
          Effect.catchTag("Compacted", () => this.readEntries(prefix, keysOnly, timeout))
        )
        : Effect.succeed(page))
  }

  read(prefix: string, keysOnly: boolean, timeout?: number): Effect.Effect<QueueView, ReadError> {
    return Effect.map(
      this.readEntries(prefix, keysOnly, timeout),
      ({ entries, revision }) => ({ revision, queue: toQueue(prefix, entries) })
    )
  }

  /** One attempt to enter the queue, in one commit. With a `ttl`, that commit also grants the lease. */
  write(claim: Claim, lease: number, timeout: number, ttl?: number): Effect.Effect<Place, EnterError> {
    const { description, permits, prefix, value } = claim
    const key = keyFor(prefix, lease)
    const limit = permits === 1 ? listedInTxn.exclusive : listedInTxn.semaphore
    const reads = [Op.get(key), Op.list({ prefix, keysOnly: permits === 1, limit })] as const
    const sets = [Op.set(key, value, { lease })]
    if (description !== undefined) sets.push(Op.set(key + holderSuffix, description, { lease }))
    const txn = { if: [Guard.absent(key)], then: [...sets, ...reads], else: reads }
    return this.kv.txn(ttl === undefined ? txn : { ...txn, grant: { id: lease, ttl } }, { timeout }).pipe(
      // The txn neither keeps a value nor reads the past.
      Effect.catchTag(["CompareFailed", "Compacted"], Effect.die),
      Effect.flatMap(({ responses, revision }) => {
        const [entry, page] = responses.slice(-2) as unknown as Responses<typeof reads>
        const own = entry === null ? null : toContender(prefix, entry)
        return own === null
          ? refuse(`${JSON.stringify(key)} exists without this lease: delete it, or use another lease`)
          : Effect.succeed({ own, view: { revision, queue: toQueue(prefix, page.entries) }, isPartial: page.more })
      })
    )
  }

  /** Enters the queue with a lease that exists. A lease that is queued keeps its place, so a retry is safe. */
  enter(claim: Claim, lease: number, deadline: number): Effect.Effect<Place, EnterError> {
    return Effect.flatMap(
      retryUntil(this.kv, deadline, (timeout) => this.write(claim, lease, timeout)),
      (place) => this.survey(claim, place, deadline)
    )
  }

  /** Reads the whole queue, unless the place or the waiters of this process show whether the contender must wait. */
  survey({ permits, prefix }: Claim, place: Place, deadline: number): Effect.Effect<Place, ReadError> {
    const { isPartial, own, view } = place
    if (!isPartial || view.queue.filter(({ token }) => token < own.token).length >= permits) {
      return Effect.succeed(place)
    }
    if (this.watches.hasAhead(prefix, own, permits)) return Effect.succeed(place)
    return Effect.map(
      retryUntil(this.kv, deadline, (timeout) => this.read(prefix, permits === 1, timeout)),
      (whole) => ({ own, view: whole, isPartial: false })
    )
  }

  /** Waits until one view shows both that the contender's entry exists and that it holds. `timeout` is per read. */
  turn(
    claim: Claim,
    place: Place,
    startedAt: number,
    terms: Pick<Terms, "timeout" | "wait">
  ): Effect.Effect<void, ReadError | LockLost | LockTimeout> {
    if (isHolding(place)) return Effect.void
    const waiting = this.wait(claim, place, Math.max(terms.timeout, leastReadMs))
    if (terms.wait === Infinity) return waiting
    const isBehindWaiters = place.isPartial || findPosition(place.view.queue, place.own) > claim.permits
    const expired = now.pipe(
      Effect.flatMap((at) => isBehindWaiters ? drawJitterMs(at - startedAt, terms) : Effect.succeed(0)),
      Effect.flatMap((jitterMs) => sleepUntil(() => startedAt + terms.wait + jitterMs)),
      Effect.flatMap(() => lockTimeout(claim))
    )
    return Effect.raceFirst(expired, waiting)
  }

  /** Fails when the contender's entry is gone. It is watched from the time `from` on. */
  removal(name: QueueName, own: Queued, from: number): Effect.Effect<never, ReadError | LockLost> {
    return sleepUntil(() => from).pipe(
      Effect.flatMap(() => whenRemoved(this.kv, name.prefix, own)),
      Effect.flatMap(() => entryGone(name))
    )
  }

  /** Changes the value of a contender's entry. */
  update(name: QueueName, own: Queued, value: Uint8Array | string, timeout: number): Effect.Effect<void, LockError> {
    const txn = { if: [makeGuard(own)], then: [Op.set(own.key, value, { keepLease: true })] }
    return this.kv.txn(txn, { timeout }).pipe(
      // The guard makes sure that the entry and its lease exist.
      Effect.catchTag(["CompareFailed", "Compacted", "LeaseNotFound"], Effect.die),
      Effect.flatMap(({ succeeded }) => succeeded ? Effect.void : entryGone(name))
    )
  }

  /**
   * A process's only waiter watches its predecessor, so that a release wakes one process. Further waiters share a
   * watch of the queue, as do those of a semaphore, where any holder's release can free a permit.
   */
  private wait(claim: Claim, place: Place, timeout: number): Effect.Effect<void, ReadError | LockLost> {
    const { permits, prefix } = claim
    const count = (change: number): number => {
      const waiting = (this.waiting.get(prefix) ?? 0) + change
      if (waiting === 0) this.waiting.delete(prefix)
      else this.waiting.set(prefix, waiting)
      return waiting
    }
    return Effect.acquireUseRelease(
      Effect.sync(() => count(1)),
      (waiting) =>
        permits === 1 && waiting === 1
          ? Effect.raceFirst(
            Effect.flatMap(now, (at) => this.removal(claim, place.own, at + unwatchedMs.waiter)),
            this.waitAlone(claim, place, timeout)
          )
          : this.waitTogether(claim, place.own),
      () => Effect.sync(() => count(-1))
    )
  }

  private waitTogether(claim: Claim, own: Queued): Effect.Effect<void, ReadError | LockLost> {
    return Effect.matchEffect(this.watches.awaitVerdict(claim.prefix, own, claim.permits === 1), {
      onSuccess: (verdict) => verdict === "holds" ? Effect.void : entryGone(claim),
      onFailure: (error) => Effect.flatMap(pauseAfter(this.kv, error), () => this.waitTogether(claim, own))
    })
  }

  private waitAlone(claim: Claim, place: Place, timeout: number): Effect.Effect<void, ReadError | LockLost> {
    const { isPartial, own, view } = place
    const position = findPosition(view.queue, own)
    if (!isPartial && position <= 0) return position === 0 ? Effect.void : Effect.fail(entryGone(claim))
    const woken = isPartial ? Effect.void : this.awaitChange(view.queue[position - 1]!, view.revision)
    return Effect.matchEffect(Effect.flatMap(woken, () => this.read(claim.prefix, true, timeout)), {
      onSuccess: (next) => this.waitAlone(claim, { own, view: next, isPartial: false }, timeout),
      onFailure: (error) => Effect.flatMap(pauseAfter(this.kv, error), () => this.waitAlone(claim, place, timeout))
    })
  }

  /** Completes when the predecessor may have changed after `revision`. */
  private awaitChange({ key }: Queued, revision: number): Effect.Effect<void, ReadError> {
    return this.kv.watch({ key }, { sinceRevision: revision + 1 }).pipe(
      Stream.takeUntil(({ _tag }) => _tag === "Changes"),
      Stream.runDrain,
      Effect.catchTag("Compacted", () => Effect.void)
    )
  }
}

export const makeGuard = ({ key, token }: Queued): Guard => Guard.createRevision(key, "=", token)

/** An exclusive contender reads the queue without values, so only the first one holds. */
export const isHolding = ({ isPartial, own, view: { queue } }: Place): boolean => {
  const position = findPosition(queue, own)
  return !isPartial && position >= 0 && position < holderCount(queue)
}
