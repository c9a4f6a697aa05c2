/**
 * Encodes and decodes the packets between a replica and the owner. A packet is a sequence of parts, and the first byte
 * tells their kind. Numbers are big-endian, and a text is its size (u32) and its bytes.
 *
 *     first byte   part
 *     below 0x80   the size of a header (u32), the header, and the bytes of all `texts`. The header is a list of
 *                  messages as JSON, with the size of each text in its place.
 *     0x80         `Reads`
 *     0x81         `Request`: id (f64), the number of texts (u32), the texts
 *     0x82, 0x83   `Output` with nothing but replies, ordinary or early: id (f64), answered (u32), the text
 *     0x84         `Confirm`: outputs (f64), earlyOutputs (f64)
 */
import { readBytes, writeBytes } from "../protocol/Bytes.ts"
import { allocate, joinBytes } from "../protocol/joinBytes.ts"
import { largeBytes, release } from "../protocol/LargeBuffers.ts"
import type { Output, Receipt, Text, ToOwner, ToReplica } from "./Messages.ts"

type Message = ToOwner<Text> | ToReplica | Receipt

export class MalformedPacket extends Error {
  override readonly name = "MalformedPacket"
}

const Code = { reads: 0x80, request: 0x81, output: 0x82, earlyOutput: 0x83, confirm: 0x84 } as const
/** The code, the id and a count. */
const headBytes = 13
const confirmBytes = 17

const hasOnlyReplies = ({ close, hasGap, partial, published, state }: Output): boolean =>
  close === undefined && hasGap === undefined && partial === undefined && published === undefined && state === undefined

/** Returns 0 for a message that has no binary form. */
const measureBinary = (message: Message): number => {
  if (message._tag === "Reads") return 1
  if (message._tag === "Confirm") return confirmBytes
  if (message._tag === "Output") return hasOnlyReplies(message) ? headBytes + 4 + message.texts[0].length : 0
  if (message._tag !== "Request") return 0
  let bytes = headBytes
  for (const text of message.texts) bytes += 4 + text.length
  return bytes
}

/** The functions that write return the offset after what they have written. */
const writeText = (packet: Buffer, at: number, text: Text): number => {
  if (typeof text === "string") writeBytes(packet, at, text)
  else packet.set(text, at)
  return at + text.length
}

const writeBinary = (packet: Buffer, at: number, message: Message): number => {
  if (message._tag === "Confirm") {
    packet[at] = Code.confirm
    return packet.writeDoubleBE(message.earlyOutputs ?? 0, packet.writeDoubleBE(message.outputs, at + 1))
  }
  if (message._tag !== "Request" && message._tag !== "Output") {
    packet[at] = Code.reads
    return at + 1
  }
  const isRequest = message._tag === "Request"
  packet[at] = isRequest ? Code.request : message.isEarly === true ? Code.earlyOutput : Code.output
  at = packet.writeDoubleBE(message.id, at + 1)
  at = packet.writeUInt32BE(isRequest ? message.texts.length : message.answered, at)
  for (const text of message.texts) at = writeText(packet, packet.writeUInt32BE(text.length, at), text)
  return at
}

class JsonPart {
  readonly bytes: number
  readonly #header: string
  readonly #texts: Array<Text> = []

  constructor(messages: ReadonlyArray<Message>) {
    const measure = (text: Text): number => {
      this.#texts.push(text)
      return text.length
    }
    this.#header = JSON.stringify(
      messages.map((one) => "texts" in one ? { ...one, texts: one.texts.map(measure) } : one)
    )
    this.bytes = this.#texts.reduce((sum, { length }) => sum + length, 4 + this.#header.length)
  }

  write(packet: Buffer, at: number): number {
    at = writeText(packet, packet.writeUInt32BE(this.#header.length, at), this.#header)
    for (const text of this.#texts) at = writeText(packet, at, text)
    return at
  }
}

/** A packet without messages still has a part, since a channel would not carry an empty one. */
export const encodePacket = (messages: ReadonlyArray<Message>): Uint8Array => {
  const parts: Array<Message | JsonPart> = []
  let bytes = 0
  let next = 0
  do {
    const binaryBytes = next < messages.length ? measureBinary(messages[next]!) : 0
    if (binaryBytes > 0) {
      parts.push(messages[next++]!)
      bytes += binaryBytes
      continue
    }
    const first = next
    while (next < messages.length && measureBinary(messages[next]!) === 0) next++
    const part = new JsonPart(messages.slice(first, next))
    parts.push(part)
    bytes += part.bytes
  } while (next < messages.length)
  const packet = allocate(bytes)
  let at = 0
  for (const part of parts) at = part instanceof JsonPart ? part.write(packet, at) : writeBinary(packet, at, part)
  return packet
}

/** Recognises the first message of a packet without decoding it, if that is JSON. */
const beginsWith = (tag: string): (packet: Uint8Array) => boolean => {
  const header = Buffer.from(`[{"_tag":"${tag}"`)
  return (packet) => packet[0]! < Code.reads && header.every((byte, i) => packet[4 + i] === byte)
}

export const hasReads = (packet: Uint8Array): boolean => packet[0] === Code.reads
export const isReceipt: (packet: Uint8Array) => boolean = beginsWith("Receipt")
export const isRoster: (packet: Uint8Array) => boolean = beginsWith("Roster")

const reads: Message = { _tag: "Reads" }

/** Checks the structure of a packet. Only members send packets, so the other fields of a message are trusted. */
class PacketReader {
  /** True if a text is a view of the packet. */
  isKept = false
  readonly #packet: Buffer
  readonly #keepsBuffers: boolean
  #at = 0

  constructor(bytes: Uint8Array, keepsBuffers: boolean) {
    this.#packet = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#keepsBuffers = keepsBuffers
  }

  readMessages(): Array<unknown> {
    const messages: Array<unknown> = []
    do {
      const code = this.#packet[this.#at] ?? this.#fail("is empty")
      if (code < Code.reads) this.#readJson(messages)
      else messages.push(this.#readBinary(code))
    } while (this.#at < this.#packet.length)
    return messages
  }

  #readBinary(code: number): ToOwner<Text> | ToReplica<Text> | Receipt {
    this.#at++
    if (code === Code.reads) return reads
    if (code === Code.confirm) return { _tag: "Confirm", outputs: this.#readNumber(), earlyOutputs: this.#readNumber() }
    if (code > Code.confirm) this.#fail(`has the unknown code ${code}`)
    const id = this.#readNumber()
    const count = this.#readSize()
    if (code !== Code.request) {
      const isEarly = code === Code.earlyOutput || undefined
      return { _tag: "Output", id, texts: [this.#readText(this.#readSize())], answered: count, isEarly }
    }
    const texts: Array<Text> = []
    while (texts.length < count) texts.push(this.#readText(this.#readSize()))
    return { _tag: "Request", id, texts }
  }

  #readJson(messages: Array<unknown>): void {
    const header = this.#parse(readBytes(this.#packet, this.#skip(this.#readSize()), this.#at))
    if (!Array.isArray(header)) this.#fail("has a header that is no list")
    for (const message of header as Array<{ readonly _tag?: unknown; texts?: unknown } | null>) {
      if (typeof message?._tag !== "string") this.#fail("has a message without a tag")
      const { texts } = message
      if (Array.isArray(texts) && texts.every((size) => Number.isInteger(size) && size >= 0)) {
        message.texts = texts.map((size: number) => this.#readText(size))
      } else if (texts !== undefined) this.#fail("has texts without sizes")
      messages.push(message)
    }
  }

  #parse(header: string): unknown {
    try {
      return JSON.parse(header)
    } catch {
      return this.#fail("has a header that is no JSON")
    }
  }

  #readNumber(): number {
    const number = this.#packet.readDoubleBE(this.#skip(8))
    return Number.isSafeInteger(number) ? number : this.#fail("has a number that is no integer")
  }

  #readSize(): number {
    return this.#packet.readUInt32BE(this.#skip(4))
  }

  /** A large text that is most of its packet stays in it. Any other one would keep it all in memory. */
  #readText(size: number): Text {
    const packet = this.#packet
    const start = this.#skip(size)
    if (size < largeBytes || !this.#keepsBuffers) return readBytes(packet, start, this.#at)
    if (size < 0.75 * packet.length) return joinBytes([packet.subarray(start, this.#at)])
    this.isKept = true
    return packet.subarray(start, this.#at)
  }

  /** Returns the offset of the skipped bytes. */
  #skip(bytes: number): number {
    if (bytes > this.#packet.length - this.#at) this.#fail("ends too early")
    this.#at += bytes
    return this.#at - bytes
  }

  #fail(flaw: string): never {
    throw new MalformedPacket(`a packet of ${this.#packet.length} bytes ${flaw} (at byte ${this.#at})`)
  }
}

const decode = (bytes: Uint8Array, keepsBuffers: boolean): ReadonlyArray<unknown> => {
  const reader = new PacketReader(bytes, keepsBuffers)
  const messages = reader.readMessages()
  if (!reader.isKept) release(bytes)
  return messages
}

/** Uses the packet up. It throws nothing but `MalformedPacket`. */
export const decodePacket = (bytes: Uint8Array): ReadonlyArray<unknown> => decode(bytes, false)

/** The same for a replica, which gets large texts as buffers. */
export const decodeAnswers = (bytes: Uint8Array): ReadonlyArray<ToReplica<Text>> =>
  decode(bytes, true) as ReadonlyArray<ToReplica<Text>>
