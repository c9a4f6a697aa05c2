/**
 * One watch of a whole queue for all its waiters in this process. A waiter whose turn has come needs no further call:
 * the watch shows the queue at a revision, as a read would.
 */
import { Deferred, Effect, Exit, Fiber, Stream } from "effect"
import type { ReadError } from "../DistKvError.ts"
import type { Contender } from "../DistKvRecipes.ts"
import { holderCount } from "./Contenders.ts"
import { followQueue, type QueueView } from "./Follow.ts"
import type { Store } from "./Store.ts"

/** The end of a wait: the contender holds, or its entry is gone. */
type Verdict = "holds" | "gone"

interface Waiter {
  readonly own: Contender
  readonly isExclusive: boolean
  readonly verdict: Deferred.Deferred<Verdict, ReadError>
}

/** Null if the waiter must wait on. */
type Judge = (waiter: Waiter) => Verdict | null

interface Shared {
  readonly waiters: Set<Waiter>
  /** Judges by the latest view. */
  judge: Judge
  fiber: Fiber.Fiber<void, ReadError> | null
}

const makeJudge = ({ queue, revision }: QueueView): Judge => {
  const positions = new Map(queue.map(({ key }, position) => [key, position]))
  const count = holderCount(queue)
  return ({ isExclusive, own }) => {
    if (revision < own.token) return null
    const position = positions.get(own.key)
    if (position === undefined || queue[position]!.token !== own.token) return "gone"
    // The value of a candidate may look like that of a semaphore.
    return position < (isExclusive ? 1 : count) ? "holds" : null
  }
}

export class QueueWatches {
  private readonly kv: Store
  private readonly byPrefix = new Map<string, Shared>()

  constructor(kv: Store) {
    this.kv = kv
  }

  awaitVerdict(prefix: string, own: Contender, isExclusive: boolean): Effect.Effect<Verdict, ReadError> {
    return Effect.uninterruptibleMask((restore) => {
      const known = this.byPrefix.get(prefix)
      const shared: Shared = known ?? { waiters: new Set(), judge: () => null, fiber: null }
      const waiter: Waiter = { own, isExclusive, verdict: Deferred.makeUnsafe() }
      const verdict = shared.judge(waiter)
      if (verdict !== null) return Effect.succeed(verdict)
      shared.waiters.add(waiter)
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
    shared.waiters.delete(waiter)
    if (shared.waiters.size > 0 || shared.fiber === null) return Effect.void
    this.forget(prefix, shared)
    // The waiter may have been resumed by that fiber, and need not wait for the watch to close.
    return Effect.asVoid(Effect.forkDetach(Fiber.interrupt(shared.fiber)))
  }

  private watch(prefix: string, shared: Shared): Effect.Effect<void, ReadError> {
    return followQueue(this.kv, prefix).pipe(
      Stream.runForEach((view) =>
        Effect.sync(() => {
          shared.judge = makeJudge(view)
          for (const waiter of shared.waiters) {
            const verdict = shared.judge(waiter)
            if (verdict !== null) Deferred.doneUnsafe(waiter.verdict, Exit.succeed(verdict))
          }
        })
      ),
      Effect.onError((cause) =>
        Effect.sync(() => {
          this.forget(prefix, shared)
          for (const { verdict } of shared.waiters) Deferred.doneUnsafe(verdict, Exit.failCause(cause))
        })
      )
    )
  }

  private forget(prefix: string, shared: Shared): void {
    if (this.byPrefix.get(prefix) === shared) this.byPrefix.delete(prefix)
  }
}
