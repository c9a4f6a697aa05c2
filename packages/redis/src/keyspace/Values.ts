/** The six types of values. Commands read them directly, and change them only through `Database.change`. */
import type { Bytes } from "../protocol/Bytes.ts"
import { ChunkedList } from "./ChunkedList.ts"
import { Dictionary, type Undo } from "./Dictionary.ts"

/** A string of which parts are overwritten, as by `SETBIT` or `APPEND`. It is read like a plain one. */
export class MutableString {
  readonly type = "string"
  length = 0
  /** It has only zeros after `length`. */
  private buffer: Buffer = Buffer.alloc(0)

  constructor(bytes: Bytes) {
    this.write(0, bytes)
  }

  slice(start: number = 0, end: number = this.length): Bytes {
    return this.buffer.toString("latin1", Math.min(start, this.length), Math.min(end, this.length))
  }

  write(offset: number, bytes: Bytes): Undo {
    const { length } = this
    const end = offset + bytes.length
    const overwritten = this.slice(offset, end)
    if (end > this.buffer.length) this.resize(Math.max(end, Math.ceil(length * 1.5)))
    this.buffer.write(bytes, offset, "latin1")
    this.length = Math.max(length, end)
    return () => {
      this.buffer.fill(0, offset, end).write(overwritten, offset, "latin1")
      this.length = length
      if (this.buffer.length > 2 * length) this.resize(length)
    }
  }

  private resize(capacity: number): void {
    const resized = Buffer.alloc(capacity)
    this.buffer.copy(resized)
    this.buffer = resized
  }
}

/** Up to this size, Redis may store a value compactly. Programs have come to rely on the order of such a hash. */
export const smallSize = 128

export class Hash extends Dictionary<Bytes> {
  readonly type = "hash"
  protected override readonly orderedSize: number = smallSize
}

export class MemberSet extends Dictionary<true> {
  readonly type = "set"
}

export class List extends ChunkedList<Bytes> {
  readonly type = "list"
}

export interface Scored {
  readonly member: Bytes
  readonly score: number
}

export const ranksBefore = (a: Scored, b: Scored): boolean =>
  a.score < b.score || (a.score === b.score && a.member < b.member)

export class SortedSet extends Dictionary<Scored> {
  readonly type = "zset"
  readonly order: ChunkedList<Scored> = new ChunkedList()
}

/** The milliseconds in the upper 64 bits, and the sequence number in the lower 64. */
export type StreamId = bigint

export interface StreamEntry {
  readonly id: StreamId
  /** Names and values alternate. */
  readonly fields: Array<Bytes>
}

/** What a stream remembers of entries that may be gone. */
export interface StreamHistory {
  readonly lastId: StreamId
  readonly maxDeletedId: StreamId
  readonly added: number
}

export class Stream extends ChunkedList<StreamEntry> {
  readonly type = "stream"
  history: StreamHistory = { lastId: 0n, maxDeletedId: 0n, added: 0 }
}

export interface ValueTypes {
  readonly string: Bytes | MutableString
  readonly hash: Hash
  readonly set: MemberSet
  readonly list: List
  readonly zset: SortedSet
  readonly stream: Stream
}

export type TypeName = keyof ValueTypes
export type Value = ValueTypes[TypeName]

export const typeOf = (value: Value): TypeName => typeof value === "string" ? "string" : value.type
