/**
 * Decides whether a leader is slow because of the calls that it gets. They would move with the leadership, to a node
 * whose code for them is not compiled yet, and the hand-over (thesis §3.10) would delay the renewals of locks.
 *
 * Invariant: the load is an excuse for a limited time, since calls also pile up on a node with too little CPU time.
 */

/** A leader that is short of CPU time counts as overloaded with this many calls, open or logged since a heartbeat. */
const manyCalls = 100
/** In election timeouts: how long an overload is remembered, as its pauses are, and how long it is an excuse. */
const rememberedTimeouts = 10
const excusedTimeouts = 120

export class LeaderLoad {
  explainsDelays = false
  private readonly electionTimeout: number
  private lastIndex: number
  private since = 0
  private seenAt = -Infinity

  constructor(electionTimeout: number, lastIndex: number) {
    this.lastIndex = lastIndex
    this.electionTimeout = electionTimeout
  }

  /** Called with every heartbeat. */
  beat(now: number, isStarved: boolean, openCalls: number, lastIndex: number): void {
    const calls = Math.max(openCalls, lastIndex - this.lastIndex)
    this.lastIndex = lastIndex
    const isRecent = (): boolean => now - this.seenAt <= rememberedTimeouts * this.electionTimeout
    if (!isRecent()) this.since = now
    if (isStarved && calls >= manyCalls) this.seenAt = now
    this.explainsDelays = isRecent() && now - this.since < excusedTimeouts * this.electionTimeout
  }
}
