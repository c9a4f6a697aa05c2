/** Compares a stored value with the form in which its schema knows it, part by part. */
import { Predicate, Result } from "effect"
import { isPlainObject } from "../Json.ts"
import { isSameJson, listSteps, type Path, readAt, readField, toCanonical, toIsoTime } from "./StoredJson.ts"

/** A part of a stored value. `known` is what a write of it would store, as it was read. Either may be absent. */
export interface Place {
  readonly path: Path
  readonly stored: unknown
  readonly known: unknown
}

export const descend = ({ known, path, stored }: Place, step: string | number): Place => ({
  path: [...path, step],
  stored: readField(stored, step),
  known: readField(known, step)
})

const listLeaves = (tree: unknown, path: Path = []): ReadonlyArray<Path> =>
  Array.isArray(tree)
    ? []
    : isPlainObject(tree)
    ? Object.keys(tree).flatMap((name) => listLeaves(tree[name], [...path, name]))
    : [path]

/** Elements that are records may each have other fields, and all elements are read for each one. */
const maxComparedFields = 16

/** A text that the spellings of a value share: in either case, with spaces around, as a string, or as a time. */
export const toGist = (part: unknown): string => {
  if (Predicate.isDate(part)) return toGist(part.toJSON())
  if (typeof part !== "string") return toCanonical(part)
  return ((/^\d{4}-\d\d-\d\d/.test(part) && toIsoTime(part)) || part).trim().toLowerCase()
}

/** True if the schema reads only another spelling of the stored part. Replacing that loses nothing. */
export const isTidied = ({ known, stored }: Place): boolean => known !== undefined && toGist(stored) === toGist(known)

/** A user's object may contain itself. */
const toText = (leaf: unknown): string => typeof leaf === "object" && !Predicate.isDate(leaf) ? "" : toGist(leaf)

/** False if a schema has sorted, filtered or extended the array, so that an index no longer tells the element. */
export const keepsOrder = (from: ReadonlyArray<unknown>, to: ReadonlyArray<unknown>): boolean =>
  from.length === to.length && listLeaves(to[0]).slice(0, maxComparedFields).every((path) => {
    const [a, b] = [from, to].map((all) => all.map((one) => toText(readAt(one, path))))
    return isSameJson(a, b) || !isSameJson(a!.sort(), b!.sort())
  })

export const isObjectPlace = ({ known, stored }: Place): boolean => isPlainObject(stored) && isPlainObject(known)

/** True if each field or element of the stored part corresponds to that of the known one. */
export const isPaired = (place: Place): boolean =>
  isObjectPlace(place) ||
  (Array.isArray(place.stored) && Array.isArray(place.known) && keepsOrder(place.stored, place.known))

const listParts = (place: Place): ReadonlyArray<Place> => listSteps(place.stored).map((step) => descend(place, step))

/** The objects within a part. */
export const listObjects = (place: Place): ReadonlyArray<Place> =>
  isPaired(place)
    ? listParts(place).flatMap((part) => isObjectPlace(part) ? [part, ...listObjects(part)] : listObjects(part))
    : []

/** The first stored field that the schema hides or reads otherwise. It leaves out those of the objects within. */
export const findHidden = (place: Place): Path | undefined => {
  if (!isPaired(place)) return place.stored === place.known || isTidied(place) ? undefined : place.path
  for (const part of listParts(place)) {
    const found = isObjectPlace(part) ? undefined : findHidden(part)
    if (found !== undefined) return found
  }
  return undefined
}

/** The same for JSON that is stored as a string. Its objects carry no marks, so a change would lose the field. */
export const findHiddenInText = ({ known, path, stored }: Place): Path | undefined => {
  if (typeof stored !== "string" || typeof known !== "string" || stored === known) return undefined
  const [storedJson, knownJson] = [stored, known].map((text) =>
    Result.getOrNull(Result.try((): unknown => JSON.parse(text)))
  )
  const root = { path, stored: storedJson, known: knownJson }
  return isPaired(root) ? [root, ...listObjects(root)].map(findHidden).find((found) => found !== undefined) : undefined
}
