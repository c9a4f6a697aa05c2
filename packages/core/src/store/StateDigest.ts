/**
 * A digest of everything that applying the log has done to the store. Replicas that have applied the same entries have
 * the same digest, unless an entry had a different effect on one of them.
 *
 * It is a chain: each applied entry adds the checksum of its record, the store's counters after it, and the revisions
 * and versions that it changed. So it costs some twenty multiplications per write, whatever the size of the store, and
 * a difference never disappears. It does not protect against forgery.
 *
 * The chain begins with the first config entry, which founds the cluster. Checkpoints and snapshots contain the digest.
 */
import type { HistoryEvent } from "../ports/StateStore.ts"
import type { StoreCounters } from "./commands/KeyValue.ts"

const twoTo32 = 2 ** 32
/** The digest is a safe integer: 32 lower and 21 upper bits. */
const highMask = 0x1f_ffff

/** The number of recent entries whose digests are kept; a power of two. */
export const digestsKept = 8192

export class StateDigest {
  private low = 0
  private high = 0
  private begun = false
  /** The recent digests, each at its index modulo the length. */
  private readonly recent = new Float64Array(digestsKept)
  /** The first and the last index with a digest among them. */
  private from = 1
  private last = 0

  /** Continues from the digest of a checkpoint or snapshot at `index`; undefined if the chain had not begun. */
  resume(digest: number | undefined, index: number): void {
    this.begun = digest !== undefined
    this.low = (digest ?? 0) >>> 0
    this.high = Math.floor((digest ?? 0) / twoTo32)
    this.from = index
    this.last = index
    if (digest !== undefined) this.recent[index % digestsKept] = digest
    else this.from = index + 1
  }

  /** The digest after the last applied entry; undefined before the chain begins. */
  get current(): number | undefined {
    return this.begun ? this.high * twoTo32 + this.low : undefined
  }

  /** The digest after the entry at `index`, if it is still kept. */
  at(index: number): number | undefined {
    return index >= this.from && index <= this.last && index > this.last - digestsKept
      ? this.recent[index % digestsKept]
      : undefined
  }

  /** Begins the chain before the next entry, unless it has begun. */
  begin(index: number): void {
    if (this.begun) return
    this.begun = true
    this.from = index
  }

  /** Adds a change of the present entry. Its value is covered by the checksum of the record. */
  changed({ entry, expired, previous }: HistoryEvent): void {
    if (!this.begun) return
    this.mix(entry === null ? (expired === true ? 1 : 0) : entry.createRevision ^ (entry.version << 8))
    if (previous !== null) this.mix(previous.modRevision)
  }

  /** Adds what the entry has changed in the tables beside the keys, if anything. */
  changedTables(sum: number): void {
    if (this.begun) this.mix(sum)
  }

  /**
   * Adds the applied entry: the checksum of its record, the counters after it, and the number of its outcome if it
   * belongs to a session, else 0.
   */
  applied(index: number, checksum: number, counters: StoreCounters, answered: number): void {
    if (!this.begun) return
    this.mix(checksum)
    this.mix(counters.revision)
    this.mix(counters.keys)
    this.mix(counters.historyBytes)
    this.mix(counters.compactRevision ^ answered)
    this.last = index
    this.recent[index % digestsKept] = this.high * twoTo32 + this.low
  }

  /** Multiplies, rotates, and mixes each half into the other. Only the lower 32 bits of a number count. */
  private mix(word: number): void {
    const low = Math.imul(this.low ^ word, 0x9e37_79b1)
    const mixed = (low << 13) | (low >>> 19)
    const high = Math.imul(this.high ^ mixed, 0x85eb_ca77)
    this.high = (high >>> 11) & highMask
    this.low = (mixed ^ high) >>> 0
  }
}
