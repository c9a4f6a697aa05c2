/**
 * Tells the leader's gate (`WriteGate.ts`) when memory is short: the next checkpoint has reached its bound
 * (`store/keys/CheckpointMemory.ts`), or batches wait for rows that are not cached (`ColdBatches.ts`). Applying pauses
 * only at twice that bound, which leaves room for expiry, and for small writes that overtake an import.
 *
 * Invariant: below the bound, a write of any size is taken. So the first one in line fits once a checkpoint has begun.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { guessChanges } from "../../store/Commands.ts"
import { deletionBytes, estimateRecordMemory, indexEntryBytes } from "../../store/keys/CheckpointMemory.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { ColdBatches } from "./ColdBatches.ts"
import { Overtaking } from "./Overtaking.ts"
import type { PendingWrite } from "./PendingWrite.ts"

/** The share of the bound that small writes may add to a full checkpoint, and the same for expiry. */
const reserveShare = 1 / 4

export class MemoryPacing {
  readonly cold: ColdBatches
  private readonly node: Pick<NodeState, "log" | "machine" | "parts" | "space" | "writes">
  private readonly firstIndex: LogIndex
  private readonly overtaking = new Overtaking()
  /** The estimated memory of this leader's entries that are not applied yet. */
  private loggedBytes = 0
  /** The keys that they change. Each may remove and add an entry in every index that covers it. */
  private loggedChanges = 0
  /** The last index of the checkpoint before the one whose reserve is being used. */
  private reserveIndex = -1

  /** Make it before the leader's first entry. */
  constructor(node: MemoryPacing["node"]) {
    this.node = node
    this.cold = new ColdBatches(node)
    this.firstIndex = (node.log.last + 1) as LogIndex
  }

  logged(entry: LogEntry): void {
    this.loggedBytes += estimateRecordMemory(entry.record)
    this.loggedChanges += guessChanges(entry.record)
    this.cold.logged(entry)
  }

  applied(entry: LogEntry): void {
    if (entry.index < this.firstIndex) return
    this.loggedBytes -= estimateRecordMemory(entry.record)
    this.loggedChanges -= guessChanges(entry.record)
    this.cold.applied(entry)
  }

  get holdsWrites(): boolean {
    if (this.cold.holdsWrites) return true
    const { machine, space } = this.node
    const entryBytes = 2 * machine.tables.indexes.mostPerKey * this.loggedChanges * indexEntryBytes
    const share = (machine.checkpointMemory + this.loggedBytes + entryBytes) / machine.checkpointMemoryBound
    // On a full disk, no checkpoint would end the wait, and the write gets its own refusal.
    if (share < 1 / 2 || !space.fitsCheckpoint) return false
    // While keys are overdue, writers get only half, so that they cannot outrun the expiry.
    return share >= 1 || machine.ends.nextEnd <= machine.leases.clock.ms
  }

  /** True if no more keys should expire until the next checkpoint has begun. */
  get holdsExpiry(): boolean {
    const { machine } = this.node
    return machine.checkpointMemory >= (1 + reserveShare) * machine.checkpointMemoryBound
  }

  /** The most keys that may expire in one command, so that it fits in the reserve. */
  get maxExpiringKeys(): number {
    return Math.ceil(this.reserveBytes / deletionBytes)
  }

  /** The part of the reserve for records. The rest is for their entries in indexes. */
  private get reserveBytes(): number {
    const { machine } = this.node
    return reserveShare * machine.checkpointMemoryBound / (1 + machine.tables.indexes.mostPerKey)
  }

  /** True if a new write may enter the log although `holdsWrites` is true. */
  letsOvertake(write: PendingWrite): boolean {
    const { machine, writes } = this.node
    const frozenIndex = machine.applied - machine.unfrozen.entries
    if (frozenIndex !== this.reserveIndex) this.overtaking.reserveBytes = this.reserveBytes
    this.reserveIndex = frozenIndex
    return this.overtaking.admit(write, writes.waiting, machine.ends)
  }

  /** True if this write has had to wait for memory. */
  hasHeld(write: PendingWrite): boolean {
    return this.overtaking.hasHeld(write)
  }
}
