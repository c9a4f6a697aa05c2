/**
 * Reads protobuf. Fields of bytes are views of the input.
 *
 * `effect/protobuf` is not used: it is experimental, and missing in the oldest Effect that distkv supports.
 */
import { type Field, type Layout, layouts, noElements } from "./Layout.ts"
import type { MessageName } from "./Messages.ts"
import type { Int64, Received } from "./MessageTypes.ts"

export class Malformed extends Error {}

/** A txn may nest 128 times, and each level is two messages. */
const maxDepth = 300
/** An empty message takes two bytes on the wire, and about a hundred in memory. */
const defaultMaxElements = 16_384

const wireType = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const

const text = new TextDecoder("utf-8", { ignoreBOM: true })

type Message = Record<string, unknown>

class Reader {
  readonly #bytes: Uint8Array
  #at = 0
  #elementsLeft: number

  constructor(bytes: Uint8Array, maxElements: number) {
    this.#bytes = bytes
    this.#elementsLeft = maxElements
  }

  /** A message that occurs twice is merged, so `message` may have fields already. */
  readMessage(layout: Layout, message: Message, end: number, depth: number): Message {
    if (depth > maxDepth) throw new Malformed("messages are nested too deeply")
    while (this.#at < end) {
      const tag = this.#readVarint(end)
      if (typeof tag !== "number" || tag < 8 || tag > 0xffff_ffff) throw new Malformed("a field has an invalid number")
      const field = layout.byNumber[tag >>> 3]
      const type = tag & 7
      if (field === undefined) this.#skip(type, end)
      else if (type === (field.isDelimited ? wireType.delimited : wireType.varint)) {
        this.#store(layout, message, field, this.#readValue(field, message, end, depth))
      } else if (field.isRepeated && type === wireType.delimited) {
        const last = this.#readEnd(end)
        while (this.#at < last) this.#store(layout, message, field, this.#readValue(field, message, last, depth))
      } else throw new Malformed(`the field ${field.name} has the wrong wire type`)
    }
    return message
  }

  #store(layout: Layout, message: Message, field: Field, value: unknown): void {
    if (field.isRepeated) {
      if (--this.#elementsLeft < 0) throw new Malformed("the message has too many elements")
      if (message[field.name] === noElements) message[field.name] = [value]
      else (message[field.name] as Array<unknown>).push(value)
      return
    }
    if (field.isOneOf) { for (const other of layout.fields) if (other.isOneOf) message[other.name] = undefined }
    message[field.name] = value
  }

  #readValue(field: Field, owner: Message, end: number, depth: number): unknown {
    const { kind, message: layout } = field
    if (!field.isDelimited) {
      const value = this.#readVarint(end)
      if (kind === "bool") return value !== 0
      if (typeof value === "number") return kind === "uint32" ? value >>> 0 : kind === "enum" ? value | 0 : value
      return narrow(kind, value)
    }
    const last = this.#readEnd(end)
    if (layout !== null) {
      const earlier = field.isRepeated ? undefined : owner[field.name] as Message | undefined
      return this.readMessage(layout, earlier ?? { ...layout.blank }, last, depth + 1)
    }
    const bytes = this.#bytes.subarray(this.#at, this.#at = last)
    return kind === "string" ? text.decode(bytes) : bytes
  }

  /** Up to seven bytes give a number, more an unsigned bigint. */
  #readVarint(end: number): Int64 {
    const bytes = this.#bytes
    let value = 0
    for (let factor = 1; factor < 2 ** 49; factor *= 128) {
      if (this.#at >= end) throw new Malformed("a number is cut off")
      const byte = bytes[this.#at++]!
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
    let large = BigInt(value)
    for (let shift = 49n; shift < 70n; shift += 7n) {
      if (this.#at >= end) throw new Malformed("a number is cut off")
      const byte = bytes[this.#at++]!
      large |= BigInt(byte & 127) << shift
      if (byte < 128) return shrink(BigInt.asUintN(64, large))
    }
    throw new Malformed("a number has more than ten bytes")
  }

  /** Reads a length, and returns the end of its bytes. */
  #readEnd(end: number): number {
    const length = this.#readVarint(end)
    if (length > end - this.#at) throw new Malformed("a field is longer than its message")
    return this.#at + Number(length)
  }

  #skip(type: number, end: number): void {
    if (type === wireType.varint) this.#readVarint(end)
    else if (type === wireType.delimited) this.#at = this.#readEnd(end)
    else if (type === wireType.fixed64 || type === wireType.fixed32) this.#at += type === wireType.fixed64 ? 8 : 4
    else throw new Malformed(`the wire type ${type} is not supported`)
    if (this.#at > end) throw new Malformed("a field is longer than its message")
  }
}

/** A bigint as a number, if that is exact. */
export const shrink = (value: bigint): Int64 => Number.isSafeInteger(Number(value)) ? Number(value) : value

const narrow = (kind: Field["kind"], unsigned: bigint): Int64 => {
  if (kind === "uint64") return unsigned
  if (kind === "uint32") return Number(BigInt.asUintN(32, unsigned))
  if (kind === "enum") return Number(BigInt.asIntN(32, unsigned))
  const signed = BigInt.asIntN(64, unsigned)
  return kind === "id" ? shrink(signed) : Number(signed)
}

/** `maxElements` limits the elements of all repeated fields together. */
export const decode = <Name extends MessageName>(
  name: Name,
  bytes: Uint8Array,
  maxElements: number = defaultMaxElements
): Received<Name> | Malformed => {
  const layout = layouts[name]
  try {
    return new Reader(bytes, maxElements).readMessage(layout, { ...layout.blank }, bytes.length, 0) as Received<Name>
  } catch (thrown) {
    if (thrown instanceof Malformed) return thrown
    throw thrown
  }
}
