/** A response that may be too large for memory. Its length is known, but parts of it are read while it is sent. */
import { Effect, Stream } from "effect"
import type { Call } from "../calls/Method.ts"
import { pieceBytes } from "../calls/Outbox.ts"
import type { Failure } from "../calls/Status.ts"
import { prefixBytes, writePrefix } from "../wire/Framing.ts"
import type { MessageName } from "../wire/Messages.ts"

/** Fields of a protobuf message. */
export interface Encoded {
  readonly length: number
  readonly parts: ReadonlyArray<Uint8Array | Stream.Stream<Uint8Array, Failure>>
}

/** A response up to this size is copied into one buffer. */
export const smallBytes: number = 64 * 1024

export const join = (all: ReadonlyArray<Encoded | Uint8Array>): Encoded => ({
  length: all.reduce((sum, { length }) => sum + length, 0),
  parts: all.flatMap((one) => ArrayBuffer.isView(one) ? [one] : one.parts)
})

/** A message as a field of another one. The number must be below 16. */
export const nest = (number: number, message: Encoded): Encoded => {
  const head = [number * 8 + 2]
  let rest = message.length
  for (; rest > 127; rest = Math.floor(rest / 128)) head.push(rest % 128 + 128)
  return join([Uint8Array.from([...head, rest]), message])
}

/** The call's share of memory counts a piece until the client has taken it. */
const cut = (bytes: Uint8Array): Stream.Stream<Uint8Array> =>
  Stream.fromArray(
    Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, i) =>
      bytes.subarray(i * pieceBytes, (i + 1) * pieceBytes))
  )

export const sendEncoded = (call: Call<MessageName>, { length, parts }: Encoded): Effect.Effect<void, Failure> => {
  if (length <= smallBytes && parts.every((part) => ArrayBuffer.isView(part))) {
    return Effect.sync(() => {
      call.sendFramed(writePrefix(Buffer.concat([new Uint8Array(prefixBytes), ...parts]), length))
    })
  }
  const pieces = Stream.flatMap(Stream.fromArray(parts), (part) => ArrayBuffer.isView(part) ? cut(part) : part)
  return call.sendPieces(length, pieces)
}
