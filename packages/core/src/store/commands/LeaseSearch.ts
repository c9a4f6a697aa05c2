/**
 * Reads the metadata of a lease's keys over several turns, before they are all deleted in one. No command is applied in
 * between. The overlay has room for them, so the deletion finds them there.
 */
import type { Key } from "../../domain/Entry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { Overlay } from "../keys/Overlay.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared } from "./Prepared.ts"

export class LeaseSearch implements Prepared {
  /** The place in the log of the command that ends the lease. */
  readonly index: LogIndex
  private readonly overlay: Overlay
  private readonly keys: ReadonlyArray<Key>
  private next = 0

  constructor(overlay: Overlay, index: LogIndex, keys: ReadonlyArray<Key>) {
    this.overlay = overlay
    this.index = index
    this.keys = keys
  }

  /** True if all keys were read. */
  get isDone(): boolean {
    return this.next === this.keys.length
  }

  /** The command sees the state as it is. */
  shown(view: KeyValueView): KeyValueView {
    return view
  }

  /** Continues until the overlay's `work` has reached `most`, or all keys were read. */
  goOn(most: number): void {
    while (!this.isDone && this.overlay.work < most) this.overlay.metadata(this.keys[this.next++]!)
  }
}
