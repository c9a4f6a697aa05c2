/**
 * How long this node waits for a leader before it campaigns (§5.2), and when it last heard from one. All times are
 * milliseconds of the monotonic clock.
 */
import type { Turn } from "./Turn.ts"

export interface ElectionTimeoutParts {
  /** Milliseconds. */
  readonly electionTimeout: number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

export class ElectionTimeout {
  readonly startedAt: number
  /** Negative infinity before the first contact. */
  leaderContactAt = Number.NEGATIVE_INFINITY
  /** When this node last ceased to lead. Negative infinity if it never has. */
  ledUntil = Number.NEGATIVE_INFINITY
  deadline: number
  private readonly parts: ElectionTimeoutParts
  private readonly turn: Turn

  /** A sole voter campaigns at once. */
  constructor(parts: ElectionTimeoutParts, turn: Turn, isSoleVoter: boolean) {
    this.parts = parts
    this.turn = turn
    this.startedAt = turn.now
    this.deadline = turn.now
    if (!isSoleVoter) this.restart()
  }

  get isOver(): boolean {
    return this.turn.now >= this.deadline
  }

  /** Begins anew, with a timeout drawn uniformly from [T, 2 T). */
  restart(): void {
    this.deadline = this.turn.now + this.parts.electionTimeout * (1 + this.parts.random())
  }

  /** The leader has shown that it is alive. */
  heardLeader(): void {
    this.leaderContactAt = this.turn.now
    this.restart()
  }
}
