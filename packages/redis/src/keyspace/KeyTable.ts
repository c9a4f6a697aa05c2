import { ChunkedList } from "./ChunkedList.ts"
import { Dictionary } from "./Dictionary.ts"
import { noDeadline } from "./Effect.ts"
import { Usage } from "./Memory.ts"
import type { Entry } from "./Values.ts"

const expiresBefore = (a: Entry, b: Entry): boolean =>
  a.deadline < b.deadline || (a.deadline === b.deadline && a.key < b.key)

/** The keys of one database, including expired ones that have not been deleted yet. */
export class KeyTable {
  readonly entries: Dictionary<Entry> = new Dictionary()
  /** The entries that have a deadline, the earliest first. */
  readonly expiring: ChunkedList<Entry> = new ChunkedList()
  readonly usage: Usage = new Usage()

  /** With a position, it takes a deletion back. */
  add(entry: Entry, position: number = this.entries.size): void {
    this.entries.restore(position, entry.key, entry)
    this.usage.count(entry, 1)
    if (entry.deadline !== noDeadline) this.expiring.insertSorted(entry, expiresBefore)
  }

  /** Returns the position that it had. */
  delete(entry: Entry): number {
    this.usage.count(entry, -1)
    if (entry.deadline !== noDeadline) this.expiring.removeSorted(entry, expiresBefore)
    return this.entries.delete(entry.key)
  }

  setDeadline(entry: Entry, deadline: number): void {
    if (entry.deadline !== noDeadline) this.expiring.removeSorted(entry, expiresBefore)
    entry.deadline = deadline
    if (deadline !== noDeadline) this.expiring.insertSorted(entry, expiresBefore)
  }
}
