/**
 * Followers that entries cannot help. One has no room for the next entry, so it never reaches the deletes behind it.
 * Another has discarded its state. The leader drops the entries that they lack, and then they get a fresh snapshot.
 *
 * Invariant: only entries in the leader's checkpoint are dropped.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { SpaceReport } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Progress } from "../rules/Progress.ts"

interface Stall {
  /** Its beginning, or the last offer of a snapshot (milliseconds, monotonic). */
  readonly since: number
  /** The largest state since then, or the refused snapshot, which did not fit. */
  bytes: number
}

/** In election timeouts: the pause before an offer if the state has shrunk by a tenth, and if by less. */
const soon = 2
const late = 30

export class StalledFollowers {
  private readonly node: NodeState
  private readonly progress: ReadonlyMap<NodeId, Progress>
  private readonly stalls = new WeakMap<Progress, Stall>()

  constructor(node: NodeState, progress: ReadonlyMap<NodeId, Progress>) {
    this.node = node
    this.progress = progress
  }

  reported(from: NodeId, { discardedFor, stalledWith }: SpaceReport): void {
    const progress = this.progress.get(from)
    if (progress === undefined) return
    progress.lacksRoom = stalledWith !== undefined
    if (discardedFor !== undefined && this.node.log.termAt(discardedFor.index) === discardedFor.term) {
      // It ends a snapshot, so it is committed. A new leader may be unable to learn that without this follower.
      this.node.commitTo(discardedFor.index)
      this.dropUpTo(discardedFor.index)
    }
    if (stalledWith === undefined) this.stalls.delete(progress)
    else this.offerIfShrunk(progress, stalledWith)
  }

  private offerIfShrunk(progress: Progress, stalledWith: number): void {
    const { diskSpace: { state }, now, parts } = this.node
    if (state === null) return
    // The state may have shrunk while the snapshot that did not fit was on its way.
    const offered = parts.snapshots.current()
    const stall = this.stalls.get(progress) ?? { since: now, bytes: Math.max(stalledWith, offered?.bytes ?? 0) }
    this.stalls.set(progress, stall)
    stall.bytes = Math.max(stall.bytes, state.usedBytes)
    const pause = state.usedBytes < 0.9 * stall.bytes ? soon : late
    if (state.usedBytes === stall.bytes || now - stall.since < pause * parts.electionTimeout) return
    // A snapshot that the log no longer continues is built anew.
    const outdated = Math.max(progress.match, offered?.last.index ?? 0)
    if (this.dropUpTo((outdated + 1) as LogIndex)) this.stalls.set(progress, { since: now, bytes: state.usedBytes })
  }

  /** Returns false if that has to wait for a checkpoint. */
  private dropUpTo(index: LogIndex): boolean {
    const { durable, log, machine, parts } = this.node
    if (index <= log.base.index) return true
    if (index > Math.min(machine.checkpointed, durable.index)) return false
    log.dropUpTo(index)
    parts.compact(index)
    return true
  }
}
