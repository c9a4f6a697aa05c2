/**
 * The stored format of effects: a sequence of records, each a code and its fields. It begins with a `version` record,
 * which also selects database 0, so two such sequences can be joined. Never change a code or its fields.
 */
import { type Bytes, readBytes, writeBytes } from "../protocol/Bytes.ts"
import { type Effect, InvalidEffects } from "./Effect.ts"
import type { RunChange } from "./RunTable.ts"

export { InvalidEffects }

export type Recorded = Effect | RunChange

const formatVersion = 1
const [versionCode, selectCode] = [0, 1]
/** Added to a code if the key is left out, because it is that of the record before. */
const sameKey = 0x80

/** A count is an unsigned LEB128. Bytes and lists follow their length. Doubles and ids are big-endian. */
type Field = "key" | "bytes" | "list" | "count" | "double" | "id"

const layouts: Record<Recorded[0], readonly [code: number, ...fields: Array<Field>]> = {
  setString: [2, "key", "bytes"],
  patchString: [3, "key", "count", "bytes"],
  setField: [4, "key", "bytes", "bytes"],
  deleteField: [5, "key", "bytes"],
  addMember: [6, "key", "bytes"],
  deleteMember: [7, "key", "bytes"],
  setScore: [8, "key", "bytes", "double"],
  deleteScore: [9, "key", "bytes"],
  insertItem: [10, "key", "count", "bytes"],
  removeItems: [11, "key", "count", "count"],
  appendEntry: [12, "key", "id", "list"],
  removeEntries: [13, "key", "count", "count"],
  setHistory: [14, "key", "id", "id", "double"],
  delete: [15, "key"],
  setDeadline: [16, "key", "double"],
  rename: [17, "key", "count", "bytes"],
  flush: [18],
  swap: [19, "count"],
  addScript: [20, "bytes", "bytes"],
  deleteScript: [21, "bytes"],
  // Version 0.5.0 cannot read these, so they need level 2 of the cluster's features. Their key is the run's id.
  addRun: [22, "key", "count"],
  deleteRun: [23, "key"],
  storeReplies: [24, "key", "double", "double", "double", "double", "bytes", "count", "count", "bytes", "count"],
  storeSubscriptions: [25, "key", "double", "list", "list"],
  forgetReplies: [26, "key", "double"]
}

const layoutsByCode = new Map(Object.entries(layouts).map(([kind, [code, ...fields]]) => [code, { kind, fields }]))

const usualCapacity = 64 * 1024

export class EffectWriter {
  length = 0
  private buffer: Buffer = Buffer.allocUnsafe(usualCapacity)
  private database = 0
  private key: unknown

  write(database: number, effect: Recorded): void {
    if (this.length === 0) this.writeHead(versionCode, formatVersion)
    if (database !== this.database) this.writeHead(selectCode, database)
    this.database = database
    const layout = layouts[effect[0]]
    const omitsKey = layout[1] === "key" && effect[1] === this.key
    if (layout[1] === "key") this.key = effect[1]
    this.writeByte(layout[0] + (omitsKey ? sameKey : 0))
    for (let i = omitsKey ? 2 : 1; i < layout.length; i++) this.writeField(layout[i] as Field, effect[i])
  }

  /** Returns what was written, in memory of its own, and starts anew. */
  take(): Uint8Array | undefined {
    if (this.length === 0) return undefined
    const written = new Uint8Array(this.buffer.subarray(0, this.length))
    if (this.buffer.length > 16 * usualCapacity) this.buffer = Buffer.allocUnsafe(usualCapacity)
    this.length = this.database = 0
    this.key = undefined
    return written
  }

  private writeHead(code: number, value: number): void {
    this.writeByte(code)
    this.writeCount(value)
  }

  private writeField(field: Field, value: unknown): void {
    this.reserve(16)
    if (typeof value === "string") {
      this.writeCount(value.length)
      this.reserve(value.length)
      writeBytes(this.buffer, this.length, value)
      this.length += value.length
    } else if (typeof value === "bigint") {
      this.length = this.buffer.writeBigUInt64BE(value >> 64n, this.length)
      this.length = this.buffer.writeBigUInt64BE(BigInt.asUintN(64, value), this.length)
    } else if (Array.isArray(value)) {
      this.writeCount(value.length)
      for (const item of value) this.writeField("bytes", item)
    } else if (field === "double") this.length = this.buffer.writeDoubleBE(value as number, this.length)
    else this.writeCount(value as number)
  }

  private writeCount(count: number): void {
    for (; count >= 0x80; count >>>= 7) this.writeByte(count & 0x7f | 0x80)
    this.writeByte(count)
  }

  private writeByte(byte: number): void {
    this.reserve(1)
    this.buffer[this.length++] = byte
  }

  private reserve(bytes: number): void {
    if (this.length + bytes <= this.buffer.length) return
    const larger = Buffer.allocUnsafe(2 * this.buffer.length + bytes)
    this.buffer.copy(larger, 0, 0, this.length)
    this.buffer = larger
  }
}

export class EffectReader {
  /** The database of the effect that was read last. */
  database = 0
  private readonly buffer: Buffer
  private offset = 0
  private key: Bytes | undefined

  constructor(bytes: Uint8Array) {
    this.buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    if (bytes.length > 0 && bytes[0] !== versionCode) this.fail()
  }

  next(): Recorded | undefined {
    while (this.offset < this.buffer.length) {
      const code = this.buffer[this.offset++]!
      if (code === versionCode) this.readVersion()
      else if (code === selectCode) this.database = this.readCount()
      else {
        const { fields, kind } = layoutsByCode.get(code & ~sameKey) ?? this.fail()
        if (fields[0] === "key" && code < sameKey) this.key = this.readString()
        const effect: Array<unknown> = [kind]
        for (const field of fields) effect.push(this.readField(field))
        return effect as unknown as Recorded
      }
    }
    return undefined
  }

  private readVersion(): void {
    const version = this.readCount()
    if (version !== formatVersion) {
      throw new InvalidEffects(`The effects have format ${version}, and only ${formatVersion} is known: upgrade distkv`)
    }
    this.database = 0
  }

  private readField(field: Field): unknown {
    switch (field) {
      case "key":
        return this.key ?? this.fail()
      case "bytes":
        return this.readString()
      case "count":
        return this.readCount()
      case "id":
        return this.buffer.readBigUInt64BE(this.skip(8)) << 64n | this.buffer.readBigUInt64BE(this.skip(8))
      case "double": {
        const value = this.buffer.readDoubleBE(this.skip(8))
        return Number.isNaN(value) ? this.fail() : value
      }
      case "list": {
        const length = this.readCount()
        const list = length > this.buffer.length ? this.fail() : new Array<Bytes>(length)
        for (let i = 0; i < length; i++) list[i] = this.readString()
        return list
      }
    }
  }

  private readString(): Bytes {
    return readBytes(this.buffer, this.skip(this.readCount()), this.offset)
  }

  private readCount(): number {
    for (let count = 0, shift = 0; shift < 32; shift += 7) {
      const byte = this.buffer[this.skip(1)]!
      count |= (byte & 0x7f) << shift
      if (byte < 0x80) return count >>> 0
    }
    return this.fail()
  }

  /** Returns the offset of the skipped bytes. */
  private skip(bytes: number): number {
    if (this.offset + bytes > this.buffer.length) this.fail()
    this.offset += bytes
    return this.offset - bytes
  }

  private fail(): never {
    throw new InvalidEffects(`The effects are damaged at byte ${this.offset}`)
  }
}
