/** Stored values as JSON trees, which keep the digits of long numbers, and the fields in them. */
import { Result } from "effect"
import { isPlainObject } from "../Json.ts"

export type Path = ReadonlyArray<string | number>

export interface Field {
  readonly path: Path
  readonly value: unknown
}

/** A number whose digits would change if JavaScript parsed and wrote it. */
export class LongNumber {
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

export const readField = (tree: unknown, step: string | number): unknown =>
  typeof tree === "object" && tree !== null && Object.hasOwn(tree, step) ? Reflect.get(tree, step) : undefined

export const readAt = (tree: unknown, path: Path): unknown => path.reduce(readField, tree)

/** The indexes of an array, or the names in an object. */
export const listSteps = (tree: unknown): Path =>
  Array.isArray(tree) ? [...tree.keys()] : isPlainObject(tree) ? Object.keys(tree) : []

/** A copy of the tree with these fields, whose parents must exist. It shares the parts that do not change. */
export const withFields = (tree: unknown, fields: ReadonlyArray<Field>, depth = 0): unknown => {
  if (fields.length === 0) return tree
  const own = fields.find(({ path }) => path.length === depth)
  if (own !== undefined) return own.value
  const copy: object = Array.isArray(tree) ? [...tree] : { ...tree as object }
  for (const [step, below] of Map.groupBy(fields, ({ path }) => path[depth]!)) {
    // An assignment to a field named __proto__ would change the prototype.
    Object.defineProperty(copy, step, { value: withFields(readField(tree, step), below, depth + 1), enumerable: true })
  }
  return copy
}

export const toBytes = (tree: unknown): Uint8Array => encoder.encode(JSON.stringify(tree))

/** A text that equal trees share, whatever the order of their fields. */
export const toCanonical = (tree: unknown, digits: "rounded" | "exact" = "rounded"): string => {
  if (tree instanceof LongNumber) return digits === "exact" ? tree.source : String(Number(tree.source))
  if (Array.isArray(tree)) return `[${tree.map((part) => toCanonical(part, digits)).join()}]`
  if (!isPlainObject(tree)) return typeof tree === "string" ? JSON.stringify(tree) : String(tree)
  const names = Object.keys(tree).filter((name) => tree[name] !== undefined).sort()
  return `{${names.map((name) => `${JSON.stringify(name)}:${toCanonical(tree[name], digits)}`).join()}}`
}

/** A text that the same field of all elements of an array shares. */
export const toPattern = (path: Path): string => JSON.stringify(path.map((step) => typeof step === "number" ? 0 : step))

/** A text that fields share if they have the same name, and the same plain value or none. */
export const toLabel = (name: string, value: unknown): string =>
  `${name}:${Array.isArray(value) || isPlainObject(value) ? "" : toCanonical(value)}`
