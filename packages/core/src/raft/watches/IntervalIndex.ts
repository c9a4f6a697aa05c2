/**
 * Maps intervals of keys to values, and finds them by a key. Every write searches here, so a search must not slow
 * down with the number of other intervals.
 *
 * Single keys are in a map. Other intervals are grouped by their stem, the common prefix of all their keys. Each stem
 * has a search tree, which only keys with that prefix reach.
 */
import { findStem, type KeyInterval, onlyKey } from "../../domain/KeyInterval.ts"
import { contains, findExact, insert, type Node, remove, search } from "./IntervalTree.ts"
import { PrefixMap } from "./PrefixMap.ts"

const isOneKey = ({ from, to }: KeyInterval): boolean => to === onlyKey(from).to

export class IntervalIndex<A> {
  private readonly keys = new Map<string, A>()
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
      return
    }
    const stem = findStem(interval)
    this.priority = (Math.imul(this.priority, 1_664_525) + 1_013_904_223) >>> 0
    this.trees.set(stem, insert(this.trees.get(stem) ?? null, interval, value, this.priority))
  }

  remove(interval: KeyInterval): void {
    if (isOneKey(interval)) {
      this.keys.delete(interval.from)
      return
    }
    const stem = findStem(interval)
    const root = remove(this.trees.get(stem) ?? null, interval)
    if (root === null) this.trees.delete(stem)
    else this.trees.set(stem, root)
  }

  /** True if an interval contains the key. */
  has(key: string): boolean {
    return this.keys.has(key) || this.trees.some(key, contains)
  }

  /** Calls `visit` with the value of each interval that contains the key. It must not change the index. */
  find(key: string, visit: (value: A) => void): void {
    const value = this.keys.get(key)
    if (value !== undefined) visit(value)
    this.trees.some(key, (root) => {
      search(root, key, visit)
      return false
    })
  }
}
