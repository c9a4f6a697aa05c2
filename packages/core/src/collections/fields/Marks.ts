/**
 * Tells which stored object a function has moved, changed or spread. Each object that it gets carries a symbol of its
 * own, which a spread copies and JSON leaves out.
 */
import { Option } from "effect"
import { isSameBytes } from "../../requests/Values.ts"
import { isPlainObject } from "../Json.ts"
import { keepsOrder, type Place } from "./Places.ts"
import { listSteps, type Path, readField } from "./StoredJson.ts"

/** A mark has no content of its own, so a log of the value shows no hidden field. */
const origins = new WeakMap<object, { readonly bytes: Uint8Array; readonly at: string }>()

/** The objects within a stored value, by their paths as JSON. */
export type Objects = ReadonlyMap<string, Place>

type Visit = (object: object, json: object, path: Path) => void

/** Visits the objects within a user's value together with their JSON, as far as both have one shape. */
const pairObjects = (given: unknown, json: unknown, visit: Visit, path: Path = []): void => {
  // A Schema may store an Option as its bare value.
  const isWrapped = Option.isOption(given) && readField(json, "_tag") !== given._tag
  const value = isWrapped ? Option.getOrNull(given) : given
  if (typeof value !== "object" || value === null) return
  if (Array.isArray(value) ? !Array.isArray(json) || !keepsOrder(value, json) : !isPlainObject(json)) return
  if (isPlainObject(json) && path.length > 0 && !Option.isOption(value)) visit(value, json, path)
  for (const step of listSteps(json)) pairObjects(readField(value, step), readField(json, step), visit, [...path, step])
}

/** Marks the objects within `value`, which was read from `bytes` and has the JSON `known`. */
export const markObjects = (value: unknown, known: unknown, bytes: Uint8Array, objects: Objects): void =>
  pairObjects(value, known, (object, _, path) => {
    const [mark, at] = [{}, JSON.stringify(path)]
    origins.set(mark, { bytes, at })
    if (objects.has(at)) Reflect.set(object, Symbol("distkv.origin"), mark)
  })

/** For the objects within `written`, the JSON of `value`: the places in `bytes` that they come from. */
export const findOrigins = (
  value: unknown,
  written: unknown,
  bytes: Uint8Array,
  objects: Objects
): ReadonlyMap<object, ReadonlyArray<Place>> => {
  const found = new Map<object, ReadonlyArray<Place>>()
  const isOwn = new Map([[bytes, true]])
  pairObjects(value, written, (object, json) => {
    const places = Object.getOwnPropertySymbols(object).flatMap((symbol) => {
      const origin = origins.get(Reflect.get(object, symbol))
      if (origin === undefined) return []
      if (!isOwn.has(origin.bytes)) isOwn.set(origin.bytes, isSameBytes(origin.bytes, bytes))
      return isOwn.get(origin.bytes) ? objects.get(origin.at) ?? [] : []
    })
    if (places.length > 0) found.set(json, places)
  })
  return found
}

/** Takes the marks off a value that goes back to the caller. */
export const removeMarks = (value: unknown, seen: Set<unknown> = new Set()): void => {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value) || seen.has(value)) return
  seen.add(value)
  for (const symbol of Object.getOwnPropertySymbols(value)) {
    if (origins.has(Reflect.get(value, symbol))) Reflect.deleteProperty(value, symbol)
  }
  for (const part of Object.values(value)) removeMarks(part, seen)
}
