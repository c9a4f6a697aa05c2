/** Estimates of the bytes that V8 needs. They depend only on the keys' contents, so all replicas get the same sum. */
import type { Bytes } from "../protocol/Bytes.ts"
import type { Effect } from "./Effect.ts"
import { contentBytesOfPacked, isSmall, sizeOfPacked } from "./Packing.ts"
import type { Stream } from "./Stream.ts"
import type { StreamEntry } from "./StreamBlock.ts"
import type { Entry, TypeName } from "./Values.ts"

const keyBytes = 160
const packedValueBytes = 32

/** The bytes of an empty value, and those of each item beside its strings: as an object, and packed. */
const layouts: Record<TypeName, { readonly empty: number; readonly item: number; readonly packedItem: number }> = {
  string: { empty: 0, item: 0, packedItem: 0 },
  hash: { empty: 240, item: 64, packedItem: 2 },
  set: { empty: 240, item: 56, packedItem: 1 },
  list: { empty: 200, item: 24, packedItem: 1 },
  zset: { empty: 440, item: 112, packedItem: 9 },
  stream: { empty: 280, item: 112, packedItem: 6 }
}

/** What an effect takes in an image beside a stream's fields. */
const storedEntryBytes = 18

export const sizeOfItem = (item: Bytes): number => layouts.list.item + item.length
export const sizeOfScript = (source: Bytes): number => 1024 + source.length

export const sizeOfGroup = (name: Bytes): number => 800 + name.length
/** These two include the names that their effects repeat, so that an image is no larger than the memory. */
export const sizeOfConsumer = (group: Bytes, name: Bytes): number => 400 + group.length + name.length
export const sizeOfPending = (group: Bytes, consumer: Bytes): number => 128 + group.length + consumer.length

export const sizeOfEntry = ({ fields }: Pick<StreamEntry, "fields">): number =>
  fields.reduce((sum, field) => sum + sizeOfItem(field), layouts.stream.item)

/** The sums for some keys. */
export class Usage {
  /** The memory that they take. */
  bytes = 0
  /** Roughly the most that they take in an image. */
  imageBytes = 0

  /** Adds a key, or subtracts it. */
  count({ key, type, value }: Entry, sign: 1 | -1): void {
    const { empty, item, packedItem } = layouts[type]
    const base = keyBytes + key.length
    if (typeof value !== "string" && value.type === "stream") {
      return this.countStream(base + empty + value.groupBytes, value, sign)
    }
    if (typeof value !== "string" && value.type === "string") return this.add(sign, base + value.length)
    if (type === "string") return this.add(sign, base + (value as Bytes).length)
    const size = typeof value === "string" ? sizeOfPacked(value) : value.size
    const content = typeof value === "string" ? contentBytesOfPacked(value) : value.contentBytes
    const unpacked = base + empty + size * item + content
    this.add(sign, isSmall(size, content) ? base + packedValueBytes + size * packedItem + content : unpacked)
  }

  private countStream(base: number, { contentBytes, fieldCount, sharedBytes, size }: Stream, sign: 1 | -1): void {
    const { packedItem } = layouts.stream
    const fields = base + fieldCount + contentBytes
    this.add(sign, fields + size * packedItem - sharedBytes, fields + size * storedEntryBytes)
  }

  private add(sign: 1 | -1, bytes: number, imageBytes: number = bytes): void {
    this.bytes += sign * bytes
    this.imageBytes += sign * imageBytes
  }
}

/** What an effect counts toward the limit of one command. */
export const sizeOfEffect = (effect: Effect): number => {
  let size = 96
  for (let i = 1; i < effect.length; i++) {
    const field = effect[i]
    if (typeof field === "string") size += field.length
    else if (Array.isArray(field)) size += sizeOfEntry({ fields: field })
  }
  return size
}
