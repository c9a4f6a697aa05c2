/**
 * Counts the keys of batches that a leader has logged and not yet applied, and tells when further batches should wait.
 *
 * Applying a key reads its old row. In a store that is larger than the page cache, each such read waits for the disk,
 * and a small write would wait for all batches before it in the log. Outside the log, it can pass them.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import { guessChanges } from "../../store/Commands.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { smallKeys } from "./Overtaking.ts"

/** On a disk with 3,000 reads a second, so many keys take about a tenth of a second. */
const maxUnappliedKeys = 256

export class ColdBatches {
  private readonly node: Pick<NodeState, "machine" | "parts">
  private unappliedKeys = 0
  /** The machine's `diskWork` when the last batch was applied. */
  private lastDiskWork: number
  /** True if reads waited for the disk for a whole turn between the last two batches. */
  private isCold = false

  constructor(node: ColdBatches["node"]) {
    this.node = node
    this.lastDiskWork = node.machine.diskWork
  }

  get holdsWrites(): boolean {
    return this.isCold && this.unappliedKeys >= maxUnappliedKeys
  }

  logged({ record }: LogEntry): void {
    const keys = guessChanges(record)
    if (keys > smallKeys) this.unappliedKeys += keys
  }

  /** Call it only for entries that were given to `logged`. */
  applied({ record }: LogEntry): void {
    const keys = guessChanges(record)
    if (keys <= smallKeys) return
    const { machine: { diskWork }, parts } = this.node
    this.unappliedKeys -= keys
    this.isCold = diskWork - this.lastDiskWork >= parts.turnWork
    this.lastDiskWork = diskWork
  }
}
