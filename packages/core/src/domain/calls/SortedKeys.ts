/** Finds the keys of a txn that lie in a range, without comparing each key with each range. */
import { compareKeys } from "../Entry.ts"
import type { KeyInterval } from "../KeyInterval.ts"
import { partition } from "../order/Partition.ts"

export class SortedKeys<K extends string> {
  private readonly sorted: Array<K> = []
  /** Most txns have no range, so a key is sorted in only when one is asked for. */
  private readonly added: Array<K>

  constructor(keys: Array<K> = []) {
    this.added = keys
  }

  add(key: K): void {
    this.added.push(key)
  }

  within({ from, to }: KeyInterval): Array<K> {
    for (const key of this.added.splice(0)) this.sorted.splice(this.rank(key), 0, key)
    return this.sorted.slice(this.rank(from), to === null ? undefined : this.rank(to))
  }

  private rank(key: string): number {
    return partition(this.sorted, (other) => compareKeys(other, key) < 0)
  }
}
