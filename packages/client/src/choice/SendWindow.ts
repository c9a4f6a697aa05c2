/**
 * Keeps calls in the client while their answers are late, and more are under way than are served in two seconds.
 * Here they can still be refused with certainty, and hold up no renewal.
 *
 * Invariants:
 *
 * - Once an answer has shown slow disks or links, no call waits here. The window would open too slowly for them.
 * - Calls leave in the order of their start.
 * - Unless calls are being shed, those that start between two sweeps leave together. A slow disk takes a burst in one
 *   commit, but not in many small ones.
 */
import { type Backlog, partition } from "@distkv/core/internal/contract"
import type { Probed } from "./Job.ts"
import type { Pending } from "./Pending.ts"

const lateMs = 250
const minWindow = 16
/** The window is the number of answers within this share of a call's timeout, and within these bounds. */
const horizonShare = 0.4
const horizonMs = { min: 2000, max: 15_000 }
/** A longer usual wait shows slow disks or links. In an overload it includes a queue, so it must be longer still. */
const maxUsualWaitMs = { calm: 1000, shedding: 3000 }
/** No answer for this share of the timeout is an outage. */
const outageShare = 0.7

/** The counts at one sweep. */
interface Mark {
  readonly at: number
  readonly sent: number
  readonly served: number
  readonly unanswered: number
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
  /** Those of the latest call that can be shed. */
  #timeoutMs = 0
  #backlog: Backlog | null = null
  #movedAt = 0
  /** The last sweep that has found an answer, or no call under way. */
  #servedAt = 0
  /** True if the last sent call that ended was not served. It may still be in the leader's queue, and makes no room. */
  #hasLastFailed = false

  /** False if the call must wait. */
  enter(call: Pending<L>): boolean {
    call.window = this
    if (call.backlog !== null) {
      this.#timeoutMs = call.job.timeoutMs
      this.#backlog = call.backlog
    }
    if (this.isClosed) this.#waiting.set(call, this.#sweeps)
    else this.#number(call)
    return !this.isClosed
  }

  leave(call: Pending<L>): void {
    if (call.awaitsWindow) this.#waiting.delete(call)
    else {
      this.#unanswered--
      this.#hasLastFailed = !call.wasServed
    }
    if (this.#unanswered === 0 && this.#waiting.size === 0) this.isClosed = false
    if (!call.wasServed) return
    this.#served++
    if (call.windowNumber > this.#newestServed) this.#newestServed = call.windowNumber
  }

  /** Called with each sweep. In an outage, nothing waits here, so that each call learns the real cause. */
  update(now: number, hasLeader: boolean, send: (call: Pending<L>) => void): void {
    const usualWaitMs = this.#backlog?.usualWaitMs ?? Infinity
    const last = this.#marks.at(-1)
    if (last === undefined || last.unanswered === 0 || this.#served > last.served) this.#servedAt = now
    const isShedding = this.#backlog?.isShedding(now, this.#timeoutMs) === true
    // In an overload, answers also stop if the leader's queue is longer than the timeout. More calls would keep it so.
    const isOutage = !hasLeader || (!isShedding && now - this.#servedAt > outageShare * this.#timeoutMs)
    const isSlow = usualWaitMs >= maxUsualWaitMs[isShedding ? "shedding" : "calm"]
    const size = isOutage || isSlow ? Infinity : isShedding && this.#hasLastFailed ? minWindow : this.#measure(now)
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
    const isLate = (this.#findMark(now - Math.max(lateMs, usualWaitMs))?.sent ?? 0) > this.#newestServed
    this.isClosed = this.#waiting.size > 0 || (isLate && this.#queued >= size)
    this.#marks.push({ at: now, sent: this.#sent, served: this.#served, unanswered: this.#unanswered })
    while (this.#marks.length > 1 && this.#marks[1]!.at < now - 2 * horizonMs.max) this.#marks.shift()
  }

  /** A call that was overtaken holds up nobody. */
  get #queued(): number {
    return Math.min(this.#unanswered, this.#sent - this.#newestServed)
  }

  #measure(now: number): number {
    const ms = Math.min(horizonMs.max, Math.max(horizonMs.min, horizonShare * this.#timeoutMs))
    const [before = 0, earlier = 0] = [ms, 2 * ms].map((ago) => this.#findMark(now - ago)?.served)
    // The period before counts too, or a pause of the answers would shrink the window.
    return Math.max(minWindow, this.#served - before, before - earlier)
  }

  /** The last mark up to that time. A busy client has 1,500 marks, and each sweep looks for several. */
  #findMark(latest: number): Mark | undefined {
    const count = partition(this.#marks, ({ at }) => at <= latest)
    return count === 0 ? undefined : this.#marks[count - 1]
  }

  #number(call: Pending<L>): void {
    this.#unanswered++
    call.windowNumber = ++this.#sent
  }
}
