/**
 * The stored format of effects: a sequence of records, each a code and its fields. It begins with a `version` record,
 * which also selects database 0, so two such sequences can be joined. Never change a code or its fields.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { type Effect, InvalidEffects } from "./Effect.ts"
import { FieldReader, FieldWriter } from "./Fields.ts"
import type { MessageChange } from "./MessageLog.ts"
import type { RunChange } from "./RunTable.ts"

export { InvalidEffects }

export type Recorded = Effect | RunChange | MessageChange

const formatVersion = 1
const [versionCode, selectCode] = [0, 1]
/** Added to a code if the key is left out, because it is that of the record before. */
const sameKey = 0x80

/** `Fields.ts` has their encodings. A list is a count, and so many bytes. */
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
  // A run's id is its key.
  addRun: [22, "key", "count"],
  deleteRun: [23, "key"],
  storeReplies: [24, "key", "double", "double", "double", "double", "bytes", "count", "count", "bytes", "count"],
  storeSubscriptions: [25, "key", "double", "list", "list"],
  forgetReplies: [26, "key", "double"],
  storeShardChannels: [27, "key", "double", "list"],
  setEventClasses: [28, "bytes"],
  setGroup: [29, "key", "bytes", "id", "double"],
  deleteGroup: [30, "key", "bytes"],
  setConsumer: [31, "key", "bytes", "bytes", "double"],
  deleteConsumer: [32, "key", "bytes", "bytes"],
  setPending: [33, "key", "bytes", "id", "bytes", "double", "double"],
  deletePending: [34, "key", "bytes", "id"],
  addMessage: [35, "double", "double", "count", "bytes", "bytes"],
  skipMessages: [36, "double"]
}

const layoutsByCode = new Map(Object.entries(layouts).map(([kind, [code, ...fields]]) => [code, { kind, fields }]))

export class EffectWriter {
  private readonly fields = new FieldWriter()
  private database = 0
  private key: unknown

  get length(): number {
    return this.fields.length
  }

  write(database: number, effect: Recorded): void {
    if (this.length === 0) this.writeHead(versionCode, formatVersion)
    if (database !== this.database) this.writeHead(selectCode, database)
    this.database = database
    const layout = layouts[effect[0]]
    const omitsKey = layout[1] === "key" && effect[1] === this.key
    if (layout[1] === "key") this.key = effect[1]
    this.fields.writeByte(layout[0] + (omitsKey ? sameKey : 0))
    for (let i = omitsKey ? 2 : 1; i < layout.length; i++) this.writeField(layout[i] as Field, effect[i])
  }

  /** Forgets what was written since the writer had this length. The next record names its database and key again. */
  cutTo(length: number): void {
    this.fields.cutTo(length)
    this.database = length === 0 ? 0 : -1
    this.key = undefined
  }

  /** Returns a copy of what was written, and starts anew. */
  take(): Uint8Array | undefined {
    const written = this.length === 0 ? undefined : this.fields.takeArray()
    this.cutTo(0)
    return written
  }

  private writeHead(code: number, value: number): void {
    this.fields.writeByte(code)
    this.fields.writeCount(value)
  }

  private writeField(field: Field, value: unknown): void {
    const { fields } = this
    if (typeof value === "string") fields.writeBytes(value)
    else if (typeof value === "bigint") fields.writeId(value)
    else if (Array.isArray(value)) {
      fields.writeCount(value.length)
      for (const item of value as Array<Bytes>) fields.writeBytes(item)
    } else if (field === "double") fields.writeDouble(value as number)
    else fields.writeCount(value as number)
  }
}

export class EffectReader {
  /** The database of the effect that was read last. */
  database = 0
  private readonly fields: FieldReader
  private key: Bytes | undefined

  constructor(bytes: Uint8Array) {
    this.fields = new FieldReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength))
    if (bytes.length > 0 && bytes[0] !== versionCode) this.fields.fail()
  }

  next(): Recorded | undefined {
    while (this.fields.remaining > 0) {
      const code = this.fields.readByte()
      if (code === versionCode) this.readVersion()
      else if (code === selectCode) this.database = this.fields.readCount()
      else {
        const { fields, kind } = layoutsByCode.get(code & ~sameKey) ?? this.fields.fail()
        if (fields[0] === "key" && code < sameKey) this.key = this.fields.readBytes()
        const effect: Array<unknown> = [kind]
        for (const field of fields) effect.push(this.readField(field))
        return effect as unknown as Recorded
      }
    }
    return undefined
  }

  private readVersion(): void {
    const version = this.fields.readCount()
    if (version !== formatVersion) {
      throw new InvalidEffects(`The effects have format ${version}, and only ${formatVersion} is known: upgrade distkv`)
    }
    this.database = 0
  }

  private readField(field: Field): unknown {
    const { fields } = this
    switch (field) {
      case "key":
        return this.key ?? fields.fail()
      case "bytes":
        return fields.readBytes()
      case "count":
        return fields.readCount()
      case "id":
        return fields.readId()
      case "double":
        return fields.readDouble()
      case "list": {
        const length = fields.readCount()
        const list = length > fields.remaining ? fields.fail() : new Array<Bytes>(length)
        for (let i = 0; i < length; i++) list[i] = fields.readBytes()
        return list
      }
    }
  }
}
