/**
 * Decides whether one kind of call is refused because it arrives faster than it is served. Nodes and clients use it.
 *
 * The expected wait is the length of the queue, divided by the recent rate of answers. Shedding begins when the queue
 * has grown for several samples and a call would miss its deadline. It then keeps the queue short, so that work of
 * several calls ends in time, and stops soon after the last refusal.
 *
 * Invariants:
 *
 * - A short queue admits every call.
 * - A long wait alone starts no shedding, as in one burst, an outage, or behind a slow disk. The queue must also grow
 *   while answers come, and for longer than a call normally takes. Or a call must have missed its turn.
 */
import { BaseLatency } from "./BaseLatency.ts"
import { ProvenQueue } from "./ProvenQueue.ts"

/** A sample lasts at least this long, and until it has an answer. */
const sampleMs = 200
/** A longer one has seen an outage, or no calls. */
const maxSampleMs = 1000
/** The queue has grown in a sample that has admitted this many calls for each one that was served. */
const growthFactor = 1.1
const growingSamples = 3
/** With each sample, the earlier ones keep this weight in the rate. */
const decay = 0.75
const shortQueue = 4
/** Shedding begins with a call that would wait for this share of its timeout. */
const lateShare = 0.9
/** A wait of up to this many times the base latency is no sign of overload. */
const latencyFactor = 2
/** It lasts for this long after a refusal, which outlasts the delay of `PacedRefusals`. */
const sheddingMs = 1500

export class Backlog {
  readonly #waitShare: number
  readonly #latency: BaseLatency
  readonly #proven = new ProvenQueue()
  readonly #clock: () => number
  #open = 0
  /** Calls are numbered in the order of their admission. */
  #admitted = 0
  #admittedAt = 0
  #newestServed = 0
  #allServed = 0
  /** The present sample: its start, the last number before it, and its answers. */
  #sampledAt = -Infinity
  #admittedBefore = 0
  #served = 0
  /** Its time without a queue, while shedding. If that counted, the refusals would keep the rate low for ever. */
  #idleMs = 0
  #emptiedAt = Infinity
  /** The number of samples in a row in which the queue has grown, and the end of the first one. */
  #grown = 0
  #growsSince = 0
  #recentServed = 0
  #recentMs = 0
  /** Answers per millisecond: the higher of the average and the last sample, and the best average while shedding. */
  #rate = Infinity
  #bestRate = 0
  /** True if the last sample was mostly idle. Its rate may be far too high, so it is not kept as the best. */
  #wasIdle = false
  #shedsUntil = -Infinity
  /** The longest timeout that was too short. Callers with much more time are still admitted. */
  #missedTimeoutMs = 0

  /** While shedding, a call is admitted if it should wait for less than `waitShare` of its timeout. */
  constructor(waitShare: number, clock: () => number) {
    this.#waitShare = waitShare
    this.#clock = clock
    this.#latency = new BaseLatency(clock)
  }

  /** The longest wait that the disks and links explain; infinity before the first answer. */
  get usualWaitMs(): number {
    return latencyFactor * this.#latency.ms
  }

  /** Returns the number to pass to `leave`, or 0 if the call must be refused. */
  enter(now: number, timeoutMs: number): number {
    if (now > this.#emptiedAt) this.#idleMs += now - this.#emptiedAt
    this.#emptiedAt = Infinity
    if (now - this.#sampledAt >= sampleMs && this.#served > 0) this.#endSample(now)
    const isAtRisk = this.#grown >= growingSamples || now < this.#shedsUntil
    if (isAtRisk && this.#refuses(now, timeoutMs)) return 0
    if (this.#admitted === this.#admittedBefore && this.#latency.timedCall === 0) this.#timeNext(now)
    this.#open++
    this.#admittedAt = now
    return ++this.#admitted
  }

  /** A call has ended. It `wasServed` unless it has timed out, or was refused or cancelled. */
  leave(number: number, wasServed: boolean): void {
    if (--this.#open === 0) this.#noteEmpty()
    if (number === this.#latency.timedCall) this.#latency.stop(wasServed)
    if (!wasServed) return
    this.#served++
    this.#allServed++
    if (number === this.#proven.lastCall) this.#proven.stop(this.#clock(), this.#allServed, sheddingMs)
    if (number > this.#newestServed) this.#newestServed = number
  }

  /**
   * A call that needed nothing but its turn has run out of time. That proves an overload even if answers are too rare
   * to show the queue's growth, as behind a flood of other calls.
   */
  noteMissedTurn(now: number, timeoutMs: number): void {
    if (timeoutMs < maxSampleMs) return
    if (now >= this.#shedsUntil) {
      this.#missedTimeoutMs = 0
      // The present sample may include a long time without calls.
      this.#beginSample(now)
      if (this.#open === 0) this.#emptiedAt = now
    }
    this.#missedTimeoutMs = Math.max(timeoutMs, this.#missedTimeoutMs)
    this.#prolong(now)
  }

  /** True if calls with this timeout are being refused. */
  isShedding(now: number, timeoutMs: number): boolean {
    return now < this.#shedsUntil && timeoutMs <= 2 * this.#missedTimeoutMs
  }

  /** True if the queue explains why answers are late. That is known before shedding begins. */
  isLong(now: number): boolean {
    return now < this.#shedsUntil || (this.#grown >= growingSamples - 1 && this.#expectedWaitMs > 2 * sampleMs)
  }

  /** A call that was overtaken waits for something else, such as a revision, and holds up nobody. */
  get #expectedWaitMs(): number {
    return Math.min(this.#open, this.#admitted - this.#newestServed) / this.#rate
  }

  #noteEmpty(): void {
    this.#grown = 0
    if (this.#sampledAt < this.#shedsUntil) this.#emptiedAt = this.#clock()
  }

  #timeNext(now: number): void {
    const state = now < this.#shedsUntil || this.#grown > 1 ? "growing" : this.#open < shortQueue ? "short" : "steady"
    this.#latency.start(this.#admitted + 1, now, state)
  }

  #refuses(now: number, timeoutMs: number): boolean {
    if (this.#open < shortQueue) return false
    if (now >= this.#shedsUntil) {
      // No answer has come lately. In an outage, the rate says nothing about the wait.
      if (now - this.#sampledAt > sampleMs) return false
      // The rate follows a rise of the load only after the usual wait.
      if (now - this.#growsSince < Math.min(timeoutMs, this.usualWaitMs)) return false
      this.#missedTimeoutMs = 0
    }
    const waitMs = Math.max(this.#waitShare * timeoutMs, Math.min(timeoutMs / 2, this.usualWaitMs))
    if (this.#open < this.#proven.findRoom(now, waitMs)) return false
    if (this.#expectedWaitMs > lateShare * timeoutMs) this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, timeoutMs)
    // Behind a slow link, a shorter queue lowers the rate. Going by the present rate would shorten it ever further.
    else if (!this.isShedding(now, timeoutMs) || this.#open < this.#bestRate * waitMs) return false
    this.#proven.start(this.#admitted, this.#admittedAt, this.#allServed)
    this.#prolong(now)
    return true
  }

  #prolong(now: number): void {
    this.#shedsUntil = now + sheddingMs
  }

  #endSample(now: number): void {
    const ms = Math.max(1, now - this.#sampledAt - this.#idleMs)
    const isShedding = now < this.#shedsUntil
    const hasGrown = this.#admitted - this.#admittedBefore > growthFactor * this.#served
    this.#grown = !hasGrown ? 0 : ms > maxSampleMs ? 1 : this.#grown + 1
    if (this.#grown === 1) this.#growsSince = now
    // Only a sample that has begun with a queue shows how fast calls can be served.
    if (this.#grown > 1 || isShedding) {
      this.#recentServed = decay * this.#recentServed + this.#served
      this.#recentMs = decay * this.#recentMs + ms
      const average = this.#recentServed / this.#recentMs
      this.#rate = Math.max(average, this.#served / ms)
      this.#bestRate = Math.max(average, isShedding && !this.#wasIdle ? this.#bestRate : 0)
      this.#wasIdle = this.#idleMs > ms
    } else this.#recentServed = this.#recentMs = 0
    this.#beginSample(now)
  }

  #beginSample(now: number): void {
    this.#sampledAt = now
    this.#admittedBefore = this.#admitted
    this.#served = this.#idleMs = 0
  }
}
