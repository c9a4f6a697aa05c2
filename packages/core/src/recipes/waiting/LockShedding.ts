/**
 * Refuses the locks that one store handle asks for faster than they are served. The store would refuse them too, but
 * preparing a lock's txn and repeating it costs almost as much as a lock that succeeds.
 */
import { Effect, Exit } from "effect"
import { Overloaded, type ServiceError } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { Backlog } from "../../domain/overload/Backlog.ts"
import { delayRefusals } from "../../domain/overload/PacedRefusals.ts"
import { shedRetryMs } from "../../domain/overload/Reason.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import type { Terms } from "../Arguments.ts"
import { awaitDecision, type Entrant, EntryWindow, minTimeoutMs } from "./EntryWindow.ts"

/** It is below that of clients and nodes, so that the excess ends here. */
const waitShare = 1 / 10
/** The store advises such a pause only if it stays behind. After a shorter one, as in a burst, a retry succeeds. */
const lastingMs = 1500
/** A busy process delays a refusal by this much for each other one. Immediate retries would take all its time. */
const busyMsPerRefusal = 3

/** A contender's patience is at most this many times its timeout, so that a flood without `wait` is shed too. */
const maxPatience = 2
/** A process notices only between its turns that it is still busy, and a turn can take this long. */
const longTurnMs = 2000

type Limits = Pick<Terms, "timeout" | "wait">

/** A flood gets thousands of these, so there is only one. */
const tooMany = Effect.fail(
  new Overloaded({
    message: "this process asks for locks faster than they are served; try again later, or take fewer",
    reason: "load",
    retryAfterMs: shedRetryMs
  })
)

export class LockShedding {
  #now = 0
  #timeoutMs = 0
  #patienceMs = 0
  #refusing = 0
  /** The contenders that are entering, and since when there have been any. */
  #entering = 0
  #busySince = Infinity
  readonly #backlog = new Backlog(waitShare, () => this.#now)
  readonly #window = new EntryWindow(this.#backlog)
  readonly #endRefusal = Effect.sync(() => this.#refusing--)

  /** Runs `request` unless `admit` would refuse it. Its scope and its claim would double the cost of that refusal. */
  unlessShed<A, E, R>(timeoutMs: number, request: () => Effect.Effect<A, E, R>): Effect.Effect<A, E | Overloaded, R> {
    if (this.#entering === 0) return request()
    return Effect.clockWith((clock): Effect.Effect<A, E | Overloaded, R> =>
      this.#backlog.refusesEarly(this.#now = monotonicMs(clock), timeoutMs) ? this.#refuse(timeoutMs) : request()
    )
  }

  /**
   * Lets a contender enter its queue, if it `mayWait` only when there is room. Its wait for the lock comes later.
   * `enter` gets the milliseconds by which its deadline moves.
   */
  admit<A, E>(
    limits: Limits,
    mayWait: boolean,
    enter: (extraMs: number) => Effect.Effect<A, E>
  ): Effect.Effect<A, E | Overloaded> {
    return Effect.clockWith((clock) => {
      const since = monotonicMs(clock)
      const patienceMs = this.#findPatience(limits, since)
      const timeoutMs = limits.timeout
      const entrant: Entrant = { since, timeoutMs, patienceMs, state: "waiting", resume: null }
      const proceed = (): Effect.Effect<A, E | Overloaded> => {
        if (!mayWait || entrant.state === "admitted") {
          // With a short `wait`, the deadline moves by little more than the time for which the lock was held back.
          return enter(patienceMs > 0 ? Math.min(patienceMs, limits.wait + monotonicMs(clock) - since) : 0)
        }
        return entrant.state === "refused" ? tooMany : Effect.flatMap(awaitDecision(entrant), proceed)
      }
      return Effect.acquireUseRelease(
        Effect.suspend(() => {
          const mayBeBurst = this.#window.mayBeBurst(this.#now = since, this.#patienceMs = patienceMs)
          const number = this.#backlog.enter(this.#now, this.#timeoutMs = timeoutMs, !mayBeBurst)
          if (number > 0 && this.#entering++ === 0) this.#busySince = this.#now
          return number > 0 && mayWait ? Effect.as(this.#window.join(entrant), number) : Effect.succeed(number)
        }),
        (number) => number > 0 ? proceed() : this.#refuse(timeoutMs),
        (number, exit) => {
          this.#now = monotonicMs(clock)
          this.#window.leave(entrant, Exit.isSuccess(exit), this.#now)
          if (number > 0) this.#leave(number, Exit.isSuccess(exit))
          return Effect.void
        }
      )
    })
  }

  /** An attempt to enter has failed. */
  noteFailure(error: ServiceError): void {
    if (error._tag !== "Overloaded" || error.retryAfterMs < lastingMs) return
    if (this.#window.mayBeBurst(this.#now, this.#patienceMs)) return
    // At the start of a burst, the refusal is due to earlier calls, and a retry may succeed.
    if (this.#now - this.#busySince < lastingMs && !this.#backlog.isShedding(this.#now, this.#timeoutMs)) return
    this.#backlog.noteMissedTurn(this.#now, this.#timeoutMs)
  }

  /**
   * The most that is added to the `timeout` of a contender while its process is busy. Even a short `wait` gets a whole
   * timeout: a lock that is held back costs nothing, so a loop makes its later calls sooner than their work allows.
   */
  #findPatience({ timeout, wait }: Limits, at: number): number {
    // Contenders with a short timeout are not held back, so their flood would pass for a burst for ever.
    if (timeout < minTimeoutMs) return 0
    if (!this.#window.isBusy(at - longTurnMs)) return 0
    return Math.min(Math.max(wait, timeout), maxPatience * timeout, maxCallMs - timeout)
  }

  #refuse(timeoutMs: number): Effect.Effect<never, Overloaded> {
    return Effect.suspend(() => {
      const busyMs = this.#window.isBusy(this.#now) ? Math.min(timeoutMs / 2, busyMsPerRefusal * this.#refusing) : 0
      const pause = Effect.sleep(Math.max(busyMs, Math.min(timeoutMs, delayRefusals(++this.#refusing))))
      return Effect.flatMap(Effect.ensuring(pause, this.#endRefusal), () => tooMany)
    })
  }

  #leave(number: number, hasEntered: boolean): void {
    this.#backlog.leave(number, hasEntered)
    if (--this.#entering === 0) this.#busySince = Infinity
  }
}
