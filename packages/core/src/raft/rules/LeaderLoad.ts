/**
 * Decides whether a leader is slow because of the calls that it serves. They would move with the leadership, to a node
 * whose code for them is not compiled yet, and the hand-over (thesis §3.10) would delay the renewals of locks.
 *
 * Invariant: only the rate of served calls counts, and for a limited time. Open calls do not, since calls also pile up
 * on a node that stalls for another reason. The burst after a pause does count, so about 800 callers are an excuse.
 */

/** A leader that is short of CPU time counts as overloaded if it serves this many calls a second. */
const floodRate = 1000
/** In election timeouts: how long an overload is remembered, as its pauses are, and how long it is an excuse. */
const rememberedTimeouts = 10
const excusedTimeouts = 120

export class LeaderLoad {
  explainsDelays = false
  private readonly electionTimeout: number
  /** The beginning of the period over which the rate is measured, and the number of served calls then. */
  private period: { readonly at: number; readonly served: number }
  private since = 0
  private seenAt = -Infinity

  /** `served` grows by one with each read that was served, and with each entry of the log. */
  constructor(electionTimeout: number, now: number, served: number) {
    this.period = { at: now, served }
    this.electionTimeout = electionTimeout
  }

  /** Called with every heartbeat. */
  beat(now: number, isStarved: boolean, served: number): void {
    const { electionTimeout, period } = this
    const rate = 1000 * (served - period.served) / Math.max(now - period.at, electionTimeout)
    if (now - period.at >= electionTimeout) this.period = { at: now, served }
    const isRecent = (): boolean => now - this.seenAt <= rememberedTimeouts * electionTimeout
    if (!isRecent()) this.since = now
    if (isStarved && rate >= floodRate) this.seenAt = now
    this.explainsDelays = isRecent() && now - this.since < excusedTimeouts * electionTimeout
  }
}
