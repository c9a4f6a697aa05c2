/** What an index should hold, written independently of the production code, so that the two share no mistake. */
import { byBytes } from "../clients/StoredEntries.ts"

export const root = ".distkv/index/"

export type Value = string | number | boolean

/** Null stands for a later field without a value, in an index that lists such records. */
export type Field = Value | null

export interface Spec {
  readonly prefix: string
  readonly on: ReadonlyArray<string>
  readonly unique: boolean
  readonly defaults?: ReadonlyArray<Field>
  readonly nulls?: "first"
}

const measureDepth = (json: unknown): number =>
  typeof json === "object" && json !== null ? 1 + Math.max(0, ...Object.values(json).map(measureDepth)) : 0

const parse = (text: string): unknown => {
  try {
    return JSON.parse(text.replace(/^\ufeff/, ""))
  } catch {
    return null
  }
}

const nestsTooDeep = (json: unknown): boolean => measureDepth(json) > 100

export const isTooDeep = (text: string): boolean => nestsTooDeep(parse(text))

const missing = Symbol("missing")

/** Whatever is below a missing object is missing too. Below anything else than an object, nothing is. */
const enter = (json: unknown, name: string): unknown => {
  if (json === missing) return missing
  if (Object.prototype.toString.call(json) !== "[object Object]") return null
  return (Object.getOwnPropertyDescriptor(json, name) ?? { value: missing }).value
}

const isValue = (value: unknown): value is Value =>
  ["string", "boolean"].includes(typeof value) || (typeof value === "number" && Math.abs(value) < Infinity)

/** The values of a record in an index; null if it is not in there. */
export const readValues = ({ defaults = [], nulls, on }: Spec, text: string): ReadonlyArray<Field> | null => {
  const json = parse(text)
  const values = on.map((path) => path.split(".").reduce(enter, json))
    .map((found, place) => found === missing ? defaults[place] : found)
    .map((found) => isValue(found) ? found : null)
  return nestsTooDeep(json) || (nulls === "first" ? values.slice(0, 1) : values).includes(null) ? null : values
}

const toCodePoints = (text: string): ReadonlyArray<number> => Array.from(text, (one) => one.codePointAt(0)!)

const compareLists = <A>(a: ReadonlyArray<A>, b: ReadonlyArray<A>, compare: (x: A, y: A) => number): number =>
  a.slice(0, b.length).map((x, i) => compare(x, b[i]!)).find((order) => order !== 0) ?? a.length - b.length

/** Null, then booleans, then numbers, then strings by their code points. */
export const compareValues = (a: Field, b: Field): number => {
  if (a === null || b === null) return Number(b === null) - Number(a === null)
  if (typeof a !== typeof b) return byBytes(typeof a, typeof b)
  if (typeof a === "string") return compareLists(toCodePoints(a), toCodePoints(b as string), (x, y) => x - y)
  return a < b ? -1 : a > b ? 1 : 0
}

export const compareValueLists = (a: ReadonlyArray<Field>, b: ReadonlyArray<Field>): number =>
  compareLists(a, b, compareValues)

const writeValue = (value: Field): string => {
  if (value === null) return "a"
  if (typeof value === "boolean") return value ? "b1" : "b0"
  if (typeof value === "string") {
    const write = (code: number): string =>
      code < 2
        ? `\x01${code}`
        : code >= 0xd7ff && code < 0xe000
        ? `\ud7ff${code.toString(16)}`
        : String.fromCodePoint(code)
    return `s${toCodePoints(value).map(write).join("")}`
  }
  const bytes = Buffer.alloc(8)
  bytes.writeDoubleBE(Math.abs(value))
  const middle = 2n ** 63n
  const rank = value < 0 ? middle - 1n - bytes.readBigUInt64BE() : middle + bytes.readBigUInt64BE()
  return `n${rank.toString(16).padStart(16, "0")}`
}

const writeFolder = ({ prefix }: Spec): string => `${root}${prefix.length}:${prefix}/`

export const writeCopyKey = (spec: Spec): string =>
  writeFolder(spec) + [
    spec.unique ? "unique" : "plain",
    JSON.stringify(spec.on),
    ...spec.defaults ? ["defaults", JSON.stringify(spec.defaults)] : [],
    ...spec.nulls ? ["nulls", spec.nulls] : []
  ].join("/")

export const writeBase = (index: Spec & { readonly id: number }): string => `${writeFolder(index)}${index.id}/`

/** The key of a record's entry, which may be too long, and its part that equal values share. Nothing equals null. */
export const writeEntry = (
  index: Spec & { readonly id: number },
  key: string,
  text: string
): { readonly key: string; readonly shared: string | null; readonly fits: boolean } | null => {
  const values = key.startsWith(index.prefix) ? readValues(index, text) : null
  if (values === null) return null
  const start = writeBase(index) + values.map((value) => `${writeValue(value)}\0`).join("")
  const entry = start + key.slice(index.prefix.length)
  return { key: entry, shared: values.includes(null) ? null : start, fits: Buffer.byteLength(entry) <= 1024 }
}
