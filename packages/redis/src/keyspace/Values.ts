/** The six types of values. Commands read them directly, and change them only through `Database.change`. */
import type { Bytes } from "../protocol/Bytes.ts"
import { ChunkedList } from "./ChunkedList.ts"
import { Dictionary } from "./Dictionary.ts"
import type { Stream } from "./Stream.ts"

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

  /** Returns a function that takes the write back. */
  write(offset: number, bytes: Bytes): () => void {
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
  contentBytes = 0
  protected override readonly orderedSize: number = smallSize
}

export class MemberSet extends Dictionary<true> {
  readonly type = "set"
  contentBytes = 0
}

export class List extends ChunkedList<Bytes> {
  readonly type = "list"
  contentBytes = 0
}

export interface Scored {
  readonly member: Bytes
  readonly score: number
}

export const ranksBefore = (a: Scored, b: Scored): boolean =>
  a.score < b.score || (a.score === b.score && a.member < b.member)

export class SortedSet extends Dictionary<Scored> {
  readonly type = "zset"
  contentBytes = 0
  readonly order: ChunkedList<Scored> = new ChunkedList()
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

/** Its `contentBytes` is the length of all its strings. */
export type Collection = Hash | MemberSet | List | SortedSet

export const isCollection = (value: Value): value is Collection =>
  typeof value !== "string" && value.type !== "string" && value.type !== "stream"

/** A key. `value` is a string of `Packing.ts` if the type is that of a collection, so read it through `Database`. */
export interface Entry {
  readonly key: Bytes
  readonly type: TypeName
  value: Value
  /** The last wall time at which the key exists, or `noDeadline`. */
  deadline: number
  /** When a command last used the key here. For a key from the journal, a lower number that keeps their order. */
  usedAt: number
  /** The number of the latest image that needs nothing more from this entry. */
  image: number
}
