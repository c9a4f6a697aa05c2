/**
 * Applies committed entries. Each turn applies only as many as take a few milliseconds, so that sockets and timers get
 * their share. Commands differ in cost by a factor of thousands, so their number is no measure.
 *
 * Invariant: entries are applied in order, and only committed ones.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { AppliedCounts } from "./AppliedCounts.ts"
import type { NodeState } from "./NodeState.ts"

/** A node with more than this many times `pendingWrites` unapplied entries cannot keep up. */
const unappliedMost = 4
const none: ReadonlyArray<LogEntry> = []

export class Applying {
  readonly counts = new AppliedCounts()
  private readonly node: NodeState
  /** Contiguous entries that had left the memory window, read back from disk; null while a read is in progress. */
  private readBack: ReadonlyArray<LogEntry> | null = none

  constructor(node: NodeState) {
    this.node = node
  }

  /** Takes the entries that were read back. The end of this turn applies them. */
  take(entries: ReadonlyArray<LogEntry>): void {
    this.readBack = entries
  }

  /** True if so many entries wait to be applied that this node would make a poor leader. */
  isBehind(times = unappliedMost): boolean {
    const { commit, machine, parts } = this.node
    return commit - machine.applied > times * parts.limits.pendingWrites
  }

  /**
   * Applies as much as one turn allows. If the state's disk is slower than the cluster's writes, applying pauses until
   * the next checkpoint, since the changes would fill the memory; the entries are read back from the log later. A
   * leader holds writes back before that. It also pauses if a larger checkpoint might not fit on the disk.
   */
  run(): void {
    const { log, machine, parts } = this.node
    if (this.readBack === null || machine.isReplacing) return
    machine.history.noteKept()
    const most = machine.work + parts.turnWork
    while (machine.applied < this.node.commit) {
      const lacksMemory = machine.checkpointMemory >= 2 * machine.checkpointMemoryBound
      if (machine.dirtyBytes > 2 * parts.maxDirtyBytes || lacksMemory || this.node.space.holdsChanges) {
        return log.evict(Math.min(this.node.commit, this.node.durable.index) as LogIndex, parts.limits.logWindowBytes)
      }
      if (machine.work >= most) return this.node.turn.goOn()
      const entry = this.next((machine.applied + 1) as LogIndex)
      if (entry === undefined) return
      if (!machine.prepare(entry, most)) return this.node.turn.goOn()
      this.apply(entry)
    }
  }

  /**
   * Returns the entry at `index`. If it has left the memory window, asks for it to be read back and returns undefined.
   */
  private next(index: LogIndex): LogEntry | undefined {
    const { commit, durable, log, parts } = this.node
    const recent = log.entryAt(index)
    if (recent !== undefined) {
      this.readBack = none
      return recent
    }
    // The disk may still have held entries that a leader has replaced since. They are read again.
    const entry = this.readBack?.[index - (this.readBack[0]?.index ?? 0)]
    if (entry !== undefined && entry.term === log.termAt(index)) return entry
    this.readBack = null
    parts.readForApply(index, Math.max(index, Math.min(commit, durable.index)) as LogIndex)
    return undefined
  }

  private apply(entry: LogEntry): void {
    const { machine, parts, view, writes } = this.node
    const outcome = machine.apply(entry)
    if (parts.observer !== null) parts.observer.applied(view, entry, outcome)
    writes.applied(entry, outcome)
    this.node.leadership?.memory.applied(entry)
    this.counts.add(entry, outcome)
  }
}
