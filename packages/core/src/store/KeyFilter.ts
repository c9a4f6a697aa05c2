/**
 * Tells cheaply that a key is not in a large set (a counting Bloom filter with one hash). A search of a `Map` with
 * thousands of keys misses the processor's cache several times, and this at most once.
 */

/** A power of two. */
const places = 32_768
/** Only so many characters at the end of a key are hashed. That is where most keys differ. */
const hashed = 32
/** A count that has reached this stays there. */
const full = 255

const placeOf = (key: string): number => {
  let hash = key.length
  for (let i = Math.max(0, key.length - hashed); i < key.length; i++) {
    hash = Math.imul(hash ^ key.charCodeAt(i), 0x0100_0193)
  }
  return (hash ^ (hash >>> 15)) & (places - 1)
}

export class KeyFilter {
  /** Null until there is a key. */
  private counts: Uint8Array | null = null

  add(key: string): void {
    this.count(key, 1)
  }

  /** The key must have been added. */
  remove(key: string): void {
    this.count(key, -1)
  }

  /** True for each key of the set, and for a few others. */
  mayHave(key: string): boolean {
    return this.counts !== null && this.counts[placeOf(key)] !== 0
  }

  private count(key: string, change: number): void {
    const counts = this.counts ??= new Uint8Array(places)
    const place = placeOf(key)
    if (counts[place] !== full) counts[place]! += change
  }
}
