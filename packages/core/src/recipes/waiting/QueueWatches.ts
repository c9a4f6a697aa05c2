/**
 * One watch of a whole queue for all its waiters in this process. A waiter whose turn has come needs no further call:
 * the watch shows the queue at a revision, as a read would.
 */
import { Deferred, Effect, Exit, Fiber, Stream } from "effect"
import type { ReadError } from "../../DistKvError.ts"
import type { Contender } from "../../DistKvRecipes.ts"
import { follow, type Update } from "../Follow.ts"
import type { Store } from "../Store.ts"
import { FollowedQueue, type Verdict } from "./FollowedQueue.ts"

interface Waiter {
  readonly own: Contender
  readonly isExclusive: boolean
  readonly verdict: Deferred.Deferred<Verdict, ReadError>
}

interface Shared {
  /** By the key of their entry. A caller with a lease of its own may wait more than once. */
  readonly waiters: Map<string, Set<Waiter>>
  readonly queue: FollowedQueue
  fiber: Fiber.Fiber<void, ReadError> | null
}

/** Judges only the waiters that an update can concern, so that one who gives up costs the others nothing. */
const takeUpdate = ({ queue, waiters }: Shared, update: Update): void => {
  queue.apply(update)
  const keys = update.isReset
    ? [...waiters.keys()]
    : [...update.deleted, ...update.entries.map(({ key }) => key), ...queue.holders.keys()]
  for (const key of keys) {
    for (const waiter of waiters.get(key) ?? []) {
      const verdict = queue.judge(waiter.own, waiter.isExclusive)
      if (verdict !== null) Deferred.doneUnsafe(waiter.verdict, Exit.succeed(verdict))
    }
  }
}

export class QueueWatches {
  private readonly kv: Store
  private readonly byPrefix = new Map<string, Shared>()

  constructor(kv: Store) {
    this.kv = kv
  }

  /** True if at least `count` contenders of this process are still waiting ahead of this one. */
  hasAhead(prefix: string, { token }: Contender, count: number): boolean {
    let found = 0
    for (const [waiter] of this.byPrefix.get(prefix)?.waiters.values() ?? []) {
      if (waiter!.own.token < token && ++found === count) return true
    }
    return false
  }

  awaitVerdict(prefix: string, own: Contender, isExclusive: boolean): Effect.Effect<Verdict, ReadError> {
    return Effect.uninterruptibleMask((restore) => {
      const known = this.byPrefix.get(prefix)
      const shared: Shared = known ?? { waiters: new Map(), queue: new FollowedQueue(prefix), fiber: null }
      const waiter: Waiter = { own, isExclusive, verdict: Deferred.makeUnsafe() }
      const verdict = shared.queue.judge(own, isExclusive)
      if (verdict !== null) return Effect.succeed(verdict)
      shared.waiters.set(own.key, (shared.waiters.get(own.key) ?? new Set<Waiter>()).add(waiter))
      const waiting = Effect.onExit(restore(Deferred.await(waiter.verdict)), () => this.leave(prefix, shared, waiter))
      if (known !== undefined) return waiting
      this.byPrefix.set(prefix, shared)
      // The watch serves later waiters too. The last one ends it.
      return Effect.flatMap(Effect.forkDetach(this.watch(prefix, shared)), (fiber) => {
        shared.fiber = fiber
        return waiting
      })
    })
  }

  private leave(prefix: string, shared: Shared, waiter: Waiter): Effect.Effect<void> {
    const ofKey = shared.waiters.get(waiter.own.key)!
    ofKey.delete(waiter)
    if (ofKey.size === 0) shared.waiters.delete(waiter.own.key)
    if (shared.waiters.size > 0 || shared.fiber === null) return Effect.void
    this.forget(prefix, shared)
    // The waiter may have been resumed by that fiber, and need not wait for the watch to close.
    return Effect.asVoid(Effect.forkDetach(Fiber.interrupt(shared.fiber)))
  }

  private watch(prefix: string, shared: Shared): Effect.Effect<void, ReadError> {
    return follow(this.kv, { prefix }).pipe(
      Stream.runForEach((update) => Effect.sync(() => takeUpdate(shared, update))),
      Effect.onError((cause) =>
        Effect.sync(() => {
          this.forget(prefix, shared)
          for (const ofKey of shared.waiters.values()) {
            for (const { verdict } of ofKey) Deferred.doneUnsafe(verdict, Exit.failCause(cause))
          }
        })
      )
    )
  }

  private forget(prefix: string, shared: Shared): void {
    if (this.byPrefix.get(prefix) === shared) this.byPrefix.delete(prefix)
  }
}
