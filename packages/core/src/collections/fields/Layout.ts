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

/** For each written array, the path at which the function was given each of its elements, if it is that object. */
export type Origins = ReadonlyMap<string, ReadonlyArray<Path | undefined>>

export const findOrigins = ({ given, written }: Layouts): Origins => {
  const paths = new Map<unknown, Path>()
  for (const [array, elements] of given.flatMap((layout) => [...layout])) {
    const path: Path = JSON.parse(array)
    for (const [index, one] of elements.entries()) if (isObject(one)) paths.set(one, [...path, index])
  }
  return new Map(Array.from(written, ([array, elements]) => [array, elements.map((one) => paths.get(one))]))
}
