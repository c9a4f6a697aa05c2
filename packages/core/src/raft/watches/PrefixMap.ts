/** Values under prefixes, found by a key that begins with them. A search reads the key once, however many there are. */
import { emptyHash, HashFilter, hashOf, hashWith } from "./HashFilter.ts"

export class PrefixMap<A> {
  private readonly values = new Map<string, A>()
  private readonly filter = new HashFilter()
  /** The number of prefixes of each length, up to the longest. */
  private readonly lengths: Array<number> = []

  get(prefix: string): A | undefined {
    return this.values.get(prefix)
  }

  set(prefix: string, value: A): void {
    if (!this.values.has(prefix)) {
      this.filter.add(hashOf(prefix))
      while (this.lengths.length <= prefix.length) this.lengths.push(0)
      this.lengths[prefix.length]!++
    }
    this.values.set(prefix, value)
  }

  delete(prefix: string): void {
    if (!this.values.delete(prefix)) return
    this.filter.remove(hashOf(prefix))
    this.lengths[prefix.length]!--
    while (this.lengths.at(-1) === 0) this.lengths.pop()
  }

  /** Calls `test` with the values under the prefixes of a key, until it returns true. */
  some(key: string, test: (value: A, key: string) => boolean): boolean {
    const { filter, lengths, values } = this
    const longest = Math.min(key.length, lengths.length - 1)
    let hash = emptyHash
    for (let length = 0; length <= longest; length++) {
      if (length > 0) hash = hashWith(hash, key.charCodeAt(length - 1))
      if (lengths[length] === 0 || !filter.mayHave(hash)) continue
      const value = values.get(key.slice(0, length))
      if (value !== undefined && test(value, key)) return true
    }
    return false
  }

  /** False if there is surely no value under a prefix of the key, which is given as bytes in ASCII. */
  mayHave(bytes: Uint8Array, from: number, to: number): boolean {
    const { filter, lengths } = this
    const longest = Math.min(to - from, lengths.length - 1)
    let hash = emptyHash
    for (let length = 0; length <= longest; length++) {
      if (length > 0) hash = hashWith(hash, bytes[from + length - 1]!)
      if (lengths[length] !== 0 && filter.mayHave(hash)) return true
    }
    return false
  }
}
