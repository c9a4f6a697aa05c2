/**
 * Turns a record into the keys of its entries. Replicas must agree on them, so the result depends on the arguments
 * alone, on every runtime and in every later release. Golden tests pin it.
 *
 * - The value is UTF-8 and JSON, after one optional byte order mark, and nests at most 100 deep. Otherwise the record
 *   is in no index.
 * - A path follows the own properties of objects, and never enters an array. Of a repeated name, the last one counts.
 * - A field is missing if an object on its path lacks the next name. It then has its default, if the index states one.
 * - The value of a field is a string, a finite number or a boolean. `-0` is 0. Anything else is null, and keeps the
 *   record out of the index, unless the field may be null.
 *
 * Each value is a tag, a text without U+0000, and U+0000. Values order like their keys, and no two have the same text:
 *
 * | value | tag and text |
 * |---|---|
 * | null | `a` |
 * | boolean | `b0` or `b1` |
 * | number | `n`, and its 64 bits in hexadecimal: all inverted if it is negative, and otherwise only the sign |
 * | string | `s`, and the string with four escapes |
 *
 * U+0000 and U+0001 become U+0001 and their digit. A lone surrogate cannot be in a key, so it and U+D7FF, which is the
 * character before it, become U+D7FF and their code in hexadecimal.
 */
import { Result } from "effect"
import { maxKeyBytes } from "../Entry.ts"

export type IndexValue = string | number | boolean

export interface IndexField {
  readonly path: ReadonlyArray<string>
  /** Its default, or null. */
  readonly ifMissing: IndexValue | null
  readonly mayBeNull: boolean
}

/** What the keys of an index depend on. `base` is the prefix of its entries. */
export interface IndexShape {
  readonly prefix: string
  readonly base: string
  readonly fields: ReadonlyArray<IndexField>
}

/** Runtimes differ in how deep their parsers can go. */
export const maxDepth = 100

const quote = 0x22
const backslash = 0x5c

/** It is exact for valid JSON. All else is refused by the parser. */
export const isTooDeep = (bytes: Uint8Array): boolean => {
  let depth = 0
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (byte === quote) { for (at++; at < bytes.length && bytes[at] !== quote; at++) if (bytes[at] === backslash) at++ }
    else if (byte === 0x5d || byte === 0x7d) depth--
    else if ((byte === 0x5b || byte === 0x7b) && ++depth > maxDepth) return true
  }
  return false
}

const exactUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })

/** Null for invalid UTF-8. A byte order mark is kept. Unlike `getText` of `Bytes.ts`, it also works in a browser. */
export const decodeExactly = (bytes: Uint8Array): string | null =>
  Result.getOrNull(Result.try(() => exactUtf8.decode(bytes)))

/** The JSON of a stored value; undefined if it has none. */
export const parseRecord = (value: Uint8Array): unknown => {
  const text = value.length > maxDepth && isTooDeep(value) ? null : decodeExactly(value)
  if (text === null) return undefined
  return Result.getOrUndefined(Result.try((): unknown => JSON.parse(text.startsWith("\ufeff") ? text.slice(1) : text)))
}

/** Undefined if the field is missing, and null if its path leads through something else than an object. */
export const readField = (json: unknown, path: ReadonlyArray<string>): unknown => {
  let found = json
  for (const name of path) {
    if (typeof found !== "object" || found === null || Array.isArray(found)) return null
    if (!Object.hasOwn(found, name)) return undefined
    found = (found as Record<string, unknown>)[name]
  }
  return found
}

export const isIndexValue = (value: unknown): value is IndexValue =>
  typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)

/** The value that an index has for this field of a record. */
export const readIndexed = (json: unknown, { ifMissing, path }: IndexField): IndexValue | null => {
  const field = readField(json, path)
  return field === undefined ? ifMissing : isIndexValue(field) ? field : null
}

const bits = new DataView(new ArrayBuffer(8))

const toHex = (word: number): string => (word >>> 0).toString(16).padStart(8, "0")

const encodeNumber = (number: number): string => {
  bits.setFloat64(0, number === 0 ? 0 : number)
  const [high, low] = [bits.getUint32(0), bits.getUint32(4)]
  return number < 0 ? toHex(~high) + toHex(~low) : toHex(high | 0x8000_0000) + toHex(low)
}

// With the flag u, the surrogates of a pair do not match. Unicode never changes its set of control characters.
const escaped = /[\p{Cc}\ud7ff-\udfff]/gu

const escape = (character: string): string => {
  const code = character.charCodeAt(0)
  return code <= 1 ? `\x01${code}` : code >= 0xd7ff ? `\ud7ff${code.toString(16)}` : character
}

/** Escaping takes time, and no key can hold a longer string. Its result only has to differ from that of any other. */
const encodeString = (text: string): string =>
  text.length > maxKeyBytes ? `l${text.length}:${text}` : `s${text.replace(escaped, escape)}`

const encodedNull = "a\0"

export const encodeValue = (value: IndexValue | null): string =>
  value === null
    ? encodedNull
    : typeof value === "string"
    ? `${encodeString(value)}\0`
    : typeof value === "number"
    ? `n${encodeNumber(value)}\0`
    : `b${Number(value)}\0`

/** The key of a record's entry, or null if it has none. It may be longer than a key may be. */
export const toIndexKey = ({ base, fields, prefix }: IndexShape, key: string, json: unknown): string | null => {
  let entry = base
  for (const field of fields) {
    const value = readIndexed(json, field)
    if (value === null && !field.mayBeNull) return null
    entry += encodeValue(value)
  }
  return entry + key.slice(prefix.length)
}

/** The same for several indexes. `key` must begin with the prefix of each. */
export const toIndexKeys = (
  indexes: ReadonlyArray<IndexShape>,
  key: string,
  value: Uint8Array
): ReadonlyArray<string | null> => {
  const json = parseRecord(value)
  return indexes.map((index) => toIndexKey(index, key, json))
}

/** Where the record's key begins in the key of an entry. What comes before is the same for equal values. */
export const findRecordStart = (base: string, fields: number, entry: string): number => {
  let start = base.length
  for (let left = fields; left > 0; left--) start = entry.indexOf("\0", start) + 1
  return start
}

/** The part of an entry that a unique index allows only once. Null if it has a null, which equals nothing. */
export const findUniquePart = ({ base, fields }: IndexShape, entry: string): string | null => {
  const values = entry.slice(0, findRecordStart(base, fields.length, entry))
  return values.includes(`\0${encodedNull}`, base.length) ? null : values
}
