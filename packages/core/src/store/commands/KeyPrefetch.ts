/**
 * Reads the metadata and the expiry of keys over several turns, before a command changes them all in one. No command is
 * applied in between. The caches have room for them, so the command need not wait for the disk.
 */
import type { Key } from "../../domain/Entry.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"

export class KeyPrefetch implements Prepared {
  private readonly source: PreparedSource
  private readonly reading: Iterator<void>
  private readonly listKeys: () => ReadonlyArray<Key>
  private keys: ReadonlyArray<Key> | null = null
  private next = 0

  /** `listKeys` is called after the last step of `reading`. */
  constructor(source: PreparedSource, reading: Iterator<void>, listKeys: () => ReadonlyArray<Key>) {
    this.source = source
    this.reading = reading
    this.listKeys = listKeys
  }

  /** True if all keys were read. */
  get isDone(): boolean {
    return this.next === this.keys?.length
  }

  /** The command sees the state as it is. */
  shown(view: KeyValueView): KeyValueView {
    return view
  }

  /** Continues until the source's `work` has reached `most`, or all keys were read. */
  goOn(most: number): void {
    while (!this.isDone && this.source.work < most) {
      if (this.keys !== null) this.source.ends.prefetch(this.source.metadata(this.keys[this.next++]!))
      else if (this.reading.next().done === true) this.keys = this.listKeys()
    }
  }
}
