/** Entering the queue of a lock or an election with a given lease, and waiting in it. */
import { Effect, Stream } from "effect"
import { type LeaseNotFound, LockLost, LockTimeout, type ReadError } from "../DistKvError.ts"
import type { LockError } from "../DistKvRecipes.ts"
import { Guard, Op } from "../Txn.ts"
import { type QueueName, refuse } from "./Arguments.ts"
import { findPosition, holderCount, keyFor, type Queued, toContender, toQueue } from "./Contenders.ts"
import { type QueueView, whenRemoved } from "./Follow.ts"
import { PermitWatches } from "./PermitWatches.ts"
import { pauseAfter, retryUntil, sleepUntil, type Store } from "./Store.ts"

/** A request for a lock or a leadership. */
export interface Claim extends QueueName {
  readonly value: Uint8Array | string
  readonly permits: number
}

/** A contender, and the queue that it found. */
export interface Place {
  readonly own: Queued
  readonly view: QueueView
}

/** Every replica executes the list of a txn, so a longer queue is read separately. */
const listedInTxn = 4

/** A contender watches its own entry only after this time, so that short holds and waits need no watch. */
const unwatchedMs = { holder: 250, waiter: 2000 }

/** A short `timeout` for entering the queue must not make every later read fail. */
const leastReadMs = 5000

export const lockLost = ({ title }: QueueName, reason: string): LockLost =>
  new LockLost({ message: `${title} was lost: ${reason}` })

export const entryGone = (name: QueueName): LockLost => lockLost(name, "its lease has ended, or its entry was deleted")

export class Queues {
  readonly kv: Store
  private readonly permits: PermitWatches

  constructor(kv: Store) {
    this.kv = kv
    this.permits = new PermitWatches(kv)
  }

  /** Reads a queue of any length, linearizably. */
  read(prefix: string, keysOnly: boolean, timeout?: number): Effect.Effect<QueueView, ReadError> {
    const range = { prefix, keysOnly, timeout }
    return Effect.flatMap(this.kv.list(range), ({ entries, more, revision }) =>
      more
        ? Stream.runCollect(this.kv.entries(range)).pipe(
          Effect.map((all) => ({ revision, queue: toQueue(prefix, all) })),
          Effect.catchTag("Compacted", () => this.read(prefix, keysOnly, timeout))
        )
        : Effect.succeed({ revision, queue: toQueue(prefix, entries) }))
  }

  /** Enters the queue in one commit. A lease that is queued keeps its place, so a lost reply is safe to retry. */
  enter(claim: Claim, lease: number, deadline: number): Effect.Effect<Place, LockError | LeaseNotFound> {
    const { kv } = this
    const { permits, prefix, value } = claim
    const key = keyFor(prefix, lease)
    const keysOnly = permits === 1
    const reads = [Op.get(key), Op.list({ prefix, keysOnly, limit: listedInTxn })] as const
    const txn = { if: [Guard.absent(key)], then: [Op.set(key, value, { lease }), ...reads], else: reads } as const
    return Effect.gen({ self: this }, function*() {
      const done = yield* retryUntil(kv, deadline, (timeout) => kv.txn(txn, { timeout })).pipe(
        // The txn neither keeps a value nor reads the past.
        Effect.catchTag(["CompareFailed", "Compacted"], Effect.die)
      )
      const [entry, page] = done.succeeded ? [done.responses[1], done.responses[2]] : done.responses
      const own = entry === null ? null : toContender(prefix, entry)
      if (own === null) {
        return yield* refuse(`${JSON.stringify(key)} exists without this lease: delete it, or use another lease`)
      }
      const view = page.more
        ? yield* retryUntil(kv, deadline, (timeout) => this.read(prefix, keysOnly, timeout))
        : { revision: done.revision, queue: toQueue(prefix, page.entries) }
      return { own, view }
    })
  }

  /** Waits until one read shows both that the contender's entry exists and that it holds. `timeout` is per read. */
  turn(
    claim: Claim,
    { own, view }: Place,
    deadline: number,
    timeout: number
  ): Effect.Effect<void, ReadError | LockLost | LockTimeout> {
    if (holds(view, own)) return Effect.void
    const expired = Effect.flatMap(
      sleepUntil(() => deadline),
      () => new LockTimeout({ message: `${claim.title} did not become free within the wait limit` })
    )
    return Effect.raceAllFirst([expired, this.removal(claim, own, "waiter"), this.advance(claim, own, view, timeout)])
  }

  /** Fails when the contender's entry is gone. */
  removal(name: QueueName, own: Queued, role: "holder" | "waiter"): Effect.Effect<never, ReadError | LockLost> {
    return Effect.sleep(unwatchedMs[role]).pipe(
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

  private advance(
    claim: Claim,
    own: Queued,
    first: QueueView,
    timeout: number
  ): Effect.Effect<void, ReadError | LockLost> {
    const { permits, prefix } = claim
    return Effect.gen({ self: this }, function*() {
      let view = first
      while (!holds(view, own)) {
        const position = findPosition(view.queue, own)
        if (position < 0) return yield* entryGone(claim)
        const woken = permits === 1
          ? this.awaitChange(view.queue[position - 1]!, view.revision)
          : this.permits.awaitTurn(prefix, own)
        view = yield* woken.pipe(
          Effect.flatMap(() => this.read(prefix, permits === 1, Math.max(timeout, leastReadMs))),
          Effect.catch((error) => Effect.as(pauseAfter(this.kv, error), view))
        )
      }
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
const holds = ({ queue }: QueueView, own: Queued): boolean => {
  const position = findPosition(queue, own)
  return position >= 0 && position < holderCount(queue)
}
