/**
 * Small rows, stored as JSON with a version and a checksum: an environment's owner, term and vote, the state's
 * position.
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 1 | row version, 1 |
 * | 1 | … | JSON |
 * | end - 4 | 4 | CRC-32, little-endian, of the row's name in UTF-8 and everything before |
 */
import { untrustedData } from "@distkv/core/internal"
import { Schema } from "effect"
import { crc32 } from "node:zlib"
import { describeCause } from "../io/Failure.ts"

const rowVersion = 1

/** A row with a fixed key, and its codec. */
export interface SmallRow<A> {
  /** The row's name in UTF-8. */
  readonly key: Buffer
  readonly encode: (value: A) => Buffer
  /** Throws `StorageFailed` if the bytes are damaged. */
  readonly decodeUnsafe: (bytes: Uint8Array) => A
}

export const smallRow = <A, Encoded>(name: string, schema: Schema.Codec<A, Encoded>): SmallRow<A> => {
  const key = Buffer.from(name)
  const codec = Schema.fromJsonString(Schema.toCodecJson(schema))
  const encode = Schema.encodeSync(codec)
  const decode = Schema.decodeUnknownSync(codec)
  const damaged = (why: string) => untrustedData(`the row "${name}" is damaged: ${why}`)
  return {
    key,
    encode: (value) => {
      const bytes = Buffer.from(`\u0000${encode(value)}\u0000\u0000\u0000\u0000`)
      bytes[0] = rowVersion
      const end = bytes.length - 4
      bytes.writeUInt32LE(crc32(bytes.subarray(0, end), crc32(key)), end)
      return bytes
    },
    decodeUnsafe: (bytes) => {
      const row = Buffer.from(bytes)
      const end = row.length - 4
      if (end < 1) throw damaged("it is too short")
      if (row.readUInt32LE(end) !== crc32(row.subarray(0, end), crc32(key))) throw damaged("its checksum is wrong")
      if (row[0] !== rowVersion) throw damaged(`its version ${row[0]} is not known`)
      try {
        return decode(row.toString("utf8", 1, end))
      } catch (cause) {
        throw damaged(describeCause(cause))
      }
    }
  }
}
