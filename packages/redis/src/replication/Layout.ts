/**
 * The journal: Redis' key space as it is stored in distkv. Numbers in keys have 16 digits, and count from 1.
 *
 *     redis/owner            `OwnerRecord` as JSON. Its revision is the fence.
 *     redis/log/<n>          a piece of a record with the effects of one batch
 *     redis/image            `ImageRecord` as JSON, which names the complete image
 *     redis/image/<n>/<i>    a piece of a record with one slice of the key space up to the log's piece n
 *
 * A piece has the format's version (u8), flags (u8), and a part of its record. A record counts only with its last
 * piece, so one that an owner has left unfinished is ignored.
 */
import type { Entry } from "@distkv/core"
import { Data, Effect, Schema } from "effect"
import { allocate, joinBytes } from "../protocol/joinBytes.ts"

export const formatVersion = 1

export const prefix = "redis/"
/** The first key after the prefix. */
export const prefixEnd = "redis0"
export const ownerKey = "redis/owner"
export const imageKey = "redis/image"

const digits = (n: number): string => String(n).padStart(16, "0")

export const logKey = (n: number): string => `redis/log/${digits(n)}`
export const imagePieceKey = (upTo: number, i: number): string => `${imageKey}/${digits(upTo)}/${digits(i)}`

export const isJournalKey = (key: string): boolean => /^redis\/(owner|log\/\d{16}|image(\/\d{16}\/\d{16})?)$/.test(key)

/** The ranges below the prefix between those of the journal's keys. No number reaches 13 digits. */
export const foreignRanges: ReadonlyArray<{ readonly from: string; readonly after?: string; readonly to: string }> = [
  { from: prefix, to: imageKey },
  { from: prefix, after: imageKey, to: `${imageKey}/0000` },
  { from: `${imageKey}/0001`, to: logKey(1) },
  { from: "redis/log/0001", to: ownerKey },
  { from: prefix, after: ownerKey, to: prefixEnd }
]

/** The keys below the prefix are not a journal that this version can read. They are neither served nor changed. */
export class JournalDamaged extends Data.TaggedError("JournalDamaged")<{ readonly message: string }> {}

export const foreignKey = (key: string): JournalDamaged =>
  new JournalDamaged({
    message: `the store's key ${JSON.stringify(key)} is not part of Redis' data, which needs the prefix ${prefix} ` +
      "for itself: move that key elsewhere"
  })

export const missingKey = (key: string): JournalDamaged =>
  new JournalDamaged({
    message: `the store's key ${key} is missing from Redis' data: restore a backup, ` +
      `or delete the prefix ${prefix} to begin empty`
  })

export const unreadable = (what: string): JournalDamaged =>
  new JournalDamaged({
    message: `${what} cannot be read as Redis' data: upgrade distkv if a newer version has written it, ` +
      `restore a backup, or delete the prefix ${prefix} to begin empty`
  })

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

const OwnerRecord = Schema.Struct({
  version: Schema.Literal(formatVersion),
  /** Null once the owner has resigned. */
  node: Schema.NullOr(Schema.String),
  /** The replicas that it has served until then. Its successor waits for their subscribers. */
  replicas: Schema.Array(Schema.String),
  /** See `MaxMemory.ts`. It is null before the first owner. A stored record may lack it. */
  defaultMaxMemory: Schema.optionalKey(Schema.NullOr(Count)),
  /** The default of that option. If a stored record lacks it, it is true. */
  closeSubscribers: Schema.optionalKey(Schema.Boolean)
})
export type OwnerRecord = typeof OwnerRecord.Type

const ImageRecord = Schema.Struct({
  version: Schema.Literal(formatVersion),
  /** The last piece of the log that the image includes. That piece is kept, and earlier ones are deleted. */
  upTo: Count,
  /** The size of all pieces of the log up to there, including deleted ones. */
  logBytes: Count,
  pieces: Count,
  /** So many further pieces have the order of use. A stored image may have none. */
  recencyPieces: Schema.optionalKey(Count),
  bytes: Count,
  /** The owner's `KeyTotals` after that piece of the log. A version that counts otherwise needs another field. */
  totals: Schema.optionalKey(Schema.Struct({ piece: Count, keys: Schema.Int, bytes: Schema.Number }))
})
export type ImageRecord = typeof ImageRecord.Type

type Decode<Record> = (entry: Entry | null | undefined) => Effect.Effect<Record, JournalDamaged>

const makeDecoder = <Record>(schema: Schema.Codec<Record>, absent: Record): Decode<Record> => {
  const decode = Schema.decodeEffect(Schema.fromJsonString(schema))
  return (entry) =>
    entry == null
      ? Effect.succeed(absent)
      : Effect.mapError(decode(new TextDecoder().decode(entry.value)), () => unreadable(`the store's key ${entry.key}`))
}

export const noImage: ImageRecord = { version: formatVersion, upTo: 0, logBytes: 0, pieces: 0, bytes: 0 }
export const decodeImage: Decode<ImageRecord> = makeDecoder(ImageRecord, noImage)

export const noOwner: OwnerRecord = {
  version: formatVersion,
  node: null,
  replicas: [],
  defaultMaxMemory: null,
  closeSubscribers: false
}
export const decodeOwner: Decode<OwnerRecord> = makeDecoder(OwnerRecord, noOwner)
export const encodeOwner = (fields: Partial<OwnerRecord>): string => JSON.stringify({ ...noOwner, ...fields })

const Flag = { first: 1, last: 2 } as const
const headerBytes = 2

/** Roughly what a piece takes in the store, with its key and its row. */
export const measurePiece = (piece: Uint8Array): number => piece.length + 100

export function* splitRecord(record: Uint8Array, pieceBytes: number): Generator<Uint8Array> {
  const step = pieceBytes - headerBytes
  for (let at = 0; at < record.length; at += step) {
    const flags = (at === 0 ? Flag.first : 0) | (at + step >= record.length ? Flag.last : 0)
    const part = record.length > step ? record.subarray(at, at + step) : record
    const piece = allocate(headerBytes + part.length)
    piece[0] = formatVersion
    piece[1] = flags
    piece.set(part, headerBytes)
    yield piece
  }
}

/** Joins consecutive pieces to records. */
export class RecordAssembler {
  #parts: Array<Uint8Array> = []

  get isWithinRecord(): boolean {
    return this.#parts.length > 0
  }

  /** Returns the record that the piece completes, if any. */
  add({ key, value }: Entry): Uint8Array | JournalDamaged | undefined {
    const { 0: version, 1: flags = Infinity } = value
    const isFirst = (flags & Flag.first) !== 0
    if (version !== formatVersion || flags > Flag.first + Flag.last || !(isFirst || this.isWithinRecord)) {
      return unreadable(`the store's key ${key}`)
    }
    if (isFirst) this.#parts = []
    this.#parts.push(value.subarray(headerBytes))
    return (flags & Flag.last) === 0 ? undefined : joinBytes(this.#parts.splice(0))
  }
}
