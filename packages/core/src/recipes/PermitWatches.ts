/**
 * Wakes the waiters of semaphores. Any holder's release can free a permit, so watching the predecessor is not enough.
 * Instead, the waiters of one process share a watch of the queue, which wakes only those whose turn has come.
 */
import { Deferred, Effect, Fiber, Stream } from "effect"
import type { ReadError } from "../DistKvError.ts"
import type { Contender } from "../DistKvRecipes.ts"
import { holderCount } from "./Contenders.ts"
import { followQueue } from "./Follow.ts"
import type { Store } from "./Store.ts"

interface Shared {
  /** The token of each waiter. */
  readonly waiters: Map<Deferred.Deferred<void, ReadError>, number>
  /** The highest token that has had its turn. */
  served: number
  fiber: Fiber.Fiber<void, ReadError> | null
}

export class PermitWatches {
  private readonly kv: Store
  private readonly byPrefix = new Map<string, Shared>()

  constructor(kv: Store) {
    this.kv = kv
  }

  /** Completes when the contender's turn has come. */
  awaitTurn(prefix: string, { token }: Contender): Effect.Effect<void, ReadError> {
    return Effect.uninterruptibleMask((restore) =>
      Effect.gen({ self: this }, function*() {
        const known = this.byPrefix.get(prefix)
        const shared: Shared = known ?? { waiters: new Map(), served: 0, fiber: null }
        if (token <= shared.served) return
        const turn = Deferred.makeUnsafe<void, ReadError>()
        shared.waiters.set(turn, token)
        if (known === undefined) {
          this.byPrefix.set(prefix, shared)
          // The watch serves later waiters too. The last one ends it.
          shared.fiber = yield* Effect.forkDetach(this.watch(prefix, shared))
        }
        const leave = Effect.suspend(() => {
          shared.waiters.delete(turn)
          if (shared.waiters.size > 0 || shared.fiber === null) return Effect.void
          this.forget(prefix, shared)
          return Fiber.interrupt(shared.fiber)
        })
        yield* Effect.ensuring(restore(Deferred.await(turn)), leave)
      })
    )
  }

  private watch(prefix: string, shared: Shared): Effect.Effect<void, ReadError> {
    return followQueue(this.kv, prefix).pipe(
      Stream.runForEach(({ queue, revision }) =>
        Effect.sync(() => {
          const firstWaiter = queue[holderCount(queue)]
          shared.served = firstWaiter === undefined ? revision : firstWaiter.token - 1
          for (const [turn, token] of shared.waiters) if (token <= shared.served) Deferred.doneUnsafe(turn, Effect.void)
        })
      ),
      Effect.onExit((exit) =>
        Effect.sync(() => {
          this.forget(prefix, shared)
          for (const turn of shared.waiters.keys()) Deferred.doneUnsafe(turn, exit)
        })
      )
    )
  }

  private forget(prefix: string, shared: Shared): void {
    if (this.byPrefix.get(prefix) === shared) this.byPrefix.delete(prefix)
  }
}
