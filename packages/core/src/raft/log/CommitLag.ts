/**
 * How far this node is behind the cluster's commit index.
 *
 * Its own commit index does not tell, since a node that lacks entries knows only the ones it has. So this uses the
 * index that the leader sends with every heartbeat, together with time: under load a few entries are always waiting,
 * and a node keeps up if it has applied the entries that were committed a moment ago.
 */
import type { LogIndex } from "../../domain/Position.ts"

export class CommitLag {
  /** The highest commit index received from a leader. */
  committed = 0 as LogIndex
  /** The commit index at `targetAt` (milliseconds, monotonic), which this node has yet to apply. */
  private target = 0 as LogIndex
  private targetAt = Number.NEGATIVE_INFINITY
  /** All entries that were committed at this time are applied. */
  private reachedAt = Number.NEGATIVE_INFINITY
  /** The applied index at the last heartbeat, if that showed more; and the first and last heartbeat that found it. */
  private stalledAt: LogIndex | null = null
  private stalledSince = 0
  private heardAt = 0

  /** The leader has committed up to `committed`, and this node has applied up to `applied`. */
  heard(committed: LogIndex, applied: LogIndex, now: number): void {
    if (committed > this.committed) this.committed = committed
    if (applied !== this.stalledAt) this.stalledSince = now
    this.stalledAt = applied < this.committed ? applied : null
    this.heardAt = now
    if (applied < this.target) return
    this.reachedAt = this.targetAt
    this.target = this.committed
    this.targetAt = now
  }

  /** For how long this node has applied nothing, although it was told of more. */
  measureStall(applied: LogIndex): number {
    return applied === this.stalledAt ? this.heardAt - this.stalledSince : 0
  }

  /** True if all entries that were committed `ms` milliseconds ago are applied. */
  isWithin(ms: number, committed: LogIndex, applied: LogIndex, now: number): boolean {
    if (applied >= Math.max(committed, this.committed)) return true
    return now - (applied >= this.target ? this.targetAt : this.reachedAt) < ms
  }
}
