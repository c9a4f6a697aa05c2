/** The changes of the expiring keys between two checkpoints. A key that comes and goes leaves nothing here. */
import type { Key } from "../../domain/Entry.ts"
import type { SessionRow } from "../../domain/SessionRow.ts"
import type { ExpiringKey } from "../../ports/ExpiryIndex.ts"
import { encodeExpiryRow, encodeRemoval } from "./ExpiryRows.ts"
import { type HeldKey, weighKey } from "./HeldKeys.ts"

/** The memory that a change takes beside its key, here and while a checkpoint writes its row and its index. */
const changeOverhead = 1280

export class ExpiryChanges {
  /** The rows are made one by one, so that a checkpoint begins quickly. */
  readonly added = new Map<HeldKey, SessionRow>()
  /** The keys whose earlier row is void. */
  readonly removed = new Map<Key, SessionRow>()
  /** The weight of the added keys in `HeldKeys`. */
  addedWeight = 0
  /** The memory of each kind of change. It is asked for with each applied entry. */
  addedBytes = 0
  removedBytes = 0
  private removedWeight = 0

  add(held: HeldKey): void {
    this.added.set(held, encodeExpiryRow(held))
    this.addWeight(weighKey(held.key))
  }

  /** Returns false if the key was not added here. */
  takeBack(held: HeldKey): boolean {
    if (!this.added.delete(held)) return false
    this.addWeight(-weighKey(held.key))
    return true
  }

  remove(expiring: ExpiringKey): void {
    this.removed.set(expiring.key, encodeRemoval(expiring))
    this.removedWeight += weighKey(expiring.key)
    this.removedBytes = this.removedWeight + changeOverhead * this.removed.size
  }

  private addWeight(weight: number): void {
    this.addedWeight += weight
    this.addedBytes = this.addedWeight + changeOverhead * this.added.size
  }
}
