/**
 * Copies the arguments of a call when it is made. The call may be encoded, repeated or answered much later, and its
 * caller may reuse arrays, buffers and options at once.
 */
import { Result } from "effect"
import { isByteArray, readKind } from "./Realms.ts"

/** Lists the fields of a copy that the original did not enumerate, such as the getters of its class. */
const hidden = Symbol("hidden fields")

type Fields = Record<string, unknown> & { [hidden]?: ReadonlyArray<string> }

/** No valid argument is as deep or as large. The rest is left uncopied, for the checks to refuse. */
const maxDepth = 6
const maxFields = 50_000

interface Work {
  left: number
  /** Small values may share a buffer. */
  readonly isPooled: boolean
}

/** False for an error, a date, a signal, a `Duration`, a `Redacted` and the like, which work only as themselves. */
const isData = (value: object): boolean =>
  readKind(value) === "[object Object]" && !("pipe" in value) && !("addEventListener" in value) &&
  !(value instanceof Error)

/** True for `Object.prototype` of any realm. */
const isRoot = (prototype: object): boolean =>
  prototype === Object.prototype ||
  (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, "isPrototypeOf"))

/** A getter that throws may be no option at all. If it is one, its check refuses the error. */
const readHidden = (original: object, name: string): unknown =>
  Result.merge(Result.try({
    try: (): unknown => Reflect.get(original, name),
    catch: (cause) => new Error(`the getter ${name} has thrown`, { cause })
  }))

const copyFields = (original: object, depth: number, work: Work): Fields => {
  const fields: Fields = { ...original }
  for (let owner: object | null = original; owner !== null && !isRoot(owner); owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      work.left--
      if (name in fields) continue
      fields[name] = readHidden(original, name)
      const isListed = Object.prototype.propertyIsEnumerable.call(owner, name) && typeof fields[name] !== "function"
      if (!isListed) fields[hidden] = [...fields[hidden] ?? [], name]
    }
  }
  for (const name of Object.keys(fields)) {
    if (typeof fields[name] === "object") fields[name] = copy(fields[name], depth + 1, work)
  }
  return fields
}

/** The fast way for an object literal. Null if it is anything else. */
const copyLiteral = (original: object, depth: number, work: Work): Fields | null => {
  if (Object.getPrototypeOf(original) !== Object.prototype) return null
  const names = Object.keys(original)
  if (names.length !== Object.getOwnPropertyNames(original).length || names.includes("addEventListener")) return null
  const fields: Fields = { ...original }
  work.left -= names.length
  for (const name of names) {
    const field = fields[name]
    if (typeof field === "object") fields[name] = copy(field, depth + 1, work)
  }
  return fields
}

const copy = (value: unknown, depth: number, work: Work): unknown => {
  if (typeof value !== "object" || value === null || depth > maxDepth || --work.left < 0) return value
  if (isByteArray(value)) return work.isPooled ? captureValue(value) : new Uint8Array(value)
  if (!Array.isArray(value)) {
    return copyLiteral(value, depth, work) ?? (isData(value) ? copyFields(value, depth, work) : value)
  }
  return value.length > maxFields ? value : value.map((element) => copy(element, depth + 1, work))
}

/**
 * A deep copy of bytes, arrays and objects. Each getter is read once. Getters and inherited fields become ordinary
 * fields, so that a spread keeps them. Check the names of a copy with `findUnknownName`.
 */
export const capture = <A>(argument: A): A =>
  typeof argument === "object" ? copy(argument, 0, { left: maxFields, isPooled: false }) as A : argument

/** `capture` for the entries or operations of a write. The copy must not be handed to a caller. */
export const captureBatch = <A>(batch: A): A => copy(batch, 0, { left: maxFields, isPooled: true }) as A

/** Small values share a buffer, since a buffer for each would cost several times as much as the copy. */
const slabBytes = 16 * 1024
const largestInSlab = slabBytes / 8
let slab = new ArrayBuffer(0)
let slabUsed = 0
const encoder = new TextEncoder()

const makeRoom = (length: number): void => {
  if (slabUsed + length <= slab.byteLength) return
  slab = new ArrayBuffer(slabBytes)
  slabUsed = 0
}

const takeFromSlab = (length: number): Uint8Array => {
  slabUsed += length
  return new Uint8Array(slab, slabUsed - length, length)
}

/** `capture` for the value of a set. The copy must not be handed to a caller. */
export const captureValue = (value: Uint8Array | string): Uint8Array | string => {
  if (!isByteArray(value)) return value
  const { length } = value
  if (length > largestInSlab) return new Uint8Array(value)
  makeRoom(length)
  const bytes = takeFromSlab(length)
  bytes.set(value)
  return bytes
}

/** The UTF-8 of a text that is written. It must not be handed to a caller. */
export const captureText = (text: string): Uint8Array => {
  const maxLength = 3 * text.length
  if (maxLength > largestInSlab) return encoder.encode(text)
  makeRoom(maxLength)
  return takeFromSlab(encoder.encodeInto(text, new Uint8Array(slab, slabUsed)).written)
}

/**
 * The fields that are not among `names`. A class may have getters and methods besides its options: those are no
 * mistake, and are removed from the copy that `capture` has made.
 */
export const findUnknownNames = (given: object, names: ReadonlySet<string>): ReadonlyArray<string> => {
  const unknown: Array<string> = []
  for (const name in given) {
    // The host may have added to `Object.prototype`.
    if (names.has(name) || (name in Object.prototype && !Object.hasOwn(given, name))) continue
    if (wasHidden(given, name)) Reflect.deleteProperty(given, name)
    else unknown.push(name)
  }
  return unknown
}

/** The first of those. */
export const findUnknownName = (given: object | undefined, names: ReadonlySet<string>): string | undefined => {
  for (const name in given) if (!names.has(name)) return findUnknownNames(given, names)[0]
  return undefined
}

/** True for a field of a copy that the original did not enumerate. */
export const wasHidden = (copied: object, name: string): boolean => (copied as Fields)[hidden]?.includes(name) === true
