/**
 * Memory for cached values. Small ones share slabs. With an allocation each, they would lie scattered among the
 * short-lived copies that callers get, and reads of 10,000 keys would cost a tenth more.
 */
import { type Entry, withOwnValue } from "../../domain/Entry.ts"
import { withTtl } from "../../domain/Lease.ts"

const slabBytes = 64 * 1024
const sharedMost = 1024

export class ValueSlabs {
  /** The size of all slabs. One value keeps its whole slab alive, so this never falls. */
  bytes = 0
  private slab = new Uint8Array(0)
  private end = 0

  /** The entry with a value that keeps no memory outside the slabs alive. */
  keep(entry: Entry): Entry {
    const { length } = entry.value
    if (length > sharedMost) return withOwnValue(entry)
    if (this.end + length > this.slab.length) {
      this.slab = new Uint8Array(slabBytes)
      this.bytes += slabBytes
      this.end = 0
    }
    const value = this.slab.subarray(this.end, this.end + length)
    value.set(entry.value)
    this.end += length
    const { createRevision, key, leaseId, modRevision, ttl, version } = entry
    return withTtl<Entry>({ key, value, createRevision, modRevision, version, leaseId }, ttl)
  }
}
