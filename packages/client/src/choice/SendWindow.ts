/**
 * Keeps calls in the client while their answers are late, and more are under way than were served in about a second.
 * Here they can still be refused with certainty, and hold up no renewal.
 *
 * Invariants:
 *
 * - Calls leave in the order of their start.
 * - Unless calls are being shed, those that start between two sweeps leave together. A slow disk takes a burst in one
 *   commit, but not in many small ones.
 */
import type { Probed } from "./Job.ts"
import type { Pending } from "./Pending.ts"

const lateMs = 250
const minWindow = 16
/** The window is the number of answers within this share of a call's timeout, and within these bounds. */
const horizonShare = 1 / 4
const horizonMs = { min: 1000, max: 15_000 }

/** The counts at one sweep. */
interface Mark {
  readonly at: number
  readonly sent: number
  readonly served: number
}

export class SendWindow<L extends Probed> {
  /** True while new calls must wait. */
  isClosed = false
  /** Each with the number of sweeps before its start. */
  readonly #waiting = new Map<Pending<L>, number>()
  readonly #marks: Array<Mark> = []
  #sweeps = 0
  /** Calls are numbered as they leave. */
  #sent = 0
  #newestServed = 0
  #served = 0
  #unanswered = 0
  #timeoutMs = 0
  #movedAt = 0

  /** False if the call must wait. */
  enter(call: Pending<L>): boolean {
    call.window = this
    this.#timeoutMs = call.job.timeoutMs
    if (this.isClosed) this.#waiting.set(call, this.#sweeps)
    else this.#number(call)
    return !this.isClosed
  }

  leave(call: Pending<L>): void {
    if (call.awaitsWindow) this.#waiting.delete(call)
    else this.#unanswered--
    if (this.#unanswered === 0 && this.#waiting.size === 0) this.isClosed = false
    if (!call.wasServed) return
    this.#served++
    if (call.windowNumber > this.#newestServed) this.#newestServed = call.windowNumber
  }

  /** Called with each sweep. Without a leader, nothing waits here, so that each call learns the real cause. */
  update(now: number, hasLeader: boolean, send: (call: Pending<L>) => void): void {
    const size = hasLeader ? this.#measure(now) : Infinity
    const sweep = ++this.#sweeps
    let leaving = -1
    for (const [call, startedIn] of this.#waiting) {
      const fits = this.#queued < size || startedIn === leaving
      // Now and then, one call finds out whether those under way wait for something else, such as a revision.
      if (startedIn === sweep || (!fits && now - this.#movedAt < lateMs)) break
      if (fits && call.backlog?.isShedding(now, call.job.timeoutMs) === false) leaving = startedIn
      this.#movedAt = now
      this.#waiting.delete(call)
      this.#number(call)
      send(call)
    }
    const isLate = (this.#findMark(now - lateMs)?.sent ?? 0) > this.#newestServed
    this.isClosed = this.#waiting.size > 0 || (isLate && this.#queued >= size)
    this.#marks.push({ at: now, sent: this.#sent, served: this.#served })
    while (this.#marks.length > 1 && this.#marks[1]!.at < now - horizonMs.max) this.#marks.shift()
  }

  /** A call that was overtaken holds up nobody. */
  get #queued(): number {
    return Math.min(this.#unanswered, this.#sent - this.#newestServed)
  }

  #measure(now: number): number {
    const ms = Math.min(horizonMs.max, Math.max(horizonMs.min, horizonShare * this.#timeoutMs))
    return Math.max(minWindow, this.#served - (this.#findMark(now - ms)?.served ?? 0))
  }

  #findMark(latest: number): Mark | undefined {
    return this.#marks.findLast(({ at }) => at <= latest)
  }

  #number(call: Pending<L>): void {
    this.#unanswered++
    call.windowNumber = ++this.#sent
  }
}
