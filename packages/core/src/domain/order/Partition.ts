/** Binary search. */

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
