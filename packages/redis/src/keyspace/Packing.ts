/**
 * Keeps a small hash, set, list or sorted set as one flat string. As objects, a job's hash takes five times its bytes.
 * The items keep their positions, so no command can tell that a value was packed. Such strings are never stored.
 *
 * The string has the number of items (u8), their `contentBytes` (u16), and then the items as in `Fields.ts`.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { FieldWriter, readPacked } from "./Fields.ts"
import { type Collection, Hash, List, MemberSet, ranksBefore, smallSize, SortedSet, type TypeName } from "./Values.ts"

/** Unpacking a larger value for each command would be slow, and would save little. */
export const mostPackedBytes = 8192

const writer = new FieldWriter()

export const isSmall = (size: number, contentBytes: number): boolean =>
  size <= smallSize && contentBytes <= mostPackedBytes

export const sizeOfPacked = (packed: Bytes): number => packed.charCodeAt(0)
export const contentBytesOfPacked = (packed: Bytes): number => packed.charCodeAt(1) << 8 | packed.charCodeAt(2)

/** The value must be small. */
export const pack = (value: Collection): Bytes => {
  writer.writeByte(value.size)
  writer.writeByte(value.contentBytes >> 8)
  writer.writeByte(value.contentBytes & 0xff)
  const names = value.type === "list" ? value.slice() : value.names
  for (let i = 0; i < names.length; i++) {
    writer.writeBytes(names[i]!)
    if (value.type === "hash") writer.writeBytes(value.values[i]!)
    else if (value.type === "zset") writer.writeDouble(value.values[i]!.score)
  }
  return writer.takeString()
}

export const createCollection = (type: TypeName): Collection =>
  type === "hash" ? new Hash() : type === "set" ? new MemberSet() : type === "list" ? new List() : new SortedSet()

export const unpack = (type: TypeName, packed: Bytes): Collection => {
  const [value, reader] = [createCollection(type), readPacked(packed)]
  const size = reader.readByte()
  value.contentBytes = reader.readByte() << 8 | reader.readByte()
  for (let i = 0; i < size; i++) {
    const name = reader.readBytes()
    if (value.type === "hash") value.add(name, reader.readBytes())
    else if (value.type === "set") value.add(name, true)
    else if (value.type === "list") value.insert(i, name)
    else {
      const scored = { member: name, score: reader.readDouble() }
      value.add(name, scored)
      value.order.insertSorted(scored, ranksBefore)
    }
  }
  return value
}
