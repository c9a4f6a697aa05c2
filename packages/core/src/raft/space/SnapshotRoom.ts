/**
 * Finds room for an incoming snapshot. If it does not fit beside the old state, that is discarded first.
 *
 * This is safe, because term, vote and log stay: the node votes as before. It lacks the snapshot's last entry, which is
 * committed, so it cannot be elected (§5.4.1), and every quorum has a member that can.
 *
 * Invariant: without a state, a node takes no entries, so that this remains true. It serves no reads either.
 */
import type { LogId } from "../../domain/Position.ts"
import { isSameSnapshot, type SnapshotId } from "../../domain/Snapshot.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** A value may be in a snapshot twice, in its entry and in the history, and is stored once. */
const leastShare = 1 / 2
/** A store that tells nothing about its space may keep the received file beside the state made from it. */
const shareWithFile = 2
/** After a snapshot did not fit, the next attempt needs this much more room for each byte, … */
const improvement = 1.05
/** … or waits for so many election timeouts. */
const retryAfter = 300

export class SnapshotRoom {
  /** The end of the snapshot for which the state was discarded; null if there is a state. */
  discardedFor: LogId | null
  private readonly node: NodeState
  /** The last snapshot that the disk had no room for, until another one is accepted. */
  private refused: SnapshotId | null = null
  /** The room for each byte of the last snapshot that was begun, and when that proved too little. */
  private attempt: { readonly share: number; readonly failedAt: number } | null = null

  constructor(node: NodeState) {
    this.node = node
    this.discardedFor = node.parts.snapshots.discardedFor ?? null
    if (this.discardedFor !== null) node.machine.replace()
  }

  get lacksRoom(): boolean {
    return this.refused !== null
  }

  /** Returns true if the snapshot may be received now. This node must lack its last entry. */
  make(id: SnapshotId): boolean {
    const { diskSpace: { isFull, left, state }, machine, parts, receiving } = this.node
    if (state === null) {
      return left === null || (!isFull && shareWithFile * id.bytes <= left) ? this.accept(0) : this.refuse(id)
    }
    // The rows of a snapshot that this one replaces will be removed.
    const beside = state.freeBytes + state.reusableBytes - state.reserveBytes + (receiving.incoming?.kept ?? 0)
    // The old log goes too, but only after the install. Until then, a quarter of the reserve makes up for it.
    const alone = state.freeBytes + state.reusableBytes - state.reserveBytes * 3 / 4 + state.lentBytes + state.usedBytes
    const isPromising = (room: number) => this.isPromising(room / id.bytes)
    const mayDiscard = parts.snapshots.discard !== undefined && machine.checkpointed > 0
    if (this.discardedFor === null && (!mayDiscard || (beside >= id.bytes && isPromising(beside)))) {
      return isPromising(beside) ? this.accept(beside / id.bytes) : this.refuse(id)
    }
    if (!isPromising(alone)) return this.refuse(id)
    if (this.discardedFor === null) {
      // The leader sends the piece again.
      if (machine.isFrozen) return false
      machine.replace()
      this.discardedFor = id.last
      // Without its tokens, a node would admit every caller after a restart.
      parts.snapshots.discard!(id.last, machine.tables.tokens.rows())
    }
    return this.accept(alone / id.bytes)
  }

  /** The snapshot that was begun last did not fit. */
  fail(id: SnapshotId): void {
    this.attempt = { share: this.attempt?.share ?? 0, failedAt: this.node.now }
    this.refuse(id)
  }

  /** The leader has the entries that this node needs. */
  forgetRefusal(): void {
    this.refused = null
  }

  installed(): void {
    this.discardedFor = null
    this.attempt = null
  }

  private isPromising(share: number): boolean {
    const { attempt, node: { now, parts } } = this
    if (share < leastShare) return false
    return attempt === null || share > improvement * attempt.share ||
      now - attempt.failedAt > retryAfter * parts.electionTimeout
  }

  private accept(share: number): true {
    this.attempt = { share, failedAt: Number.NEGATIVE_INFINITY }
    this.refused = null
    this.node.space.forgetDeclined()
    return true
  }

  private refuse(id: SnapshotId): false {
    const { diskSpace, parts } = this.node
    if (this.refused === null || !isSameSnapshot(this.refused, id)) {
      parts.snapshots.lacksRoom(id, Math.max(0, diskSpace.left ?? 0))
    }
    this.refused = id
    return false
  }
}
