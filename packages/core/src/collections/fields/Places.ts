/** Finds where a part of a stored value is in the value that replaces it. */
import { isPlainObject } from "../Json.ts"
import { findOrigins, type Layouts, type Origins } from "./Layout.ts"
import { type Absence, fromOtherArray, matchElements } from "./Matching.ts"
import { NewObjects } from "./NewObjects.ts"
import { type Path, readAt, readField, toCanonical, toPattern } from "./StoredJson.ts"

/** The forms of the stored value. */
export interface Stored {
  readonly json: unknown
  /** Without its unknown fields. */
  readonly known: unknown
  readonly view: unknown
  /** The patterns of the arrays whose view must not be used. */
  readonly reordered: ReadonlySet<string>
}

export class Places {
  private readonly stored: Stored
  private readonly after: unknown
  private readonly layouts: Layouts
  private readonly matches = new Map<unknown, ReadonlyArray<number | Absence>>()
  /** The stored paths of the elements that are in another array now, while an equal new object has their place. */
  private readonly replaced = new Set<string>()
  /** Many writes need none of these. */
  private readonly cache: {
    newObjects?: NewObjects
    origins?: Origins
    returned?: ReadonlyMap<string, ReadonlyArray<Path>>
    untouched?: ReadonlyMap<string, Path>
  } = {}

  constructor(stored: Stored, after: unknown, layouts: Layouts) {
    this.stored = stored
    this.after = after
    this.layouts = layouts
  }

  /** The path in the new value. Its parent exists there. */
  find(path: Path): Path | Absence {
    let found: Path | Absence = []
    for (const [depth, step] of path.entries()) {
      if (typeof found !== "string") found = this.descend(path.slice(0, depth), found, step)
      if (typeof found === "string" && typeof step === "number") {
        found = this.untouched.get(JSON.stringify(path.slice(0, depth + 1))) ?? found
      }
    }
    return found === "removed" && this.newObjects.mayHold(path) ? "unmatched" : found
  }

  /**
   * True if the element with this field may be either of two objects: the given one in another array, or an equal new
   * one in its place. Call it after `find`.
   */
  isAmbiguous(path: Path): boolean {
    return this.replaced.size > 0 && path.some((_, i) => this.replaced.has(JSON.stringify(path.slice(0, i + 1))))
  }

  get newObjects(): NewObjects {
    return this.cache.newObjects ??= new NewObjects(this.stored, this.after, this.untouched.values())
  }

  private get origins(): Origins {
    return this.cache.origins ??= findOrigins(this.layouts)
  }

  /** The given paths of the elements that the function has returned, changed or not, by the array that had them. */
  private get returned(): ReadonlyMap<string, ReadonlyArray<Path>> {
    return this.cache.returned ??= Map.groupBy(
      [...this.origins.values()].flat().filter((from) => from !== undefined),
      (from) => JSON.stringify(from.slice(0, -1))
    )
  }

  /** The new path of each given element that the function has returned unchanged, in any array, by its stored path. */
  private get untouched(): ReadonlyMap<string, Path> {
    return this.cache.untouched ??= new Map([...this.origins].flatMap(([array, origins]) => {
      const path: Path = JSON.parse(array)
      return origins.flatMap((from, index): ReadonlyArray<[string, Path]> =>
        from && this.isUnchanged(from, [...path, index]) ? [[JSON.stringify(from), [...path, index]]] : []
      )
    }))
  }

  private isUnchanged(from: Path, to: Path): boolean {
    return this.hasView(from.slice(0, -1)) &&
      toCanonical(readAt(this.stored.view, from)) === toCanonical(readAt(this.after, to))
  }

  /** Takes one step down from the stored part at `path`, which is now at `newPath`. */
  private descend(path: Path, newPath: Path, step: string | number): Path | Absence {
    const parent = readAt(this.after, newPath)
    if (typeof step === "string") return isPlainObject(parent) ? [...newPath, step] : "removed"
    const index = Array.isArray(parent) ? this.match(path, newPath, parent)[step]! : "removed"
    return typeof index === "string" ? index : [...newPath, index]
  }

  private match(path: Path, newPath: Path, after: ReadonlyArray<unknown>): ReadonlyArray<number | Absence> {
    const elements = readAt(this.stored.json, path) as ReadonlyArray<unknown>
    const cached = this.matches.get(elements)
    if (cached !== undefined) return cached
    const toTexts = (array: unknown): ReadonlyArray<string> => (array as Array<unknown>).map((one) => toCanonical(one))
    const known = toTexts(readAt(this.stored.known, path))
    const before = this.hasView(path) ? toTexts(readAt(this.stored.view, path)) : known
    // The function may hand an element back as it was read, or convert it back to the schema's input.
    const readings = new Map(known.map((text, i) => [text, before[i]!]))
    const given = (this.origins.get(JSON.stringify(newPath)) ?? []).map((from) =>
      from && (JSON.stringify(from.slice(0, -1)) === JSON.stringify(path) ? Number(from.at(-1)) : fromOtherArray)
    )
    const places = matchElements({
      stored: elements,
      before,
      after: toTexts(after).map((text) => readings.get(text) ?? text),
      origins: given.length === after.length ? this.toStoredIndexes(path, given, known) : []
    })
    for (const index of this.toStoredIndexes(path, this.listDeparted(path, given), known)) {
      if (index === undefined) continue
      if (typeof places[index] === "number") this.replaced.add(JSON.stringify([...path, index]))
      else places[index] = "unmatched"
    }
    this.matches.set(elements, places)
    return places
  }

  /** The given indexes of the elements of this array that the function has returned only in other arrays. */
  private listDeparted(path: Path, remaining: ReadonlyArray<number | undefined>): ReadonlyArray<number> {
    const stayed = new Set(remaining)
    const returned = this.returned.get(JSON.stringify(path)) ?? []
    return returned.map((from) => Number(from.at(-1))).filter((index) => !stayed.has(index))
  }

  /** If the schema sorts or filters an array, a given element stems from the only stored one that equals it. */
  private toStoredIndexes(
    path: Path,
    given: ReadonlyArray<number | undefined>,
    known: ReadonlyArray<string>
  ): ReadonlyArray<number | undefined> {
    if (this.hasView(path)) return given
    if (path.length > 0 && !this.hasView(path.slice(0, -1))) return []
    const [seen, byText] = [readAt(this.stored.view, path), Map.groupBy(known.keys(), (i) => known[i]!)]
    return given.map((index) => {
      const equal = index === undefined ? undefined : byText.get(toCanonical(readField(seen, index)))
      return equal?.length === 1 ? equal[0] : undefined
    })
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
