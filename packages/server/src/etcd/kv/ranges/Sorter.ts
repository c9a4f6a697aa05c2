/** Finds the first entries of a range in another order than that of their keys, in bounded memory. */
import type { Entry } from "@distkv/core"
import { beyondLimit, type Status } from "../../calls/Status.ts"
import type { Order } from "./Query.ts"

/** The most that the sorted entries of one response may take in memory. */
export const maxSortedBytes: number = 64 * 1024 * 1024
/** Entries that are beyond the limit are dropped whenever this much has been added. */
const trimBytes = maxSortedBytes / 8
/** The memory of an entry without its key and value. */
const entryBytes = 256

export const tooMuchToSort: Status = beyondLimit(
  "a response that is not sorted by key may hold 64 MiB, with 256 bytes added for each entry; " +
    "set a limit or keys_only, or sort in the client"
)

const weigh = ({ key, value }: Entry): number => entryBytes + key.length + value.length

export class Sorter {
  /** The memory of `entries`. */
  bytes = 0
  readonly #order: Order
  readonly #limit: number
  #entries: Array<Entry> = []
  #trimmedBytes = 0
  /** The last entry within the limit, once there are that many. */
  #last: Entry | undefined

  constructor(order: Order, limit: number) {
    this.#order = order
    this.#limit = limit
  }

  /** At least this much is part of the answer, unless smaller entries replace it. */
  get neededBytes(): number {
    return this.#entries.length <= this.#limit ? this.bytes : this.#trimmedBytes
  }

  add(entry: Entry): void {
    if (this.#last !== undefined && this.#order(entry, this.#last) >= 0) return
    // A value may be a view of a much larger buffer.
    const { value } = entry
    this.#entries.push(value.length === value.buffer.byteLength ? entry : { ...entry, value: new Uint8Array(value) })
    this.bytes += weigh(entry)
    if (this.#entries.length > this.#limit && this.bytes > this.#trimmedBytes + trimBytes) this.trim()
  }

  /** Sorts the entries, drops those beyond the limit, and returns the rest. */
  trim(): ReadonlyArray<Entry> {
    this.#entries = this.#entries.toSorted(this.#order).slice(0, this.#limit)
    this.#trimmedBytes = this.bytes = this.#entries.reduce((sum, entry) => sum + weigh(entry), 0)
    this.#last = this.#entries[this.#limit - 1]
    return this.#entries
  }
}
