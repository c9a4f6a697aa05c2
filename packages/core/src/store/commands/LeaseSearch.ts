/**
 * Reads the metadata of a lease's keys over several turns, before they are all deleted in one. No command is applied in
 * between. The overlay has room for them, so the deletion finds them there.
 */
import type { Key } from "../../domain/Entry.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"

export class LeaseSearch implements Prepared {
  private readonly source: PreparedSource
  private readonly keys: ReadonlyArray<Key>
  private next = 0

  constructor(source: PreparedSource, keys: ReadonlyArray<Key>) {
    this.source = source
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

  /** Continues until the source's `work` has reached `most`, or all keys were read. */
  goOn(most: number): void {
    while (!this.isDone && this.source.work < most) this.source.metadata(this.keys[this.next++]!)
  }
}
