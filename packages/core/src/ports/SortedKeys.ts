/** Binary searches for the stores in memory. */
import { compareKeys, type Key } from "../domain/Entry.ts"
import { partition } from "../domain/order/Partition.ts"
import type { Scan } from "./StateStore.ts"

/** The elements in the range of a scan, in its order. `sorted` is in key order. */
export function* scanSorted<A>(
  sorted: ReadonlyArray<A>,
  getKey: (element: A) => Key,
  { from, prefix, reverse, to }: Scan
): Generator<A, void, undefined> {
  const isBeforeStart = (key: Key): boolean =>
    (from !== null && compareKeys(key, from) < 0) || (prefix !== null && compareKeys(key, prefix) < 0)
  const isBeforeEnd = (key: Key): boolean =>
    (to === null || compareKeys(key, to) < 0) &&
    (prefix === null || compareKeys(key, prefix) < 0 || key.startsWith(prefix))
  const begin = partition(sorted, (element) => isBeforeStart(getKey(element)))
  const end = partition(sorted, (element) => isBeforeEnd(getKey(element)))
  for (let i = 0; i < end - begin; i++) yield sorted[reverse ? end - 1 - i : begin + i]!
}
