/**
 * Refuses the locks that one store handle asks for faster than they are served. The store would refuse them too, but
 * preparing a lock's txn and repeating it costs almost as much as a lock that succeeds.
 */
import { Effect, Exit } from "effect"
import { Overloaded, type ServiceError } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { Backlog, shedRetryMs } from "../../domain/overload/Backlog.ts"
import { delayRefusals } from "../../domain/overload/PacedRefusals.ts"

/** It is below that of clients and nodes, so that the excess ends here. */
const waitShare = 1 / 10
/** The store advises such a pause only if it stays behind. After a shorter one, as in a burst, a retry succeeds. */
const lastingMs = 1500

/** A flood gets thousands of these, so there is only one. */
const tooMany = Effect.fail(
  new Overloaded({
    message: "this process asks for locks faster than they are served; try again later, or take fewer",
    retryAfterMs: shedRetryMs
  })
)

export class LockShedding {
  #now = 0
  #timeoutMs = 0
  #refusing = 0
  /** The contenders that are entering, and since when there have been any. */
  #entering = 0
  #busySince = Infinity
  readonly #backlog = new Backlog(waitShare, () => this.#now)
  readonly #endRefusal = Effect.sync(() => this.#refusing--)

  /** Runs `request` unless `admit` would refuse it. Its scope and its claim would double the cost of that refusal. */
  unlessShed<A, E, R>(timeoutMs: number, request: () => Effect.Effect<A, E, R>): Effect.Effect<A, E | Overloaded, R> {
    if (this.#entering === 0) return request()
    return Effect.clockWith((clock): Effect.Effect<A, E | Overloaded, R> =>
      this.#backlog.refusesEarly(this.#now = monotonicMs(clock), timeoutMs) ? this.#refuse(timeoutMs) : request()
    )
  }

  /** Lets a contender enter its queue. Its wait for the lock is no part of that. */
  admit<A, E>(timeoutMs: number, enter: () => Effect.Effect<A, E>): Effect.Effect<A, E | Overloaded> {
    return Effect.clockWith((clock) =>
      Effect.acquireUseRelease(
        Effect.sync(() => {
          const number = this.#backlog.enter(this.#now = monotonicMs(clock), this.#timeoutMs = timeoutMs)
          if (number > 0 && this.#entering++ === 0) this.#busySince = this.#now
          return number
        }),
        (number): Effect.Effect<A, E | Overloaded> => number > 0 ? enter() : this.#refuse(timeoutMs),
        (number, exit) => {
          this.#now = monotonicMs(clock)
          if (number > 0) this.#leave(number, Exit.isSuccess(exit))
          return Effect.void
        }
      )
    )
  }

  /** An attempt to enter has failed. */
  noteFailure(error: ServiceError): void {
    if (error._tag !== "Overloaded" || error.retryAfterMs < lastingMs) return
    // At the start of a burst, the refusal is due to earlier calls, and a retry may succeed.
    if (this.#now - this.#busySince < lastingMs && !this.#backlog.isShedding(this.#now, this.#timeoutMs)) return
    this.#backlog.noteMissedTurn(this.#now, this.#timeoutMs)
  }

  #refuse(timeoutMs: number): Effect.Effect<never, Overloaded> {
    return Effect.suspend(() => {
      const pause = Effect.sleep(Math.min(timeoutMs, delayRefusals(++this.#refusing)))
      return Effect.flatMap(Effect.ensuring(pause, this.#endRefusal), () => tooMany)
    })
  }

  #leave(number: number, hasEntered: boolean): void {
    this.#backlog.leave(number, hasEntered)
    if (--this.#entering === 0) this.#busySince = Infinity
  }
}
