/**
 * A node's own disk space, and what it may still write. At the reserve, a leader refuses writes. The upper half of the
 * reserve is for entries that a leader has accepted all the same, and the lower half for deleting, which takes space
 * before it frees any.
 *
 * Invariant: neither the log nor a checkpoint is given more than the disk had room for when it was last measured.
 */
import { commandKind } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { SpaceReport } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { StateSpace } from "../../ports/StateStore.ts"
import { decodeCommand, freesSpace } from "../../store/Commands.ts"
import { writesNote } from "../notes/Notes.ts"
import type { NodeState } from "../roles/NodeState.ts"

const MiB = 1024 * 1024

export interface DiskSpace {
  /** True once the reserve or the quota is reached. */
  readonly isFull: boolean
  /** Bytes above the reserve; null without a limit. */
  readonly left: number | null
  /** Null if the store tells no more than `left`. */
  readonly state: StateSpace | null
  /** The measurement includes the checkpoint at this index. */
  readonly checkpointed: LogIndex
}

export const unmeasured: DiskSpace = { isFull: false, left: null, state: null, checkpointed: 0 as LogIndex }

/** The bytes below the quota; infinite without one. */
export const countBelowQuota = (state: StateSpace | null): number =>
  state === null || state.quotaBytes === null ? Number.POSITIVE_INFINITY : state.quotaBytes - state.usedBytes

/** The bytes of entries that a node with this room may have beyond its checkpoint. Each is written twice. */
export const limitBacklog = (room: number): number => Math.max(0, room) / 2 + 4 * MiB

/** Changes without a checkpoint may need this part of all space, because freed pages are reused only two commits on. */
const changesShare = 1 / 8
/** Below half of the reserve, a follower takes this part of it for writes that were on their way before deletes. */
const creditShare = 1 / 16

const ownKinds: ReadonlySet<number> = new Set([commandKind.NoOp, commandKind.Configure, commandKind.CutHistory])

export class OwnSpace {
  /** True if the leader should hear of a change before the next regular report. */
  isNews = false
  /** True if a write waits for the measurement after the next checkpoint. */
  isCheckpointAwaited = false
  private readonly node: NodeState
  /** The bytes of entries that may still be taken: of any kind, and of those that add data. */
  private forLog = Number.POSITIVE_INFINITY
  private forData = Number.POSITIVE_INFINITY
  private creditUsed = 0
  /** The entry that there was no room for, until there is. */
  private declined: LogEntry | null = null

  constructor(node: NodeState) {
    this.node = node
  }

  /** The bytes for more data, including those that readers of snapshots and copies will give back. */
  get room(): number {
    const { left, state } = this.node.diskSpace
    return Math.min((left ?? Number.POSITIVE_INFINITY) + (state?.lentBytes ?? 0), countBelowQuota(state))
  }

  /** True if more changes must wait for a checkpoint. A single entry is always applied. */
  get holdsChanges(): boolean {
    return this.changesExceed(changesShare)
  }

  /** True if a checkpoint should not wait for its usual time or size. */
  get wantsCheckpoint(): boolean {
    const { diskSpace, log, machine } = this.node
    if (diskSpace.state === null) return false
    return diskSpace.isFull || this.isCheckpointAwaited || this.changesExceed(changesShare / 2) ||
      log.bytesAfter(machine.checkpointed) > limitBacklog(this.room) / 2
  }

  /** False if a checkpoint would certainly fail, which would end the node. */
  get fitsCheckpoint(): boolean {
    const { diskSpace: { state }, machine } = this.node
    return state === null || state.freeBytes + state.reusableBytes > machine.dirtyBytes + MiB
  }

  measured(space: DiskSpace): void {
    const { node } = this
    const { checkpointed, isFull } = node.diskSpace
    this.isNews ||= space.isFull !== isFull || (space.state !== null && space.checkpointed !== checkpointed)
    this.isCheckpointAwaited &&= space.checkpointed === checkpointed
    node.diskSpace = space
    if (space.state === null) return
    const { freeBytes, reserveBytes, reusableBytes } = space.state
    const backlog = node.log.bytesAfter(space.checkpointed)
    const spare = Math.min(freeBytes + reusableBytes - reserveBytes / 2, freeBytes - reserveBytes / 8)
    this.forLog = limitBacklog(freeBytes) - backlog
    this.forData = spare / 2 - backlog
    if (!space.isFull) this.creditUsed = 0
    if (this.declined === null || !this.fits(this.declined)) return
    this.declined = null
    this.isNews = true
  }

  /** Cuts an append off before the first new entry that this follower cannot take. New entries begin at `from`. */
  takeFitting(entries: ReadonlyArray<LogEntry>, from: number): ReadonlyArray<LogEntry> {
    const hasState = this.node.receiving.room.discardedFor === null
    for (let i = from; i < entries.length; i++) if (!hasState || !this.take(entries[i]!)) return entries.slice(0, i)
    return entries
  }

  private take(entry: LogEntry): boolean {
    if (!this.fits(entry)) {
      this.isNews ||= this.declined === null
      this.declined = entry
      return false
    }
    const { length } = entry.record
    if (length > this.forData && addsData(entry)) this.creditUsed += length
    this.forLog -= length
    this.forData -= length
    return true
  }

  /** Another entry may come next, from another leader or after a snapshot. */
  forgetDeclined(): void {
    this.declined = null
  }

  /** Undefined if the disk has no limit. */
  report(): SpaceReport | undefined {
    const { diskSpace: { checkpointed, left, state }, receiving } = this.node
    if (left === null) return undefined
    const { discardedFor, lacksRoom } = receiving.room
    return {
      room: lacksRoom ? 0 : Math.min(Math.max(0, Math.floor(this.room)), Number.MAX_SAFE_INTEGER),
      checkpointed,
      ...(state !== null && (this.declined !== null || lacksRoom) && { stalledWith: state.usedBytes }),
      ...(discardedFor !== null && { discardedFor })
    }
  }

  private fits(entry: LogEntry): boolean {
    const { length } = entry.record
    if (length > this.forLog) return false
    if (length <= this.forData || !addsData(entry)) return true
    return this.creditUsed + length <= creditShare * this.node.diskSpace.state!.reserveBytes
  }

  /** Each change may rewrite another page. */
  private changesExceed(share: number): boolean {
    const { diskSpace: { state }, machine } = this.node
    if (state === null) return false
    const bytes = machine.dirtyBytes + Math.min(machine.changes * state.pageBytes, state.usedBytes)
    return machine.changes > 0 && bytes > share * (state.freeBytes + state.reusableBytes)
  }
}

const addsData = ({ kind, record }: LogEntry): boolean =>
  kind === commandKind.GrantLease
    ? !writesNote(decodeCommand(record))
    : !ownKinds.has(kind) && !freesSpace(record)
