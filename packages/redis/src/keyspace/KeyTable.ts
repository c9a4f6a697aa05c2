import type { Bytes } from "../protocol/Bytes.ts"
import { ChunkedList } from "./ChunkedList.ts"
import { Dictionary, type Undo } from "./Dictionary.ts"
import { noDeadline } from "./Effect.ts"
import type { Value } from "./Values.ts"

export interface Entry {
  readonly key: Bytes
  value: Value
  /** The last wall time at which the key exists, or `noDeadline`. */
  deadline: number
  /** The memory of key and value. */
  bytes: number
  /** When a command last used the key on this replica. */
  usedAt: number
  /** The number of the latest image that needs nothing more from this entry. */
  image: number
}

const expiresBefore = (a: Entry, b: Entry): boolean =>
  a.deadline < b.deadline || (a.deadline === b.deadline && a.key < b.key)

/** The keys of one database, including expired ones that have not been deleted yet. */
export class KeyTable {
  readonly entries: Dictionary<Entry> = new Dictionary()
  /** The entries that have a deadline, the earliest first. */
  readonly expiring: ChunkedList<Entry> = new ChunkedList()
  bytes = 0

  add(entry: Entry): Undo {
    this.entries.set(entry.key, entry)
    this.track(entry)
    return () => this.delete(entry)
  }

  delete(entry: Entry): Undo {
    const undo = this.entries.delete(entry.key)
    this.untrack(entry)
    return () => {
      undo()
      this.track(entry)
    }
  }

  setDeadline(entry: Entry, deadline: number): Undo {
    const before = entry.deadline
    this.untrack(entry)
    entry.deadline = deadline
    this.track(entry)
    return () => this.setDeadline(entry, before)
  }

  grow(entry: Entry, bytes: number): void {
    entry.bytes += bytes
    this.bytes += bytes
  }

  private track(entry: Entry): void {
    this.bytes += entry.bytes
    if (entry.deadline !== noDeadline) this.expiring.insertSorted(entry, expiresBefore)
  }

  private untrack(entry: Entry): void {
    this.bytes -= entry.bytes
    if (entry.deadline !== noDeadline) this.expiring.removeSorted(entry, expiresBefore)
  }
}
