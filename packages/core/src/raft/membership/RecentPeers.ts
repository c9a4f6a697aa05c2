/**
 * The peers that this node has reached lately. A learner that is silent now may only have stalled, whereas one that has
 * long been gone must not hold up a close (`replicas/NeededVote.ts`). Times are milliseconds, monotonic.
 */
import type { NodeId } from "../../domain/Identity.ts"

/** The longest stall that a closing voter outlasts. A short election timeout shortens no stall. */
export const stallMs = 16_000

export class RecentPeers {
  private readonly expectedUntil = new Map<NodeId, number>()

  /** Expects these peers for the length of a stall from now. It is called every few seconds. */
  noteConnected(connected: ReadonlySet<NodeId>, now: number): void {
    for (const [id, until] of this.expectedUntil) if (until <= now) this.expectedUntil.delete(id)
    for (const id of connected) this.expectedUntil.set(id, now + stallMs)
  }

  /** Expects the peer only until `dialedBy`. It has ended, or has dropped a stalled link and dials again by then. */
  noteClosedLink(id: NodeId, dialedBy: number): void {
    this.expectedUntil.set(id, Math.min(dialedBy, this.expectedUntil.get(id) ?? 0))
  }

  mayReturn(id: NodeId, now: number): boolean {
    return now < (this.expectedUntil.get(id) ?? 0)
  }
}
