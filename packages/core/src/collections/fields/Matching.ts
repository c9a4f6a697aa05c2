/**
 * Matches the elements of a stored array with those of the array that replaces it.
 *
 * Invariant (I250): an element is matched with one at most, which reads the same. That alone proves little, since a
 * change can make one element read as another did. So it must also be the object that the function was given, or stand
 * at the same index in an array that shows no sign of a move.
 */
import { isPlainObject } from "../Json.ts"
import { toCanonical } from "./StoredJson.ts"

/** The write has `removed` the object or element. It is `unmatched` if it may live on as a changed or moved one. */
export type Absence = "removed" | "unmatched"

/** The origin of an element that the function has taken from another array. */
export const fromOtherArray = -1

interface Arrays {
  readonly stored: ReadonlyArray<unknown>
  /** Elements that read the same have the same text in `before` and `after`. */
  readonly before: ReadonlyArray<string>
  readonly after: ReadonlyArray<string>
  /** The stored index of each new element that is an object which the function was given. */
  readonly origins: ReadonlyArray<number | undefined>
}

const isLeaf = (value: unknown): boolean => !Array.isArray(value) && !isPlainObject(value)

/** The new index of each stored element. */
export const matchElements = ({ after, before, origins, stored }: Arrays): Array<number | Absence> => {
  const places = new Map<number, number | Absence>()
  origins.forEach((from, to) => {
    if (from === undefined || from === fromOtherArray || places.has(from)) return
    places.set(from, before[from] === after[to] ? to : "unmatched")
  })
  const mayHaveMoved = after.length < before.length || origins.some((from, to) => from !== undefined && from !== to)
  const older = Map.groupBy([...before.keys()].filter((i) => !places.has(i)), (i) => before[i]!)
  const newer = Map.groupBy([...after.keys()].filter((i) => origins[i] === undefined), (i) => after[i]!)
  // Equality is enough for plain values, which have no identity, and if the array holds only one value throughout.
  const areInterchangeable = (from: ReadonlyArray<number>): boolean =>
    (isLeaf(stored[from[0]!]) || (from.length === stored.length && newer.size === 1)) &&
    new Set(from.map((i) => toCanonical(stored[i], "exact"))).size === 1
  let rest: Absence = "removed"
  for (const [text, to] of newer) {
    const from = older.get(text) ?? []
    const isInPlace = !mayHaveMoved && from.join() === to.join()
    if (isInPlace || (to.length <= from.length && areInterchangeable(from))) {
      to.forEach((index, nth) => places.set(from[nth]!, index))
    } else rest = "unmatched"
  }
  return before.map((_, index) => places.get(index) ?? rest)
}
