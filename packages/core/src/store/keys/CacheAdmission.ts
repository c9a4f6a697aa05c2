/**
 * Decides which reads of the store are cached: one in a few. So keys in use are cached soon, and a walk over all keys
 * costs little.
 *
 * If more keys are in use than fit, most entries leave the cache before they are read again, and caching costs more
 * than it saves. Then it happens more rarely, until it helps again.
 */

const leastReads = 4
const mostReads = 256
/** The factor by which the rate changes. */
const step = 4
/** Fewer reads than this prove nothing. */
const enough = 1024

export class CacheAdmission {
  /** One in so many reads of the store is cached. */
  private every = leastReads
  private reads = 0
  /** Since the last change of pace, or since the cache was emptied: the entries cached, … */
  private taken = 0
  /** … and how many reads that has answered. */
  private hits = 0

  /** The store was read. Returns true if the entry should be cached. */
  admit(): boolean {
    this.reads++
    return this.reads % this.every === 0
  }

  /** An entry was cached. */
  noteCached(): void {
    this.taken++
    if (this.taken >= enough && this.hits > step * this.taken) this.pace(Math.max(leastReads, this.every / step))
  }

  /** A read was answered from the cache. */
  noteHit(): void {
    this.hits++
  }

  /** The cache is full and is emptied. */
  noteFull(): void {
    if (this.taken < enough) return
    this.pace(this.hits < this.taken ? Math.min(mostReads, this.every * step) : this.every)
  }

  private pace(every: number): void {
    this.every = every
    this.taken = 0
    this.hits = 0
  }
}
