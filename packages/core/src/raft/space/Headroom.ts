/**
 * Keeps the last of the space for sessions, locks, schedules and ordinary keys. New jobs must leave one share of the
 * capacity free, and cache entries two.
 *
 * Only a checkpoint shows what writes take and what a cut of the history frees. So a write whose fate depends on one
 * waits for it. The leader calls `update` with each measurement and heartbeat, and `admit` for each write.
 *
 * Only the leader sees the bursts of all processes, so it tells the writes apart by their content: a cached value
 * begins with five bytes of white space, and a new job has the keys of a queue. A field in the record would change
 * every protocol, and users choose the prefixes.
 */
import { StorageFull } from "../../DistKvError.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"
import { findRefusableData, type RefusableData } from "./RefusableData.ts"

const MiB = 1024 * 1024

const sharesOfCapacity = 10
const largestShareBytes = 512 * MiB
const sharesLeftBy: Readonly<Record<RefusableData, number>> = { "new jobs": 1, "cache entries": 2 }
/** A byte of the log is assumed to take this many in the state, with indexes and half-empty pages. */
const growthFactor = 3
/** Nodes make their checkpoints at different times, so equal disks report rooms that differ by up to this much. */
const reportSkewBytes = 16 * MiB
/** Writes wait at most this long for a cut of the history, in milliseconds. */
const longestCutMs = 1500

export class Headroom {
  /** True if a write waits for the next `update`. No other write may pass it. */
  holdsWrites = false
  private readonly node: NodeState
  /** The bytes for more entries at the last checkpoint; infinite if the store does not tell. */
  private room = Number.POSITIVE_INFINITY
  private shareBytes = 0
  /** The total size of the log at that checkpoint. */
  private measuredLogBytes = 0
  /** True once a cache or queue has come near its limit. A store without them keeps its history as long as it can. */
  private limitsHistory = false
  /** The index since which the history is too short for a cut to matter; infinite while it is longer. */
  private shortSince = Number.POSITIVE_INFINITY
  private cutDeadline: number | null = null

  constructor(node: NodeState) {
    this.node = node
  }

  /** The most that the history may take. Large values that it keeps count as used, so it must give way first. */
  get historyBytes(): number {
    if (!this.limitsHistory) return Number.POSITIVE_INFINITY
    return Math.max(this.shareBytes, this.countLeftFor("cache entries")) / 2
  }

  /** `quorumRoom` is what a majority of the voters has. It counts, because a leader with less hands over when full. */
  update(quorumRoom: number): void {
    const { diskSpace: { checkpointed, state }, log, machine, space } = this.node
    this.holdsWrites = false
    if (state?.historySurplusBytes === undefined) return
    const room = Math.abs(quorumRoom - space.room) > reportSkewBytes ? quorumRoom : space.room
    const capacity = Math.max(0, state.usedBytes + room)
    this.room = room + Math.max(state.historySurplusBytes, -capacity / 2)
    this.shareBytes = Math.min(capacity / sharesOfCapacity, largestShareBytes)
    this.measuredLogBytes = log.totalBytes - log.bytesAfter(checkpointed)
    if (!this.limitsHistory) return
    const isShort = machine.historyBytesAfter(machine.counters.compactRevision) <= Math.max(this.shareBytes, 2 * MiB)
    this.shortSince = isShort ? Math.min(this.shortSince, machine.applied) : Number.POSITIVE_INFINITY
    if (checkpointed >= this.shortSince || this.countLeftFor("cache entries") > this.shareBytes) this.cutDeadline = null
  }

  /** True if the write may go on. Otherwise it has been refused or parked. */
  admit(write: PendingWrite): boolean {
    const { log, machine, space, writes } = this.node
    const { length } = write.record
    const unmeasured = (growthFactor + machine.tables.indexes.mostPerKey) * (log.totalBytes - this.measuredLogBytes)
    // Far from the limits, no record is decoded.
    if (unmeasured + length + this.shareBytes < this.countLeftFor("cache entries")) return true
    const data = findRefusableData(write.record)
    if (data === null) return true
    this.limitsHistory = true
    const left = this.countLeftFor(data) - length
    // Bursts may exceed the limit by a part of a share, so that writes just below it do not wait one by one.
    if (left >= 0 && unmeasured <= left + this.shareBytes / 4) return true
    if (left >= 0 || this.awaitsCut()) {
      this.holdsWrites = true
      space.isCheckpointAwaited = true
      writes.park(write)
    } else {
      const message = `the disk or its quota is nearly full, so ${data} are refused to keep room for other writes: ` +
        "clear a cache, drain a queue, delete keys, or add space"
      writes.refuse(write, new StorageFull({ message }))
    }
    return false
  }

  private countLeftFor(data: RefusableData): number {
    return this.room - sharesLeftBy[data] * this.shareBytes
  }

  private awaitsCut(): boolean {
    const { diskSpace: { checkpointed }, now } = this.node
    return checkpointed < this.shortSince && now < (this.cutDeadline ??= now + longestCutMs)
  }
}
