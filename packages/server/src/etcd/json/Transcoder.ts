/**
 * Turns the protobuf of responses into JSON as it arrives, so that a message of any size takes little memory.
 *
 * The input is the node's own. Fields keep their order, so the elements of a repeated field must follow each other.
 */
import { prefixBytes } from "../wire/Framing.ts"
import type { Field, Layout } from "../wire/Layout.ts"
import type { Int64 } from "../wire/MessageTypes.ts"

/** A message whose end has not been reached. */
interface Level {
  readonly layout: Layout
  /** A position in the whole input. */
  readonly end: number
  last: Field | null
  /** One bit for the number of each field so far. Those of responses are below 32. */
  seen: number
}

const noBytes = Buffer.alloc(0)

const writeScalar = ({ kind, names }: Field, value: Int64): string => {
  if (kind === "bool") return value === 0 ? "false" : "true"
  const signed = typeof value === "bigint" && kind !== "uint64" ? BigInt.asIntN(64, value) : value
  const name = names?.[Number(signed)]
  if (name !== undefined) return `"${name}"`
  return kind === "enum" || kind === "uint32" ? `${signed}` : `"${signed}"`
}

/** The text before a value of this field. */
const writeName = (level: Level, field: Field): string => {
  const { last } = level
  if (last === field && field.isRepeated) return ","
  if ((level.seen & 1 << field.number) !== 0) throw new Error(`a response has the field ${field.name} in two places`)
  level.seen |= 1 << field.number
  level.last = field
  return `${last === null ? "" : last.isRepeated ? "]," : ","}"${field.name}":${field.isRepeated ? "[" : ""}`
}

export class Transcoder {
  readonly #layout: Layout
  readonly #before: string
  readonly #after: string
  readonly #levels: Array<Level> = []
  /** The input that has not been used. */
  #bytes: Buffer = noBytes
  #at = 0
  /** The position of `#bytes` in the whole input. */
  #offset = 0
  /** The rest of a field of bytes. */
  #valueLeft = 0

  /** Each message of a stream is a line of its own. */
  constructor(layout: Layout, isStream: boolean) {
    this.#layout = layout
    this.#before = isStream ? '{"result":{' : "{"
    this.#after = isStream ? "}\n" : ""
  }

  /** Takes messages with gRPC's prefixes, cut anywhere. Returns as much JSON as they determine. */
  write(piece: Uint8Array): string {
    const rest = this.#bytes
    this.#bytes = rest.length > 0
      ? Buffer.concat([rest, piece])
      : Buffer.from(piece.buffer, piece.byteOffset, piece.length)
    let text = ""
    let done = 0
    for (let next = this.#step(); next !== null; next = this.#step()) {
      text += next
      done = this.#at
    }
    this.#bytes = done === this.#bytes.length ? noBytes : Buffer.from(this.#bytes.subarray(done))
    this.#offset += done
    this.#at = 0
    return text
  }

  /** Returns null if it needs more input. It has then changed nothing but `#at`. */
  #step(): string | null {
    if (this.#valueLeft > 0) return this.#continueValue()
    const level = this.#levels.at(-1)
    if (level === undefined) return this.#beginMessage()
    if (this.#offset + this.#at < level.end) return this.#readField(level)
    this.#levels.pop()
    return (level.last?.isRepeated === true ? "]}" : "}") + (this.#levels.length === 0 ? this.#after : "")
  }

  #beginMessage(): string | null {
    if (this.#bytes.length - this.#at < prefixBytes) return null
    this.#at += prefixBytes
    this.#enter(this.#layout, this.#bytes.readUInt32BE(this.#at - 4))
    return this.#before
  }

  #enter(layout: Layout, length: number): void {
    this.#levels.push({ layout, end: this.#offset + this.#at + length, last: null, seen: 0 })
  }

  #readField(level: Level): string | null {
    const tag = this.#readVarint()
    const value = this.#readVarint()
    if (tag === null || value === null) return null
    const field = level.layout.byNumber[Number(tag) >>> 3]
    if (field === undefined) throw new Error(`a response has the unknown tag ${tag}`)
    if (value === 0 && field.message === null && !field.isRepeated && !field.isOneOf) return ""
    if (!field.isDelimited) return writeName(level, field) + writeScalar(field, value)
    const length = Number(value)
    if (field.message !== null) {
      this.#enter(field.message, length)
      return `${writeName(level, field)}{`
    }
    if (field.kind === "bytes") {
      this.#valueLeft = length
      return writeName(level, field) + (length === 0 ? '""' : '"')
    }
    if (this.#bytes.length - this.#at < length) return null
    return writeName(level, field) + JSON.stringify(this.#bytes.toString("utf8", this.#at, this.#at += length))
  }

  #continueValue(): string | null {
    const present = this.#bytes.length - this.#at
    // Only the last piece of base64 may have padding.
    const length = this.#valueLeft <= present ? this.#valueLeft : present - present % 3
    if (length === 0) return null
    this.#valueLeft -= length
    return this.#bytes.toString("base64", this.#at, this.#at += length) + (this.#valueLeft === 0 ? '"' : "")
  }

  /** Up to seven bytes give a number, more an unsigned bigint. */
  #readVarint(): Int64 | null {
    const [bytes, start] = [this.#bytes, this.#at]
    do if (this.#at >= bytes.length) return null
    while (bytes[this.#at++]! > 127)
    if (this.#at - start > 7) {
      return bytes.subarray(start, this.#at).reduceRight((sum, byte) => sum << 7n | BigInt(byte & 127), 0n)
    }
    let value = 0
    for (let at = this.#at - 1; at >= start; at--) value = value * 128 + (bytes[at]! & 127)
    return value
  }
}
