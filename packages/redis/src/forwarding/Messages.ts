/**
 * The messages between a replica and the owner. The owner begins with `Welcome`, and the replica answers at once, even
 * if its packet is empty. The version in `redis/owner` also stands for this format. Version 0.5.0 ignores the
 * fields and messages that it does not know, if such a message has no `id`.
 *
 * A packet has the size of its header (u32), the header, and the bytes of all `texts`. The header is the messages as
 * JSON, with the length of each text in its place.
 */
import { type Bytes, readBytes, type Request, writeBytes } from "../protocol/Bytes.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"

/** The first message of a replica. All its connections are opened in the same packet. */
export interface Hello {
  readonly _tag: "Hello"
  readonly run: Bytes
  /** True if an owner has told it so. The run must then be in the journal. */
  readonly isRegistered: boolean
  readonly outageTimeoutMs: number
}

/** The requests of a connection have numbers from 1, and follow this message without them. */
export interface Open {
  readonly _tag: "Open"
  readonly id: number
  readonly state: ClientState
  /** The number of the last request that was answered. */
  readonly answered?: number | undefined
  /** The number of the last request that an earlier owner may have executed. */
  readonly inDoubt?: number | undefined
  /** It has missed messages, and gets no more. */
  readonly hasGap?: boolean | undefined
}

export type ToOwner =
  | Hello
  /** The replica has got so many `Output`s on this channel. */
  | { readonly _tag: "Confirm"; readonly outputs: number }
  /** The replica's run ends. */
  | { readonly _tag: "Leave" }
  | Open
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

/** It has the client's state if that has changed. */
export interface Output extends StateChange {
  readonly _tag: "Output"
  readonly id: number
  readonly texts: readonly [Bytes]
  /** The number of requests that the text answers. */
  readonly answered: number
  /** The replies are stored ones, and show a subscriber, which may have missed messages since. */
  readonly hasGap?: boolean | undefined
  /** The connection is to be closed: after its output, or at once because the client does not read. */
  readonly close?: "afterOutput" | "now" | undefined
}

export interface Welcome {
  readonly _tag: "Welcome"
  /** Nothing was published since the last `Goodbye`, and nothing will be before the answer. */
  readonly isSeamless: boolean
  readonly clusterId?: string | undefined
  /** It stores the replies of registered runs, and answers the `Hello` of any other run. */
  readonly storesReplies?: boolean | undefined
}

/**
 * - `registered`: The owner stores the run's replies from now on.
 * - `postponed`: It serves the run without that, until the disk has room.
 * - `unknown`: The run has been registered, but is not in the journal. Nothing of this channel is executed.
 */
export interface Registration {
  readonly _tag: "Registration"
  readonly outcome: "registered" | "postponed" | "unknown"
}

export type ToReplica =
  | Welcome
  | Registration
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
