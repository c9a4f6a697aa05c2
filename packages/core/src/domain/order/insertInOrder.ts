/**
 * Adds an item to a short sorted list, behind its equals. For the few voters of a cluster, this is several times
 * cheaper than `sort`.
 */
export const insertInOrder = <A>(list: Array<A>, item: A, goesBefore: (a: A, b: A) => boolean): void => {
  let at = list.length
  for (; at > 0 && goesBefore(item, list[at - 1]!); at--) list[at] = list[at - 1]!
  list[at] = item
}

export const isHigher = (a: number, b: number): boolean => a > b
