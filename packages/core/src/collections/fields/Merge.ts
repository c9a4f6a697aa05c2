/**
 * Joins the value that a function has returned with the stored one: what the function has left alone keeps its stored
 * form.
 *
 * Invariant (I250): a hidden field stays with its object. It goes only if the object is removed, or `lost` names it.
 */
import { isPlainObject } from "../Json.ts"
import {
  descend,
  findHidden,
  findHiddenInText,
  isObjectPlace,
  isPaired,
  isTidied,
  type Place,
  toGist
} from "./Places.ts"
import { isSameJson, type Path, toCanonical, toPattern } from "./StoredJson.ts"

type Json = Record<string, unknown>

/** What a new object may have in common with a stored one that it stands for: its position, or a field's name. */
const listLabels = (object: Json, path: Path): ReadonlyArray<string> => [toPattern(path), ...Object.keys(object)]

const listHidden = ({ known, stored }: Place, written: Json): ReadonlyArray<readonly [string, unknown]> =>
  Object.entries(stored as Json).filter(([name]) =>
    !Object.hasOwn(known as Json, name) && !Object.hasOwn(written, name)
  )

/** An object into which several were spread has the fields of all. */
const join = (places: ReadonlyArray<Place>): Place =>
  places.reduce((first, next) => ({
    path: first.path,
    stored: { ...first.stored as Json, ...next.stored as Json },
    known: { ...first.known as Json, ...next.known as Json }
  }))

export interface MergeOptions {
  /** The stored objects that each written one comes from. */
  readonly origins: ReadonlyMap<object, ReadonlyArray<Place>>
  /** The paths of the indexed fields. An old spelling of one is replaced, so that lookups find the record. */
  readonly indexed: ReadonlyArray<Path>
  /** Unless it is set, an untouched object that may have been read as a fallback gets no defaults. */
  readonly fillsAll: boolean
}

export class Merge {
  readonly result: unknown
  /** A stored field that the result lacks, although the function may not have meant to remove it. */
  lost: Path | undefined
  private readonly options: MergeOptions
  /** The stored objects for which the function has returned a marked one. */
  private readonly claimed: ReadonlySet<unknown>
  private readonly kept: Set<unknown>
  private readonly newLabels = new Set<string>()

  constructor(root: Place, objects: Iterable<Place>, written: unknown, options: MergeOptions) {
    this.options = options
    this.claimed = new Set([...options.origins.values()].flat().map(({ stored }) => stored))
    this.kept = new Set(this.claimed)
    this.result = this.merge(root, written, [])
    for (const place of objects) {
      const mayBeRebuilt = !this.kept.has(place.stored) &&
        listLabels(place.known as Json, place.path).some((label) => this.newLabels.has(label))
      if (mayBeRebuilt) this.lost ??= findHidden(place)
    }
  }

  /** `at` is what the stored value has in the position of `written`. */
  private merge(at: Place | undefined, written: unknown, path: Path): unknown {
    const origin = isPlainObject(written) ? this.options.origins.get(written) : undefined
    if (origin !== undefined) return this.mergeFields(join(origin), written as Json, path)
    const paired = at !== undefined && isPaired(at) ? at : undefined
    if (at?.stored !== undefined && paired === undefined) {
      if (isSameJson(at.known, written)) {
        return this.options.indexed.some((one) => isSameJson(one, path)) && isTidied(at) ? written : at.stored
      }
      if (Array.isArray(at.stored) && Array.isArray(at.known) && Array.isArray(written)) this.checkElements(at)
      if (typeof written === "string") this.lost ??= findHiddenInText(at)
    }
    if (isPlainObject(written)) return this.mergeUnmarked(paired, written, path)
    return Array.isArray(written) ? this.mergeElements(paired, written, path) : written
  }

  /** The record itself is always the same one. So is an equal copy of an object, in its position. */
  private mergeUnmarked(at: Place | undefined, written: Json, path: Path): Json {
    if (at === undefined || !isObjectPlace(at) || this.claimed.has(at.stored)) {
      for (const label of listLabels(written, path)) this.newLabels.add(label)
      return this.mergeFields(undefined, written, path)
    }
    if (path.length > 0 && !isSameJson(at.known, written)) {
      const [hidden] = listHidden(at, written)
      if (hidden !== undefined) this.lost ??= [...at.path, hidden[0]]
    }
    return this.mergeFields(at, written, path)
  }

  private mergeFields(at: Place | undefined, written: Json, path: Path): Json {
    const fields = Object.entries(written).map(([name, part]) =>
      [name, this.merge(at && descend(at, name), part, [...path, name])] as const
    )
    if (at === undefined) return Object.fromEntries(fields)
    this.kept.add(at.stored)
    const isStored = ([name]: readonly [string, unknown]): boolean => Object.hasOwn(at.stored as Json, name)
    const mayBeFallback = !this.options.fillsAll && path.length > 0 && isSameJson(at.known, written) &&
      fields.some((field) =>
        isStored(field) && !isPaired(descend(at, field[0])) && !isSameJson(field[1], written[field[0]])
      )
    return Object.fromEntries([...mayBeFallback ? fields.filter(isStored) : fields, ...listHidden(at, written)])
  }

  /** Unless the array has only grown, objects are told by their marks, and other elements by their values. */
  private mergeElements(at: Place | undefined, written: ReadonlyArray<unknown>, path: Path): ReadonlyArray<unknown> {
    const parts = Array.isArray(at?.known) ? at.known.map((_, index) => descend(at, index)) : []
    const hasOnlyGrown = parts.every(({ known }, index) => isSameJson(known, written[index]))
    const values = hasOnlyGrown ? [] : parts.filter((part) => !isObjectPlace(part)).reverse()
    const unused = Map.groupBy(values, ({ known }) => toCanonical(known))
    const mixed = [...unused.values()].filter((alike) => new Set(alike.map(({ stored }) => toGist(stored))).size > 1)
    const sizes = mixed.map(({ length }) => length)
    const merged = written.map((part, index) => {
      const place = hasOnlyGrown ? parts[index] : unused.size > 0 ? unused.get(toCanonical(part))?.pop() : undefined
      return this.merge(place, part, [...path, index])
    })
    // Of elements that read alike, nothing tells which one the function has removed.
    this.lost ??= mixed.find(({ length }, i) => length > 0 && length < sizes[i]!)?.[0]?.path
    return merged
  }

  /** An array that the schema sorts or filters is replaced as a whole. */
  private checkElements({ known, path, stored }: Place): void {
    const shown = new Set((known as ReadonlyArray<unknown>).map(toGist))
    const index = (stored as ReadonlyArray<unknown>).findIndex((part) => !shown.has(toGist(part)))
    if (index >= 0) this.lost ??= [...path, index]
  }
}
