/** gRPC puts five bytes before each message: a flag for compression, and the length. */
import { encode } from "./Encode.ts"
import type { MessageName } from "./Messages.ts"
import type { Sent } from "./MessageTypes.ts"

export const prefixBytes = 5

/** Writes the prefix for a message of this length at the start of `bytes`. */
export const writePrefix = (bytes: Buffer, length: number): Buffer => {
  bytes[0] = 0
  bytes.writeUInt32BE(length, 1)
  return bytes
}

/** Encodes a message with its prefix. */
export const frame = <Name extends MessageName>(name: Name, message: Sent<Name>): Buffer => {
  const bytes = encode(name, message, prefixBytes)
  return writePrefix(bytes, bytes.length - prefixBytes)
}
