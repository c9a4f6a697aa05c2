/** Binary searches for the stores in memory. */
import { compareKeys, type Key } from "../domain/Entry.ts"
import type { Scan } from "./StateStore.ts"

/**
 * The number of leading elements that satisfy `before`. It must hold for the beginning of `sorted` and for nothing
 * after it.
 */
export const partition = <A>(
  sorted: Pick<ReadonlyArray<A>, "length" | "at">,
  before: (element: A) => boolean
): number => {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (before(sorted.at(middle)!)) low = middle + 1
    else high = middle
  }
  return low
}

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
