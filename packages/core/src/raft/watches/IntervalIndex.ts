/**
 * Values under intervals of keys, found by a key in one of them. Every write searches here, so a search must not slow
 * down with the number of other intervals.
 *
 * Single keys are in a map. The other intervals are under their stem, the beginning that all their keys have in common.
 * Those with the same stem share a search tree, which only keys with that beginning reach.
 */
import { findStem, type KeyInterval, onlyKey } from "../../domain/KeyInterval.ts"
import { HashFilter, hashOf, hashOfBytes } from "./HashFilter.ts"
import { added, contains, type Node, search, valueOf, without } from "./IntervalTree.ts"
import { PrefixMap } from "./PrefixMap.ts"

/** Only the end of a single key is hashed. That is where most keys differ. */
const endLength = 32
const hashOfEnd = (key: string): number => hashOf(key, Math.max(0, key.length - endLength))

const isOneKey = ({ from, to }: KeyInterval): boolean => to === onlyKey(from).to

export class IntervalIndex<A> {
  private readonly keys = new Map<string, A>()
  private readonly filter = new HashFilter()
  private readonly trees = new PrefixMap<Node<A>>()
  /** The last priority. They need not be secret, only without relation to the order of the intervals. */
  private drawn = 1

  /** The value of exactly this interval. */
  get(interval: KeyInterval): A | undefined {
    return isOneKey(interval)
      ? this.keys.get(interval.from)
      : valueOf(this.trees.get(findStem(interval)) ?? null, interval)
  }

  /** Adds a value under an interval that has none. */
  add(interval: KeyInterval, value: A): void {
    if (isOneKey(interval)) {
      this.keys.set(interval.from, value)
      this.filter.add(hashOfEnd(interval.from))
      return
    }
    const stem = findStem(interval)
    this.drawn = (Math.imul(this.drawn, 1_664_525) + 1_013_904_223) >>> 0
    this.trees.set(stem, added(this.trees.get(stem) ?? null, interval, value, this.drawn))
  }

  remove(interval: KeyInterval): void {
    if (isOneKey(interval)) {
      if (this.keys.delete(interval.from)) this.filter.remove(hashOfEnd(interval.from))
      return
    }
    const stem = findStem(interval)
    const root = without(this.trees.get(stem) ?? null, interval)
    if (root === null) this.trees.delete(stem)
    else this.trees.set(stem, root)
  }

  /** True if an interval contains the key. */
  has(key: string): boolean {
    return this.single(key) !== undefined || this.trees.some(key, contains)
  }

  /** False if surely no interval contains the key with these bytes. This saves decoding most keys. */
  mayHave(bytes: Uint8Array, from: number, to: number): boolean {
    // The hashes are of characters, which only in ASCII are the bytes.
    for (let at = from; at < to; at++) if (bytes[at]! > 0x7f) return true
    return this.trees.mayHave(bytes, from, to) ||
      (this.keys.size > 0 && this.filter.mayHave(hashOfBytes(bytes, Math.max(from, to - endLength), to)))
  }

  /** Calls `visit` with the value of each interval that contains the key. It must not change the index. */
  find(key: string, visit: (value: A) => void): void {
    const alone = this.single(key)
    if (alone !== undefined) visit(alone)
    this.trees.some(key, (root) => {
      search(root, key, visit)
      return false
    })
  }

  private single(key: string): A | undefined {
    return this.keys.size > 0 && this.filter.mayHave(hashOfEnd(key)) ? this.keys.get(key) : undefined
  }
}
