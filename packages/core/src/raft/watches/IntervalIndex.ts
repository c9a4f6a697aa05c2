/**
 * Maps intervals of keys to values, and finds them by a key. Every write searches here, so a search must not slow
 * down with the number of other intervals.
 *
 * Single keys are in a map. Other intervals are grouped by their stem, the common prefix of all their keys. Each stem
 * has a search tree, which only keys with that prefix reach.
 */
import { findStem, type KeyInterval, onlyKey } from "../../domain/KeyInterval.ts"
import { HashFilter, hashOf, hashOfBytes } from "./HashFilter.ts"
import { contains, findExact, insert, type Node, remove, search } from "./IntervalTree.ts"
import { PrefixMap } from "./PrefixMap.ts"

/** Only the end of a single key is hashed. That is where most keys differ. */
const endLength = 32
const hashOfEnd = (key: string): number => hashOf(key, Math.max(0, key.length - endLength))

const isOneKey = ({ from, to }: KeyInterval): boolean => to === onlyKey(from).to

export class IntervalIndex<A> {
  private readonly keys = new Map<string, A>()
  private readonly filter = new HashFilter()
  private readonly trees = new PrefixMap<Node<A>>()
  /** The last pseudo-random priority. It need not be secret, only independent of the order of the intervals. */
  private priority = 1

  /** The value of exactly this interval. */
  get(interval: KeyInterval): A | undefined {
    return isOneKey(interval)
      ? this.keys.get(interval.from)
      : findExact(this.trees.get(findStem(interval)) ?? null, interval)
  }

  /** Adds a value under an interval that has none. */
  add(interval: KeyInterval, value: A): void {
    if (isOneKey(interval)) {
      this.keys.set(interval.from, value)
      this.filter.add(hashOfEnd(interval.from))
      return
    }
    const stem = findStem(interval)
    this.priority = (Math.imul(this.priority, 1_664_525) + 1_013_904_223) >>> 0
    this.trees.set(stem, insert(this.trees.get(stem) ?? null, interval, value, this.priority))
  }

  remove(interval: KeyInterval): void {
    if (isOneKey(interval)) {
      if (this.keys.delete(interval.from)) this.filter.remove(hashOfEnd(interval.from))
      return
    }
    const stem = findStem(interval)
    const root = remove(this.trees.get(stem) ?? null, interval)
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
    const value = this.single(key)
    if (value !== undefined) visit(value)
    this.trees.some(key, (root) => {
      search(root, key, visit)
      return false
    })
  }

  private single(key: string): A | undefined {
    return this.keys.size > 0 && this.filter.mayHave(hashOfEnd(key)) ? this.keys.get(key) : undefined
  }
}
