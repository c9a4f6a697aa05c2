/**
 * Compares a stored value with the value that replaces it, and with its view: what the schema has made of it, as JSON.
 * The results are only candidates, which `Trials.ts` checks against the schema.
 */
import { isPlainObject } from "../Json.ts"
import { type Field, listSteps, LongNumber, type Path, readField, toLabel } from "./StoredJson.ts"

/** True if each part of `tree` is at the same place in one of the others. */
export const isCovered = (tree: unknown, first: unknown, second?: unknown): boolean => {
  if (tree === first || tree === second) return true
  const isArray = Array.isArray(tree)
  if (!isArray && !isPlainObject(tree)) return false
  if (typeof first !== "object" && typeof second !== "object") return false
  for (const step of isArray ? tree.keys() : Object.keys(tree)) {
    if (!isCovered(Reflect.get(tree, step), readField(first, step), readField(second, step))) return false
  }
  return true
}

/** True if all objects of `before` are in `after` with at least their fields. */
export const hasAllFields = (before: unknown, after: unknown): boolean => {
  if (typeof before !== "object" || before === null) return true
  if (Array.isArray(before)) return before.every((part, index) => hasAllFields(part, readField(after, index)))
  return isPlainObject(after) &&
    Object.keys(before).every((name) =>
      Object.hasOwn(after, name) && hasAllFields(readField(before, name), after[name])
    )
}

export interface Differences {
  /** The fields that the view lacks. */
  readonly hidden: Array<Field>
  /** The parts for which the view has something else. */
  readonly altered: Array<Field>
  readonly longNumbers: Array<Field>
}

/** Adds to `found`. A field that `after` has is not lost, so it does not count as hidden. */
export const findDifferences = (field: Field, view: unknown, after: unknown, found: Differences): void => {
  const { path, value } = field
  if (value instanceof LongNumber) return void found.longNumbers.push(field)
  const isArray = Array.isArray(value)
  const isAlike = isArray
    ? Array.isArray(view) && view.length === value.length
    : isPlainObject(value) && isPlainObject(view)
  if (!isAlike && value !== view) found.altered.push(field)
  // An object that has become a Map or an array shows its fields in another way.
  const mayHide = !isArray && !Array.isArray(view)
  for (const step of listSteps(value)) {
    const part = { path: [...path, step], value: readField(value, step) }
    const next = isArray ? undefined : readField(after, step)
    if (mayHide && next === undefined && !(isPlainObject(view) && Object.hasOwn(view, step))) found.hidden.push(part)
    else findDifferences(part, isAlike ? readField(view, step) : undefined, next, found)
  }
}

const listParts = ({ path, value }: Field): ReadonlyArray<Field> =>
  listSteps(value).map((step) => ({ path: [...path, step], value: readField(value, step) }))

/** The fields that fewer objects have than before. All elements of an array are counted together, in any order. */
export const listMissing = (before: ReadonlyArray<Field>, after: ReadonlyArray<unknown>): ReadonlyArray<Field> => {
  if (after.length === 0) return []
  const objects = after.filter(isPlainObject)
  const nameOf = ([step]: Path): string | null => typeof step === "string" ? step : null
  const later = Map.groupBy(after.flatMap((value) => listParts({ path: [], value })), ({ path }) => nameOf(path))
  return [...Map.groupBy(before.flatMap(listParts), ({ path }) => nameOf(path.slice(-1)))].flatMap(([name, fields]) => {
    const left = later.get(name)?.map(({ value }) => value) ?? []
    const below = listMissing(fields, left)
    return name !== null && left.length < Math.min(fields.length, objects.length) ? [...fields, ...below] : below
  })
}

/** The different lists of names that the objects below the root have. */
const listNameLists = (root: unknown): ReadonlyArray<ReadonlyArray<string>> => {
  const lists = new Map<string, ReadonlyArray<string>>()
  const parts = [root]
  for (const part of parts) {
    if (typeof part !== "object" || part === null) continue
    if (part !== root && isPlainObject(part)) lists.set(Object.keys(part).join(), Object.keys(part))
    for (const below of Object.values(part)) parts.push(below)
  }
  return [...lists.values()]
}

const maxNameLists = 32

/** False if no nested object has only some of a stored one's names. That is cheap to tell, and usual after a filter. */
export const mayHavePartialCopy = (before: unknown, after: unknown): boolean => {
  const [older, newer] = [listNameLists(before), listNameLists(after).map((names) => new Set(names))]
  return newer.length > maxNameLists ||
    older.some((names) =>
      newer.some((kept) => names.some((one) => kept.has(one)) && !names.every((one) => kept.has(one)))
    )
}

const groupByLabel = (value: unknown): ReadonlyMap<string, ReadonlyArray<Field>> => {
  const fields: Array<Field> = [{ path: [], value }]
  for (const field of fields) for (const part of listParts(field)) fields.push(part)
  const named = fields.filter(({ path }) => typeof path.at(-1) === "string")
  return Map.groupBy(named, (field) => toLabel(String(field.path.at(-1)), field.value))
}

/** The fields whose label is rarer than before in the whole value. So those of an object that has moved are not. */
export const listRarer = (before: unknown, after: unknown): ReadonlyArray<Field> => {
  const later = groupByLabel(after)
  return [...groupByLabel(before)].flatMap(([label, all]) => (later.get(label)?.length ?? 0) < all.length ? all : [])
}

/** The elements of the view, for each array that is as long as the stored one, but is not simply a part of it. */
export const listAlteredElements = ({ path, value }: Field, view: unknown): ReadonlyArray<Field> => {
  const isArray = Array.isArray(value)
  if (isArray && (!Array.isArray(view) || view.length !== value.length || isCovered(view, value))) return []
  return listParts({ path, value }).flatMap((part) => {
    const seen = readField(view, part.path.at(-1)!)
    const below = listAlteredElements(part, seen)
    return isArray ? [{ path: part.path, value: seen }, ...below] : below
  })
}
