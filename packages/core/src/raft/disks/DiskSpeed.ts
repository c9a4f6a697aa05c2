/** What a node has measured of its own disk. The checkpointer and `node/DiskWatch.ts` measure, and the roles read. */
import type { NodeState } from "../roles/NodeState.ts"
import { nextLimit, targetWaitMs } from "../rules/CheckpointLimit.ts"

/** A changed key counts as one disk write, and so do this many bytes, and this many entries. */
const bytesPerWrite = 32 * 1024
const entriesPerWrite = 16
/** One write on the slowest disk that the manual allows, in milliseconds. */
const slowestWriteMs = 10
/** A disk is slow if it needs more than this for each write of a checkpoint, in milliseconds. */
const slowWriteMs = 0.5
/** If log commits usually take longer, a limit of operations may be the cause. In milliseconds. */
const slowSyncMs = 2
/** From this size on, a checkpoint follows large log commits, whose duration says little about small ones. */
const bulkSize = 1000
/** A disk counts as slow for this long after its last slow checkpoint, unless a fast one follows. */
const rememberedMs = 30_000

export interface RunningCheckpoint {
  readonly size: number
  readonly entries: number
  readonly beganAt: number
  /** As in `CheckpointTiming`, so far. */
  ms: number
  waitMs: number
}

export class DiskSpeed {
  /** The size at which a checkpoint is due (`rules/CheckpointLimit.ts`). */
  limit = Number.POSITIVE_INFINITY
  running: RunningCheckpoint | null = null
  /** The beginning of the last log commit that was found stalled. */
  stalledCommit: number | null = null
  private readonly node: NodeState
  /** The usual duration of a log commit while no checkpoint runs. */
  private syncMs = 0
  /** A duration at which a checkpoint was quick all the same, as on a distant disk or under a busy event loop. */
  private harmlessSyncMs = 0
  private sizePerEntry = 1
  /** The total duration of the latest run of slow checkpoints, and when the last one ended. */
  private slowMs = 0
  private endedAt = Number.NEGATIVE_INFINITY

  constructor(node: NodeState) {
    this.node = node
  }

  get isLimited(): boolean {
    return this.limit !== Number.POSITIVE_INFINITY
  }

  /** The size of the next checkpoint, if it began now. */
  get size(): number {
    const { bytes, entries, keys } = this.node.machine.unfrozen
    return keys + bytes / bytesPerWrite + entries / entriesPerWrite
  }

  get isCheckpointDue(): boolean {
    return this.isLimited && this.size >= this.limit
  }

  /** True if the entries in the log will fill the next checkpoint, and that checkpoint has space on the disk. */
  get isCheckpointFull(): boolean {
    if (!this.isLimited) return false
    const { log, machine, space } = this.node
    return this.size + (log.last - machine.applied) * this.sizePerEntry >= this.limit && space.fitsCheckpoint
  }

  /** False if the log's syncs suggest a slow disk, on which more changes would make the next checkpoint too long. */
  get mayPostponeCheckpoint(): boolean {
    // Only the next checkpoint can show that it was a single stall. Until then, the leader may slow writes down.
    if (this.isSlow) return false
    return this.syncMs < Math.max(slowSyncMs, 2 * this.harmlessSyncMs) || this.size * this.syncMs < targetWaitMs
  }

  /** True if the latest checkpoints were slow, and took a second together. */
  get isSlow(): boolean {
    const { node, running } = this
    const earlierMs = running !== null || node.now - this.endedAt < rememberedMs ? this.slowMs : 0
    return earlierMs + (running !== null && this.isSlowOne(running) ? running.ms : 0) >= 2 * targetWaitMs
  }

  /** True if a write takes far longer than it would on any disk that works. */
  get isStalled(): boolean {
    const { node, running, stalledCommit } = this
    return (stalledCommit !== null && stalledCommit === node.parts.commitBusySince()) ||
      (running !== null && !this.isCheckpointOnTime)
  }

  /** True while the running checkpoint has taken no longer than it would on the slowest disk that works. */
  get isCheckpointOnTime(): boolean {
    const { running } = this
    return running !== null && running.ms <= 6 * targetWaitMs + running.size * slowestWriteMs
  }

  /** True while a large checkpoint is on time. It takes seconds on a good disk, and syncs most pages at its end. */
  get isWritingBulk(): boolean {
    return this.isCheckpointOnTime && this.running!.size >= bulkSize
  }

  /** For how much longer the running checkpoint may hold up the log of a slow disk. It is at most 3 s in all. */
  get checkpointLeftMs(): number {
    const { node, running } = this
    if (running === null) return 0
    return Math.max(0, running.beganAt + Math.min(6 * targetWaitMs, 2 * running.size * slowestWriteMs) - node.now)
  }

  /** A log commit has taken so long. */
  noteCommit(beganAt: number, ms: number): void {
    if (this.running !== null || beganAt < this.endedAt) return
    // One stall must not count as the usual time.
    this.syncMs += (Math.min(ms, 4 * this.syncMs + 100) - this.syncMs) / 16
    // Once that latency has passed, the next one may have another cause.
    if (this.syncMs < this.harmlessSyncMs / 2) this.harmlessSyncMs = 0
  }

  /** Call it before the changes are frozen. */
  planCheckpoint(): Pick<RunningCheckpoint, "entries" | "size"> {
    return { size: this.size, entries: this.node.machine.unfrozen.entries }
  }

  /** The running checkpoint has succeeded. */
  endCheckpoint(ended: RunningCheckpoint, longestMs: number): void {
    this.limit = nextLimit(this.limit, { ...ended, allowanceMs: 4 * this.syncMs + this.graceMs }, longestMs)
    this.sizePerEntry = Math.max(1, ended.size / ended.entries)
    this.slowMs = this.isSlowOne(ended) ? this.slowMs + ended.ms : 0
    const isQuick = ended.ms < targetWaitMs / 5 && ended.size * this.syncMs >= targetWaitMs
    if (isQuick && ended.size < bulkSize) this.harmlessSyncMs = this.syncMs
    else if (this.slowMs > 0) this.harmlessSyncMs = 0
    this.endedAt = this.node.parts.clock()
    this.running = null
  }

  private isSlowOne({ ms, size }: RunningCheckpoint): boolean {
    return ms > Math.max(targetWaitMs / 3, size * slowWriteMs) + this.graceMs
  }

  /** For a shortage of CPU time. It is small, because times that are counted in wake-ups leave most of that out. */
  private get graceMs(): number {
    return Math.min(this.node.parts.cpu.graceMs, targetWaitMs / 2)
  }
}
