/**
 * The messages between a replica and the owner. The owner begins with `Welcome`, and the replica answers at once, even
 * if its packet is empty. The version in `redis/owner` also stands for this format.
 *
 * A packet has the size of its header (u32), the header, and the bytes of all `texts`. The header is the messages as
 * JSON, with the length of each text in its place.
 */
import { type Bytes, readBytes, type Request, writeBytes } from "../protocol/Bytes.ts"
import type { ClientState } from "../state/ClientState.ts"

export type ToOwner =
  | { readonly _tag: "Open"; readonly id: number; readonly state: ClientState }
  | { readonly _tag: "Request"; readonly id: number; readonly texts: Request }
  /** The client has read this much more of its output. */
  | { readonly _tag: "Read"; readonly id: number; readonly bytes: number }
  /**
   * The client sends no more. The owner closes it after its last request, or when one blocks. With `hasLeft`, it has
   * given up waiting, and is closed before a blocking pop too.
   */
  | { readonly _tag: "End"; readonly id: number; readonly hasLeft?: boolean | undefined }
  /** The client is gone. */
  | { readonly _tag: "Close"; readonly id: number }
  /** The sender leads the cluster, and is ready to take over. */
  | { readonly _tag: "Resign" }

export interface Output {
  readonly _tag: "Output"
  readonly id: number
  readonly texts: readonly [Bytes]
  /** The number of requests that the text answers. */
  readonly answered: number
  /** The client's state if that has changed. It is null during subscriptions and transactions, which can be large. */
  readonly state?: ClientState | null | undefined
  /** The connection is to be closed: after its output, or at once because the client does not read. */
  readonly close?: "afterOutput" | "now" | undefined
}

export type ToReplica =
  /** With `isSeamless`, nothing was published since the last `Goodbye`, and nothing will be before the answer. */
  | { readonly _tag: "Welcome"; readonly isSeamless: boolean }
  | Output
  /** The owner has resigned. No unanswered request has had an effect. */
  | { readonly _tag: "Goodbye"; readonly states: ReadonlyArray<readonly [id: number, state: ClientState]> }

export const isSubscribed = ({ channels, patterns }: ClientState): boolean => (channels ?? patterns) !== undefined

export const encodePacket = (messages: ReadonlyArray<ToOwner> | ReadonlyArray<ToReplica>): Uint8Array => {
  const texts: Array<Bytes> = []
  let textBytes = 0
  const measure = (text: Bytes): number => {
    texts.push(text)
    textBytes += text.length
    return text.length
  }
  const header = JSON.stringify(messages.map((one) => "texts" in one ? { ...one, texts: one.texts.map(measure) } : one))
  const packet = Buffer.allocUnsafeSlow(4 + header.length + textBytes)
  let offset = packet.writeUInt32BE(header.length) + packet.write(header, 4, "latin1")
  for (const text of texts) {
    writeBytes(packet, offset, text)
    offset += text.length
  }
  return packet
}

/** Throws if the packet is malformed. Only members send packets, so the fields of a message are trusted. */
export const decodePacket = (bytes: Uint8Array): ReadonlyArray<unknown> => {
  const packet = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let offset = 4
  const take = (length: unknown): Bytes => readBytes(packet, offset, offset += length as number)
  const messages = JSON.parse(take(packet.readUInt32BE())) as Array<{ texts?: Array<unknown> }>
  for (const message of messages) if (message.texts !== undefined) message.texts = message.texts.map(take)
  if (offset !== packet.length) throw new RangeError(`a packet has ${packet.length} bytes instead of ${offset}`)
  return messages
}
