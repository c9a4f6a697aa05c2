/**
 * Tells cheaply that a text is not in a large set (a counting Bloom filter with one hash). A search of a `Map` with
 * thousands of keys misses the processor's cache several times, and this at most once.
 */

/** A power of two. */
const places = 131_072
/** A count that has reached this stays there. */
const full = 255

/** The hash of the empty text. */
export const emptyHash = 0x1505

/** The hash of a text that is one character longer. */
export const hashWith = (hash: number, code: number): number => Math.imul(hash ^ code, 0x0100_0193)

/** The hash of the characters from a place on. */
export const hashOf = (text: string, from = 0): number => {
  let hash = emptyHash
  for (let i = from; i < text.length; i++) hash = hashWith(hash, text.charCodeAt(i))
  return hash
}

/** The hash of a text in ASCII, from its bytes. */
export const hashOfBytes = (bytes: Uint8Array, from: number, to: number): number => {
  let hash = emptyHash
  for (let at = from; at < to; at++) hash = hashWith(hash, bytes[at]!)
  return hash
}

const placeOf = (hash: number): number => (hash ^ (hash >>> 15)) & (places - 1)

export class HashFilter {
  /** Null until there is a hash. */
  private counts: Uint8Array | null = null
  /** A bit for each count that is not 0. Searches read only these, which are few enough to stay in the cache. */
  private bits: Uint8Array | null = null

  add(hash: number): void {
    this.count(hash, 1)
  }

  /** The hash must have been added. */
  remove(hash: number): void {
    this.count(hash, -1)
  }

  /** True for each hash of the set, and for a few others. */
  mayHave(hash: number): boolean {
    const place = placeOf(hash)
    return this.bits !== null && (this.bits[place >> 3]! & (1 << (place & 7))) !== 0
  }

  private count(hash: number, change: number): void {
    const counts = this.counts ??= new Uint8Array(places)
    const bits = this.bits ??= new Uint8Array(places / 8)
    const place = placeOf(hash)
    if (counts[place] !== full) counts[place]! += change
    if (counts[place] === 0) bits[place >> 3]! &= ~(1 << (place & 7))
    else bits[place >> 3]! |= 1 << (place & 7)
  }
}
