/**
 * Arguments, options and results without a layout of their own: like JSON, with bytes. Each value begins with a tag.
 *
 *     0 undefined   1 null   2 false   3 true
 *     4 u32         5 f64
 *     6 string: size u32, UTF-8        7 bytes: size u32, bytes
 *     8 array: count u32, value*       9 object: (string, value)*, then the tag 0
 *     32 + n: the string at place n of `words`
 *
 * A `Duration` or a bigint of nanoseconds is written as milliseconds. Fields that are undefined are left out.
 */
import { isByteArray } from "@distkv/core/internal/contract"
import { Duration } from "effect"
import type { FrameReader } from "./FrameReader.ts"
import { MalformedFrame } from "./Frames.ts"
import type { FrameWriter } from "./FrameWriter.ts"

const Tag = { Undefined: 0, Null: 1, False: 2, True: 3, U32: 4, F64: 5, Text: 6, Bytes: 7, List: 8, Fields: 9 } as const
const firstWord = 32

const words: ReadonlyArray<string> = (
  "key value createRevision modRevision version leaseId ttl expiresInMs revision consistency linearizable lease " +
  "stale minRevision atRevision ifRevision previous keepLease keepValue created deleted entries more count prefix " +
  "from to after all limit keysOnly reverse if then else target op operand empty = != < > set delete deleteRange " +
  "get list succeeded responses _tag Present Started Changes Progress events entry Put Delete Expire id grant " +
  "sinceRevision initial progress"
).split(" ")
const wordTags = new Map(words.map((word, place) => [word, firstWord + place]))
const longestWord = Math.max(...words.map((word) => word.length))

/** No valid value is as deep. */
const maxDepth = 12

const writeString = (out: FrameWriter, text: string): void => {
  const word = text.length <= longestWord ? wordTags.get(text) : undefined
  if (word !== undefined) return out.u8(word)
  out.u8(Tag.Text)
  const at = out.at
  out.u32(0)
  out.setU32(at, out.utf8(text))
}

/** Writes an object without the fields for which `isLeftOut` is true. */
export const writeFields = (
  out: FrameWriter,
  object: object,
  isLeftOut?: (name: string) => boolean,
  depth = 0
): void => {
  out.u8(Tag.Fields)
  for (const name in object) {
    const field = (object as Record<string, unknown>)[name]
    if (field === undefined || isLeftOut?.(name) === true) continue
    writeString(out, name)
    writeValue(out, field, depth + 1)
  }
  out.u8(Tag.Undefined)
}

const writeObject = (out: FrameWriter, object: object, depth: number): void => {
  if (depth > maxDepth) throw new MalformedFrame(`a value is nested deeper than ${maxDepth} levels`)
  if (isByteArray(object)) {
    out.u8(Tag.Bytes)
    out.u32(object.length)
    out.raw(object)
  } else if (Array.isArray(object)) {
    out.u8(Tag.List)
    out.u32(object.length)
    for (const element of object) writeValue(out, element, depth + 1)
  } else if (Duration.isDuration(object)) writeValue(out, Duration.toMillis(object))
  else writeFields(out, object, undefined, depth)
}

/** Throws `MalformedFrame` for a value that has no encoding. */
export const writeValue = (out: FrameWriter, value: unknown, depth = 0): void => {
  switch (typeof value) {
    case "string":
      return writeString(out, value)
    case "number":
      out.u8(value >>> 0 === value ? Tag.U32 : Tag.F64)
      return value >>> 0 === value ? out.u32(value) : out.f64(value)
    case "object":
      return value === null ? out.u8(Tag.Null) : writeObject(out, value, depth)
    case "boolean":
      return out.u8(value ? Tag.True : Tag.False)
    case "undefined":
      return out.u8(Tag.Undefined)
    case "bigint":
      return writeValue(out, Number(value) / 1e6)
    default:
      throw new MalformedFrame(`a ${typeof value} cannot be sent to a node`)
  }
}

/** Limits what is read. The work and the memory of decoding grow with the number of values, not with the bytes. */
export interface Budget {
  /** The most values. Arrays and objects count, the names of fields do not. */
  readonly most: number
  used: number
  /** If false, only a `value` or an `operand` may be bytes. A check for unknown fields would list all their indexes. */
  readonly allowsBytes: boolean
}

const readList = (frame: FrameReader, budget: Budget, depth: number): Array<unknown> => {
  const list: Array<unknown> = []
  for (let left = frame.u32(); left > 0; left--) list.push(read(frame, budget, depth + 1, budget.allowsBytes))
  return list
}

const readString = (frame: FrameReader, tag: number): string => {
  const text = tag === Tag.Text ? frame.utf8(frame.u32()) : words[tag - firstWord]
  if (text === undefined) throw new MalformedFrame("a value has an unknown tag")
  return text
}

/** Errors repeat the name of an unknown field. */
const maxNameLength = 256

const readFields = (frame: FrameReader, budget: Budget, depth: number): object => {
  const object: Record<string, unknown> = {}
  for (let tag = frame.u8(); tag !== Tag.Undefined; tag = frame.u8()) {
    const name = readString(frame, tag)
    if (name === "__proto__" || name.length > maxNameLength) throw new MalformedFrame("a field has an invalid name")
    object[name] = read(frame, budget, depth + 1, budget.allowsBytes || name === "value" || name === "operand")
  }
  return object
}

const read = (frame: FrameReader, budget: Budget, depth: number, mayBeBytes: boolean): unknown => {
  if (++budget.used > budget.most) {
    throw new MalformedFrame(`the call has more than ${budget.most} values; send fewer in one call`)
  }
  if (depth > maxDepth + 1) throw new MalformedFrame(`a value is nested deeper than ${maxDepth} levels`)
  const tag = frame.u8()
  switch (tag) {
    case Tag.Undefined:
      return undefined
    case Tag.Null:
      return null
    case Tag.False:
    case Tag.True:
      return tag === Tag.True
    case Tag.U32:
      return frame.u32()
    case Tag.F64:
      return frame.f64()
    case Tag.Bytes:
      if (!mayBeBytes) throw new MalformedFrame("only values may be bytes")
      return frame.copy(frame.u32())
    case Tag.List:
      return readList(frame, budget, depth)
    case Tag.Fields:
      return readFields(frame, budget, depth)
    default:
      return readString(frame, tag)
  }
}

export const readValue = (
  frame: FrameReader,
  budget: Budget = { most: Infinity, used: 0, allowsBytes: true }
): unknown => read(frame, budget, 0, false)
