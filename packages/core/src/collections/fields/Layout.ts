/** Records which objects are in the arrays of a user's value, because a function may sort or splice them in place. */
import type { Path } from "./StoredJson.ts"

/** A shallow copy of each array that holds objects, by its path. */
export type Layout = ReadonlyMap<string, ReadonlyArray<unknown>>

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null

export const captureLayout = (value: unknown): Layout => {
  const layout = new Map<string, ReadonlyArray<unknown>>()
  const seen = new Set<object>()
  const visit = (part: object, path: Path): void => {
    if (seen.has(part) || ArrayBuffer.isView(part)) return
    seen.add(part)
    if (Array.isArray(part) && part.some(isObject)) layout.set(JSON.stringify(path), [...part])
    for (const step of Array.isArray(part) ? part.keys() : Object.keys(part)) {
      const below: unknown = Reflect.get(part, step)
      if (isObject(below)) visit(below, [...path, step])
    }
  }
  if (isObject(value)) visit(value, [])
  return layout
}

export interface Layouts {
  /** One for each time that the function has read the value. */
  readonly given: ReadonlyArray<Layout>
  readonly written: Layout
}

/** For each element of the written array at `to`, the index of that very object in the given array at `from`. */
export const findGivenIndexes = (
  { given, written }: Layouts,
  from: Path,
  to: Path
): ReadonlyArray<number | undefined> => {
  const indexes = new Map<unknown, number>()
  for (const layout of given) layout.get(JSON.stringify(from))?.forEach((one, index) => indexes.set(one, index))
  return written.get(JSON.stringify(to))?.map((one) => isObject(one) ? indexes.get(one) : undefined) ?? []
}
