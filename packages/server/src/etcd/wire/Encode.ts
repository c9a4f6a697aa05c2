/**
 * Writes protobuf in two passes: the first measures, the second fills a buffer of exactly that size.
 *
 * The bytes of two messages, one after the other, are one message with the elements of both. So a large message can be
 * encoded in pieces.
 */
import { isByteArray } from "@distkv/core/internal"
import { type Field, type Layout, layouts } from "./Layout.ts"
import type { MessageName } from "./Messages.ts"
import type { Int64, Sent } from "./MessageTypes.ts"

type Message = Readonly<Record<string, unknown>>

/** The lengths of texts and nested messages, in the order in which they are written. */
const lengths: Array<number> = []
let next = 0
let out: Buffer = Buffer.alloc(0)
let at = 0
const nothing = out

const measureVarint = (value: Int64): number => {
  if (value < 0) return 10
  let size = 1
  if (typeof value === "bigint") { for (; value > 127n; value >>= 7n) size++ }
  else for (let limit = 128; value >= limit; limit *= 128) size++
  return size
}

const writeVarint = (value: Int64): void => {
  if (typeof value === "number" && value >= 0) {
    // `&` is exact for the low bits of any safe integer.
    for (; value > 127; value = Math.floor(value / 128)) out[at++] = value & 127 | 128
    out[at++] = value
    return
  }
  let rest = BigInt.asUintN(64, BigInt(value))
  for (; rest > 127n; rest >>= 7n) out[at++] = Number(rest & 127n) | 128
  out[at++] = Number(rest)
}

const isLeftOut = (field: Field, value: unknown): boolean => {
  if (value === undefined) return true
  if (field.isOneOf || field.kind === "message") return false
  return field.isDelimited
    ? (value as string | Uint8Array).length === 0
    : value === 0 || value === false || value === 0n
}

const measureValue = (field: Field, value: unknown): number => {
  const tag = field.number < 16 ? 1 : 2
  if (!field.isDelimited) return tag + (typeof value === "boolean" ? 1 : measureVarint(value as Int64))
  if (isByteArray(value)) return tag + measureVarint(value.length) + value.length
  const place = next++
  // The place is filled before later ones, so that the array has no holes.
  lengths[place] = 0
  const length = typeof value === "string" ? Buffer.byteLength(value) : measureMessage(field.message!, value as Message)
  lengths[place] = length
  return tag + measureVarint(length) + length
}

const measureMessage = (layout: Layout, message: Message): number => {
  let size = 0
  for (const field of layout.fields) {
    const value = message[field.name]
    if (!field.isRepeated) size += isLeftOut(field, value) ? 0 : measureValue(field, value)
    else if (value !== undefined) { for (const one of value as Array<unknown>) size += measureValue(field, one) }
  }
  return size
}

const writeValue = (field: Field, value: unknown): void => {
  writeVarint(field.number * 8 + (field.isDelimited ? 2 : 0))
  if (!field.isDelimited) return writeVarint(typeof value === "boolean" ? Number(value) : value as Int64)
  if (isByteArray(value)) {
    writeVarint(value.length)
    out.set(value, at)
    at += value.length
    return
  }
  writeVarint(lengths[next++]!)
  if (typeof value === "string") at += out.write(value, at)
  else writeMessage(field.message!, value as Message)
}

const writeMessage = (layout: Layout, message: Message): void => {
  for (const field of layout.fields) {
    const value = message[field.name]
    if (!field.isRepeated) {
      if (!isLeftOut(field, value)) writeValue(field, value)
    } else if (value !== undefined) { for (const one of value as Array<unknown>) writeValue(field, one) }
  }
}

/** The size of a message in bytes. */
export const measure = <Name extends MessageName>(name: Name, message: Sent<Name>): number => {
  next = 0
  return measureMessage(layouts[name], message)
}

/** The first `room` bytes of the result are left for the caller to fill. */
export const encode = <Name extends MessageName>(name: Name, message: Sent<Name>, room = 0): Buffer => {
  const bytes = out = Buffer.allocUnsafe(room + measure(name, message))
  at = room
  next = 0
  writeMessage(layouts[name], message)
  out = nothing
  return bytes
}
