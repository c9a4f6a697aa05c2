/**
 * Begins only a few locks in each turn of the event loop, once a store handle has many under way. In a process that is
 * short of CPU time, a flood would otherwise make turns of seconds, and the renewals of held locks would come too late.
 * An idle process has short turns, so a slow disk or link holds no lock back.
 *
 * Invariant: locks begin in the order of their calls.
 */
import { Deferred, Effect } from "effect"
import { DeadlineExceeded } from "../../DistKvError.ts"
import { now } from "../Store.ts"

/** So many contenders may be entering their queues before further ones are paced. */
const maxUnpaced = 1000
const perTurn = 64
/** A contender fails once it has waited for this share of its timeout. It needs the rest to enter. */
const maxWaitShare = 3 / 4

/** A flood gets thousands of these, so there is only one. */
const tooLate = Effect.fail(
  new DeadlineExceeded({
    message: "this process asks for locks faster than it can take them; take fewer at once, or give it more CPU time"
  })
)

interface Waiter {
  readonly since: number
  readonly timeoutMs: number
  readonly turn: Deferred.Deferred<void, DeadlineExceeded>
}

export class EntryPacing {
  readonly #waiting = new Set<Waiter>()
  #entering = 0
  #isSweeping = false
  readonly #begin = Effect.sync(() => this.#entering++)
  readonly #end = Effect.sync(() => this.#entering--)

  /** True if a new contender must call `awaitTurn` first. */
  get isPacing(): boolean {
    return this.#waiting.size > 0 || this.#entering >= maxUnpaced
  }

  /** Counts a contender while it enters its queue. */
  count<A, E>(enter: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.acquireUseRelease(this.#begin, () => enter, () => this.#end)
  }

  /** Returns the milliseconds that the contender has waited. */
  awaitTurn(timeoutMs: number): Effect.Effect<number, DeadlineExceeded> {
    // An interruption must not come between setting `isSweeping` and the fork.
    return Effect.uninterruptibleMask((restore) =>
      Effect.flatMap(now, (since) => {
        const waiter: Waiter = { since, timeoutMs, turn: Deferred.makeUnsafe() }
        this.#waiting.add(waiter)
        const waited = restore(Deferred.await(waiter.turn)).pipe(
          Effect.onInterrupt(() => Effect.sync(() => this.#waiting.delete(waiter))),
          Effect.andThen(Effect.map(now, (at) => at - since))
        )
        if (this.#isSweeping) return waited
        this.#isSweeping = true
        // The sweeps serve other callers too, so they do not end with this one.
        return Effect.andThen(Effect.forkDetach(this.#sweepEachTurn(), { startImmediately: true }), waited)
      })
    )
  }

  #sweepEachTurn(): Effect.Effect<void> {
    return Effect.flatMap(Effect.andThen(Effect.yieldNow, now), (at) => {
      this.#sweep(at)
      this.#isSweeping = this.#waiting.size > 0
      return this.#isSweeping ? this.#sweepEachTurn() : Effect.void
    })
  }

  /** Timeouts differ, so it looks at all waiters. One that a failed caller adds meanwhile is not overdue. */
  #sweep(at: number): void {
    let room = perTurn
    for (const waiter of this.#waiting) {
      const isOverdue = at - waiter.since > maxWaitShare * waiter.timeoutMs
      if (!isOverdue && room-- <= 0) continue
      this.#waiting.delete(waiter)
      Deferred.doneUnsafe(waiter.turn, isOverdue ? tooLate : Effect.void)
    }
  }
}
