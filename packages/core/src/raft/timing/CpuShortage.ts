/**
 * Notices that this process is short of CPU time, for example at its container's limit: most of its timers are late.
 * Its disk and its peers then seem slow too, and an election or a new connection would only take more CPU time. So
 * such a node waits longer before it gives up on them. Single pauses, however long, do not count.
 */

/** A timer is late after this many milliseconds. A container at its limit is stopped for up to 100 at a time. */
const lateMs = 40
const punctualMs = 15
/** Each late timer adds one to the score, and each punctual one takes one off. */
const scores = { starved: 3, highest: 10 }
/** With each timer, the longest delay fades to this share. */
const fading = 0.99
/** The extra time is this many times the longest recent delay, … */
const delayFactor = 8
/** … and at most this many election timeouts. */
const maxTimeouts = 3

export class CpuShortage {
  private readonly electionTimeout: number
  private score = 0
  private delayMs = 0

  constructor(electionTimeout: number) {
    this.electionTimeout = electionTimeout
  }

  /** A timer has fired so many milliseconds after its time. */
  noteDelay(ms: number): void {
    this.score = Math.max(0, Math.min(scores.highest, this.score + Number(ms > lateMs) - Number(ms < punctualMs)))
    this.delayMs = Math.max(Math.min(ms, this.electionTimeout), fading * this.delayMs)
  }

  get isStarved(): boolean {
    return this.score >= scores.starved
  }

  /** The longest recent delay of a timer, in milliseconds. It fades with each further timer. */
  get longestDelayMs(): number {
    return this.delayMs
  }

  /** The milliseconds to add to a timeout. */
  get graceMs(): number {
    return this.isStarved ? Math.min(maxTimeouts * this.electionTimeout, delayFactor * this.delayMs) : 0
  }
}
