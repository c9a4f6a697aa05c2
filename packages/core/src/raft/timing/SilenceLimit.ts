/**
 * Chooses after how much silence a leader may be suspected (decision 0037). Its appends tell the followers, which then
 * treat such a silence like a closed link (`Suspicion.ts`). All times are milliseconds of the monotonic clock.
 *
 * Invariant (I262): the limit covers the time until the next append. So a leader that has named a short one skips a
 * heartbeat only if all voters have just got an append. It names no limit if a needless election is likely or costly.
 */
import { voterIds } from "../../domain/Membership.ts"
import { maxSilenceLimitMs } from "../../domain/PeerMessage.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { majority } from "../rules/Quorum.ts"

/** A leader allows for a pause of its own: this share of the election timeout, and at least one long GC, … */
const pause = { share: 0.22, leastMs: 100 }
/** … or this many times its longest recent one. The same factor applies to round trips. */
const margin = 2
/** An append replaces the heartbeat that follows within this share of the interval. The pause allows for that gap. */
const freshShare = 0.5
/** In election timeouts: a late answer is remembered for one to two such periods. */
const periodTimeouts = 5

export class SilenceLimit {
  private readonly node: NodeState
  private readonly replication: Pick<Replication, "progress">
  /** What the last heartbeat has named; 0 for none. */
  private limitMs = 0
  /** True if that limit leaves no room for skipping a heartbeat. */
  private isShort = false
  private calledAt = Number.NEGATIVE_INFINITY
  private namedUntil = Number.NEGATIVE_INFINITY
  /** The longest round trips of this period and the one before. Lost packets show here, but not in the usual time. */
  private readonly longestTrip = { currentMs: 0, previousMs: 0, periodEndsAt: 0 }

  constructor(node: NodeState, replication: Pick<Replication, "progress">) {
    this.node = node
    this.replication = replication
  }

  /** A caller has read or written. */
  noteCall(now: number): void {
    this.calledAt = now
  }

  /** It may be called between turns. */
  allowsSkip(now: number): boolean {
    if (this.limitMs === 0) return true
    return this.isShort ? this.hasJustSentToVoters(now) : !this.hasCalls(now)
  }

  /** True if followers may have acted on a limit. A pause may have made this leader withdraw it since. */
  get mayBeSuspected(): boolean {
    return this.limitMs > 0 || this.node.now < this.namedUntil
  }

  /** Called with every heartbeat, before it is sent. */
  beat(): void {
    const { now, parts } = this.node
    if (this.limitMs > 0) this.namedUntil = now + parts.electionTimeout
    this.isShort = this.hasCalls(now) || parts.quietHeartbeat < 2 * parts.heartbeat
    const roundTripMs = this.findRoundTrip()
    this.noteRoundTrip(roundTripMs)
    const ms = this.mayName ? Math.ceil(this.findLimit(roundTripMs)) : Infinity
    this.limitMs = ms < Math.min(parts.electionTimeout, maxSilenceLimitMs) ? ms : 0
    for (const progress of this.replication.progress.values()) progress.silenceLimitMs = this.limitMs
  }

  private hasCalls(now: number): boolean {
    return now - this.calledAt < this.node.parts.quietHeartbeat
  }

  private hasJustSentToVoters(now: number): boolean {
    const { membership, parts } = this.node
    const since = now - freshShare * parts.heartbeat
    return voterIds(membership).every((id) => (this.replication.progress.get(id)?.sentAt ?? now) >= since)
  }

  /** A voter that has been silent for an election timeout is down, which says nothing about its link. */
  private noteRoundTrip(ms: number): void {
    const { longestTrip: longest, node: { now, parts } } = this
    if (now >= longest.periodEndsAt) {
      longest.previousMs = longest.currentMs
      longest.currentMs = 0
      longest.periodEndsAt = now + periodTimeouts * parts.electionTimeout
    }
    if (ms < parts.electionTimeout) longest.currentMs = Math.max(longest.currentMs, ms)
  }

  private get mayName(): boolean {
    const { diskSpeed, parts, suspicion } = this.node
    if (parts.clockDrift !== null) return false
    if (parts.cpu.isStarved || diskSpeed.isWritingBulk || suspicion.isRecent) return false
    return ![...this.replication.progress.values()].some(this.getsSnapshot)
  }

  private readonly getsSnapshot = ({ contactAt, state }: { contactAt: number; state: string }): boolean =>
    state === "Snapshot" && this.node.now - contactAt < this.node.parts.electionTimeout

  private findLimit(roundTripMs: number): number {
    const { cpu, electionTimeout, heartbeat, quietHeartbeat } = this.node.parts
    const pauseMs = Math.max(pause.leastMs, pause.share * electionTimeout, margin * cpu.longestDelayMs)
    const { currentMs, previousMs } = this.longestTrip
    const delayMs = Math.max(pauseMs + margin * roundTripMs, margin * Math.max(currentMs, previousMs))
    return heartbeat + (this.isShort ? 0 : quietHeartbeat) + delayMs
  }

  /** That of the fastest quorum without this node. It is infinite with two voters, since one cannot elect a leader. */
  private findRoundTrip(): number {
    const { id: own, membership, now } = this.node
    const voters = voterIds(membership)
    const times = voters.filter((id) => id !== own)
      .map((id) => this.replication.progress.get(id)?.roundTime.estimate(now) ?? Infinity)
    return times.sort((a, b) => a - b)[majority(voters.length) - 1] ?? Infinity
  }
}
