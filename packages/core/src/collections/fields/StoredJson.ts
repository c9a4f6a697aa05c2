/** Stored values as JSON trees, which keep the digits of long numbers. */
import { DateTime, Option, Result } from "effect"
import { isPlainObject } from "../Json.ts"

export type Path = ReadonlyArray<string | number>

/** A number whose digits would change if JavaScript parsed and wrote it. */
class LongNumber {
  readonly source: string

  constructor(source: string) {
    this.source = source
  }

  toJSON(): unknown {
    return (JSON as JSON & { readonly rawJSON: (text: string) => unknown }).rawJSON(this.source)
  }
}

const longNumber = /[\d.]{16}|\d[eE][+-]?\d{3}/
/** Any long number outside of a string matches this, and few ids and hashes in strings do. */
const longNumberInJson = /[:,[\s]-?(?:[\d.]{16}|[\d.]+[eE][+-]?\d{3})/
const decoder = new TextDecoder()
const encoder = new TextEncoder()

/** A runtime that gives no `context` has no `JSON.rawJSON` either. */
const keepDigits = (_: string, value: unknown, context?: { readonly source: string }): unknown =>
  typeof value === "number" && context && longNumber.test(context.source) && context.source !== String(value)
    ? new LongNumber(context.source)
    : value

/** Undefined if the bytes are no JSON. A transaction may replace such a value. */
export const parseStored = (bytes: Uint8Array): unknown => {
  const text = decoder.decode(bytes)
  return Result.getOrUndefined(Result.try(() => JSON.parse(text, longNumberInJson.test(text) ? keepDigits : undefined)))
}

/** Valid JSON with its numbers as a schema gets them. */
export const parseRounded = (bytes: Uint8Array): unknown => JSON.parse(decoder.decode(bytes))

export const readField = (tree: unknown, step: string | number): unknown =>
  typeof tree === "object" && tree !== null && Object.hasOwn(tree, step) ? Reflect.get(tree, step) : undefined

export const readAt = (tree: unknown, path: Path): unknown => path.reduce(readField, tree)

/** The indexes of an array, or the names in an object. */
export const listSteps = (tree: unknown): Path =>
  Array.isArray(tree) ? [...tree.keys()] : isPlainObject(tree) ? Object.keys(tree) : []

export const isSameJson = (a: unknown, b: unknown): boolean => {
  if (a === b) return true
  if (Array.isArray(a) ? !Array.isArray(b) : !isPlainObject(a) || !isPlainObject(b)) return false
  const steps = listSteps(a)
  return steps.length === listSteps(b).length &&
    steps.every((step) => isSameJson(readField(a, step), readField(b, step)))
}

/** The JSON of the `Date` for this text or these milliseconds since 1970; null if there is none. */
export const toIsoTime = (time: string | number): string | null =>
  Option.getOrNull(Option.map(DateTime.make(time), DateTime.formatIso))

export const toBytes = (tree: unknown): Uint8Array => encoder.encode(JSON.stringify(tree))

/** A text that equal trees share, whatever the order of their fields. */
export const toCanonical = (tree: unknown): string => {
  if (tree instanceof LongNumber) return tree.source
  if (Array.isArray(tree)) return `[${tree.map(toCanonical).join()}]`
  if (!isPlainObject(tree)) return typeof tree === "string" ? JSON.stringify(tree) : String(tree)
  const names = Object.keys(tree).sort()
  return `{${names.map((name) => `${JSON.stringify(name)}:${toCanonical(tree[name])}`).join()}}`
}

/** A text that the same field of all elements of an array shares. */
export const toPattern = (path: Path): string => JSON.stringify(path.map((step) => typeof step === "number" ? 0 : step))
