/**
 * Finds where a part of a stored value is in the value that replaces it.
 *
 * Invariant (I250): an element of an array is matched only with one that reads the same, and with one at most. So a
 * kept field never moves to another element.
 */
import { isPlainObject } from "../Json.ts"
import { type Path, readAt, readField, toCanonical, toPattern } from "./StoredJson.ts"

/** The write has `removed` the object or element. It is `unmatched` if it may live on as a changed element. */
type Absence = "removed" | "unmatched"

/** The forms of the stored value. */
export interface Stored {
  readonly json: unknown
  /** Without its unknown fields. */
  readonly known: unknown
  readonly view: unknown
  /** The patterns of the arrays whose view must not be used. */
  readonly reordered: ReadonlySet<string>
}

/** The new index of each stored element. Elements that read the same have the same text in `before` and `after`. */
const matchElements = (
  stored: ReadonlyArray<unknown>,
  before: ReadonlyArray<string>,
  after: ReadonlyArray<string>
): ReadonlyArray<number | Absence> => {
  if (before.length === after.length && before.every((text, i) => text === after[i])) return [...before.keys()]
  const older = Map.groupBy(before.keys(), (i) => before[i]!)
  const newer = Map.groupBy(after.keys(), (i) => after[i]!)
  const hasNew = [...newer].some(([text, indexes]) => indexes.length > (older.get(text)?.length ?? 0))
  const places: Array<number | Absence> = before.map(() => hasNew ? "unmatched" : "removed")
  for (const [text, to] of newer) {
    const from = older.get(text) ?? []
    const isAmbiguous = from.length > 1 && new Set(from.map((i) => toCanonical(stored[i], "exact"))).size > 1
    from.forEach((index, nth) => {
      if (isAmbiguous) places[index] = "unmatched"
      else if (to.length <= from.length) places[index] = to[nth] ?? places[index]!
      // The write has added an equal element, which must not get a copy of the fields.
      else if (after[index] === text) places[index] = index
    })
  }
  return places
}

export class Places {
  private readonly stored: Stored
  private readonly after: unknown
  private readonly matches = new Map<unknown, ReadonlyArray<number | Absence>>()

  constructor(stored: Stored, after: unknown) {
    this.stored = stored
    this.after = after
  }

  /** The path in the new value. Its parent exists there. */
  find(path: Path): Path | Absence {
    const found: Array<string | number> = []
    let parent = this.after
    for (const step of path) {
      if (typeof step === "string") {
        if (!isPlainObject(parent)) return "removed"
        found.push(step)
      } else {
        const index = Array.isArray(parent) ? this.match(path.slice(0, found.length), parent)[step]! : "removed"
        if (typeof index === "string") return index
        found.push(index)
      }
      parent = readField(parent, found.at(-1)!)
    }
    return found
  }

  private match(path: Path, after: ReadonlyArray<unknown>): ReadonlyArray<number | Absence> {
    const elements = readAt(this.stored.json, path) as ReadonlyArray<unknown>
    let places = this.matches.get(elements)
    if (places !== undefined) return places
    const toTexts = (array: unknown): ReadonlyArray<string> => (array as Array<unknown>).map((one) => toCanonical(one))
    const known = toTexts(readAt(this.stored.known, path))
    const before = this.hasView(path) ? toTexts(readAt(this.stored.view, path)) : known
    // The function may hand an element back as it was read, or convert it back to the schema's input.
    const readings = new Map(known.map((text, i) => [text, before[i]!]))
    places = matchElements(elements, before, toTexts(after).map((text) => readings.get(text) ?? text))
    this.matches.set(elements, places)
    return places
  }

  /** True if this array, and each one above it, has its elements at the same indexes in the view. */
  private hasView(path: Path): boolean {
    const { json, reordered, view } = this.stored
    const [stored, seen] = [readAt(json, path), readAt(view, path)]
    const isInPlace = !Array.isArray(stored) ||
      (Array.isArray(seen) && seen.length === stored.length && !reordered.has(toPattern(path)))
    return isInPlace && (path.length === 0 || this.hasView(path.slice(0, -1)))
  }
}
