/**
 * Limits how many locks a store handle begins in one turn of the event loop, once many are under way and their answers
 * come late. In a process that is short of CPU time, a flood would otherwise make turns of seconds, and the renewals of
 * held locks would come too late.
 *
 * Invariants:
 *
 * - Locks begin in the order of their calls.
 * - Locks that are requested before the first late answer are not paced. So a single burst begins at once.
 * - Each turn begins some locks. An idle process has short turns, so a slow disk or link holds none back.
 */
import { Cause, type Clock, Deferred, Effect } from "effect"
import { Overloaded } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { shedRetryMs } from "../../domain/overload/Reason.ts"
import { now } from "../Store.ts"
import type { CountShed } from "./ShedCounter.ts"

/** Pacing begins when so many contenders are entering their queues, and the last answer has taken `lateMs`. */
const maxUnderWay = 1000
const lateMs = 500
/** A turn begins at least so many locks, and further ones for so long. Their answers take several times as long. */
const portion = { least: 64, ms: 25 }
/** A contender is shed once it has waited for this share of its timeout. It needs the rest to enter. */
const maxWaitShare = 3 / 4

/** The failure of a contender that has waited too long. A flood gets thousands, so they share one. */
const tooLate = Effect.fail(
  new Overloaded({
    message: "this process asks for locks faster than it can take them; take fewer at once, or give it more CPU time",
    reason: "load",
    retryAfterMs: shedRetryMs
  })
)

interface Waiter {
  readonly since: number
  readonly timeoutMs: number
  readonly turn: Deferred.Deferred<void, Overloaded>
}

const logDefect = (defect: unknown): Effect.Effect<void> =>
  Effect.logError("the caller of a lock has thrown", Cause.die(defect))

export class EntryPacing {
  readonly #waiting = new Set<Waiter>()
  readonly #countShed: CountShed
  #underWay = 0
  #isLate = false
  #isSweeping = false

  constructor(countShed: CountShed) {
    this.#countShed = countShed
  }

  /** True if a new contender must call `awaitTurn` first. */
  get isPacing(): boolean {
    return this.#waiting.size > 0 || (this.#isLate && this.#underWay >= maxUnderWay)
  }

  /** Counts and times a call with which a contender reads or enters its queue. */
  count<A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.acquireUseRelease(
      Effect.map(now, (at) => {
        this.#underWay++
        return at
      }),
      () => call,
      (since) => Effect.map(now, (at) => this.#isLate = --this.#underWay > 0 && at - since >= lateMs)
    )
  }

  /** Returns the milliseconds that the contender has waited. */
  awaitTurn(timeoutMs: number): Effect.Effect<number, Overloaded> {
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
    return Effect.yieldNow.pipe(
      Effect.andThen(Effect.clockWith((clock) => Effect.sync(() => this.#sweep(clock)))),
      // Callers go on inside the sweep, and so do their callbacks.
      Effect.catchDefect(logDefect),
      Effect.flatMap(() => {
        this.#isSweeping = this.#waiting.size > 0
        return this.#isSweeping ? this.#sweepEachTurn() : Effect.void
      })
    )
  }

  /** Timeouts differ, so it looks at all waiters. */
  #sweep(clock: Clock.Clock): void {
    const at = monotonicMs(clock)
    let [begun, hasRoom] = [0, true]
    for (const waiter of this.#waiting) {
      const isOverdue = at - waiter.since > maxWaitShare * waiter.timeoutMs
      if (!isOverdue && !hasRoom) continue
      this.#waiting.delete(waiter)
      if (isOverdue) this.#countShed()
      Deferred.doneUnsafe(waiter.turn, isOverdue ? tooLate : Effect.void)
      if (!isOverdue) hasRoom = ++begun < portion.least || monotonicMs(clock) < at + portion.ms
    }
  }
}
