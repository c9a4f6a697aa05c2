/** Writes users' values as JSON, and refuses those of which `JSON.stringify` would lose a part in silence. */
import { Predicate, Result } from "effect"

/** A part that JSON cannot hold. Its path is filled in on the way out. */
interface Loss {
  readonly path: Array<string | number>
  readonly reason: string
}

const lose = (what: string, remedy: string): Loss => ({ path: [], reason: `JSON cannot hold ${what}; ${remedy}` })

/** Unlike `instanceof`, this also works for the objects of another realm. */
const readTag = (value: unknown): string => Object.prototype.toString.call(value).slice("[object ".length, -1)

/** True for an object that no class has made, in any realm. */
export const isPlainObject = (value: unknown): value is Record<string, unknown> => {
  if (typeof value !== "object" || value === null) return false
  const prototype: object | null = Object.getPrototypeOf(value)
  if (prototype === Object.prototype || prototype === null) return true
  return Object.getPrototypeOf(prototype) === null && readTag(value) === "Object"
}

/** An instance of a class is stored as its own fields, unless its content evidently lies elsewhere. */
const checkInstance = (value: object): Loss | null => {
  if (Predicate.isPromiseLike(value)) return lose("a Promise", "await it first")
  const tag = readTag(value)
  if (tag === "String" || tag === "Number" || tag === "Boolean") return checkPrimitive(value.valueOf())
  const hasFields = Object.values(value).some((part) => typeof part !== "function")
  // A user's own class may be iterable over one of its fields.
  if (hasFields && (tag === "Object" || (tag !== "Error" && !(Symbol.iterator in value)))) return null
  const name = tag === "Object" ? value.constructor.name : tag
  return lose(`this ${name}`, "convert it to a plain object, an array or a string")
}

const checkPrimitive = (value: unknown): Loss | null => {
  if (typeof value === "number") return Number.isFinite(value) ? null : lose(String(value), "use null or a string")
  if (typeof value === "string" || typeof value === "boolean" || value === null) return null
  if (value === undefined) return lose("undefined", "use null")
  return lose(`a ${typeof value}`, typeof value === "function" ? "call it, or leave it out" : "convert it to a string")
}

/** `step` is the name or index of the value in the last of its `parents`. */
const findLoss = (given: unknown, step: string | number, parents: Array<object>): Loss | null => {
  const toJson = typeof given === "object" || typeof given === "bigint"
    ? (given as { readonly toJSON?: unknown } | null)?.toJSON
    : undefined
  const value: unknown = typeof toJson === "function" ? toJson.call(given, String(step)) : given
  if (value === null && readTag(given) === "Date") return lose("an invalid Date", "use null")
  // A field that is left out reads as undefined again.
  if (value === undefined && typeof step === "string" && parents.length > 0) return null
  if (typeof value !== "object" || value === null) return checkPrimitive(value)
  if (parents.includes(value)) return lose("an object that contains itself", "refer to it by an id")
  const isArray = Array.isArray(value)
  const isInstance = !isArray && !isPlainObject(value)
  const hidden = isInstance ? checkInstance(value) : null
  if (hidden !== null) return hidden
  parents.push(value)
  for (const name of isArray ? value.keys() : Object.keys(value)) {
    const part = (value as Record<string, unknown>)[name]
    // A function in a field of an instance is a method, not data.
    if (typeof part === "string" || (isInstance && typeof part === "function")) continue
    const loss = findLoss(part, name, parents)
    if (loss === null) continue
    loss.path.unshift(name)
    return loss
  }
  parents.pop()
  return null
}

/** Names the first part of the value that JSON cannot hold, with its path and a remedy. Undefined if there is none. */
export const describeJsonLoss = (value: unknown): string | undefined => {
  const loss = findLoss(value, "", [])
  return loss === null || loss.path.length === 0 ? loss?.reason : `${loss.path.join(".")}: ${loss.reason}`
}

/** Fails with the reason as text, also if a getter or a `toJSON` throws. */
export const writeJson = (value: unknown): Result.Result<string, string> =>
  Result.flatMap(
    Result.try({ try: () => describeJsonLoss(value), catch: String }),
    (loss) => loss === undefined ? Result.try({ try: () => JSON.stringify(value), catch: String }) : Result.fail(loss)
  )
