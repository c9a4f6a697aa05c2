/**
 * One record of the chain in a bucket. Its head describes the whole chain up to there, so that the last record alone
 * tells a writer how to go on, and an empty replica whether it may start.
 *
 * Layout, integers little-endian:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 4 | CRC-32 of bytes 4 to the end |
 * | 4 | 4 | format version, 1 |
 * | 8 | 4 | length of the head |
 * | 12 | … | `Head` as JSON; fields that a later version adds are ignored |
 * | … | … | entries of the log, each as its length u32 and its record (`domain/LogEntry.ts`) |
 */
import { ClusterId, entryAt, flawOfRecord, type LogEntry } from "@distkv/core"
import { getU32, putU32 } from "@distkv/core/internal/backup"
import { Data, Option, Schema } from "effect"
import { crc32 } from "node:zlib"

const version = 1
const headAt = 12

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** The store had applied this entry, and had this revision, by that time (milliseconds since 1970). */
const Mark = Schema.Struct({ at: Count, index: Count, revision: Count })
export type Mark = typeof Mark.Type

/** A snapshot in the bucket. */
const Base = Schema.Struct({
  folder: Schema.String.check(Schema.isPattern(/^\d{16}-[\da-f]+$/)),
  parts: Count,
  bytes: Count,
  checksum: Count,
  /** Its last entry. */
  index: Count,
  /** No record before this one has a later entry. */
  from: Count,
  /** The record that has announced it. */
  record: Count,
  /** The time of its state. A stored record may lack it. */
  at: Schema.optionalKey(Count),
  /** Its revision, if the history before that was left out (`PastReaders.ts`). */
  historyFrom: Schema.optionalKey(Count)
})
export type Base = typeof Base.Type

/** In this record, the time has gone back `from` that of the moment with this revision, `to` that of the next. */
const Setback = Schema.Struct({ record: Count, revision: Count, from: Count, to: Count })
export type Setback = typeof Setback.Type

const Head = Schema.Struct({
  number: Count,
  /** The checksum of the record before it; 0 for the first. */
  previous: Count,
  /** The cluster of this epoch, and those of the latest epochs before it. */
  clusterId: ClusterId,
  ancestors: Schema.Array(ClusterId),
  /** The option `cluster` of its owner, once an owner has had one. */
  name: Schema.optionalKey(Schema.String),
  /** The writer's term; 0 in the first record of an epoch. */
  term: Count,
  /**
   * - `open`: the cluster may be serving.
   * - `sealed`: the chain has all its writes, and it does not serve before it has appended again.
   * - `claimed`: the same, for a cluster that has just been restored.
   * - `dead`: it was given up, and must never serve again.
   */
  standing: Schema.Literals(["open", "sealed", "claimed", "dead"]),
  /** Set if an operator has given up a cluster that may have been serving. */
  mayStillServe: Schema.optionalKey(Schema.Boolean),
  /** The last entry that can be restored, and its checksum; null if only a snapshot has it. */
  last: Schema.Struct({ index: Count, checksum: Schema.NullOr(Count) }),
  /** The moments that this record adds, and the latest one of the chain. Times fall only at `setbacks`. */
  marks: Schema.Array(Mark),
  moment: Mark,
  setbacks: Schema.optionalKey(Schema.Array(Setback)),
  /** When `last` was uploaded, if a write waited for that. Its mark comes later, and never if its writer is killed. */
  lastAt: Schema.optionalKey(Count),
  /** The writer's revision, which the chain may not have reached. */
  reached: Count,
  /** The latest snapshot, and the oldest one that is kept; null until the chain has data. */
  base: Schema.NullOr(Base),
  floor: Schema.NullOr(Base),
  /** The cost of replaying the records since the latest snapshot, in bytes. */
  weight: Count,
  /** The cluster stops serving within this time from the start of the append; null if it makes no such promise. */
  takeoverMs: Schema.NullOr(Count),
  /** The longest ttl of its leases. With `takeoverMs`, it grants no longer one before another record says so. */
  leaseMs: Count
})
export type Head = typeof Head.Type

/** A record as it is in the bucket, without its entries. */
export interface Link extends Head {
  readonly checksum: number
}

export interface ChainRecord {
  readonly link: Link
  readonly entries: ReadonlyArray<LogEntry>
}

/** The bucket answers, but does not hold what is needed. */
export class ChainUnusable extends Data.TaggedError("ChainUnusable")<{
  readonly message: string
  readonly isOfOtherName?: true
}> {}

const headText = Schema.fromJsonString(Head)
const encodeHead = Schema.encodeSync(headText)
const decodeHead = Schema.decodeUnknownOption(headText)

export const encodeRecord = (head: Head, entries: ReadonlyArray<LogEntry>): Uint8Array => {
  const text = new TextEncoder().encode(encodeHead(head))
  const bytes = new Uint8Array(entries.reduce((sum, { record }) => sum + 4 + record.length, headAt + text.length))
  putU32(bytes, 4, version)
  putU32(bytes, 8, text.length)
  bytes.set(text, headAt)
  let at = headAt + text.length
  for (const { record } of entries) {
    putU32(bytes, at, record.length)
    bytes.set(record, at + 4)
    at += 4 + record.length
  }
  putU32(bytes, 0, crc32(bytes.subarray(4)))
  return bytes
}

const decodeEntries = (bytes: Uint8Array, start: number): ReadonlyArray<LogEntry> | string => {
  const entries: Array<LogEntry> = []
  for (let at = start; at < bytes.length;) {
    const end = at + 4 > bytes.length ? Infinity : at + 4 + getU32(bytes, at)
    if (end > bytes.length) return "is damaged: an entry is cut short"
    const record = bytes.subarray(at + 4, end)
    const flaw = flawOfRecord(record)
    if (flaw !== null) return `has an entry that this version of distkv cannot read: ${flaw}`
    entries.push(entryAt(record))
    at = end
  }
  return entries
}

/** The record, or its flaw as the rest of a sentence about it. */
export const decodeRecord = (bytes: Uint8Array): ChainRecord | string => {
  if (bytes.length < headAt || getU32(bytes, 0) !== crc32(bytes.subarray(4))) {
    return "is damaged: its checksum is wrong"
  }
  if (getU32(bytes, 4) !== version) return `has format ${getU32(bytes, 4)}, which needs a newer version of distkv`
  const end = headAt + getU32(bytes, 8)
  const head = decodeHead(new TextDecoder().decode(bytes.subarray(headAt, end)))
  if (end > bytes.length || Option.isNone(head)) return "is damaged: its head cannot be read"
  const entries = decodeEntries(bytes, end)
  return typeof entries === "string" ? entries : { link: { ...head.value, checksum: getU32(bytes, 0) }, entries }
}

/** The head of the record after `tail`, if that changes nothing. */
export const headAfter = ({ checksum, ...tail }: Link): Head => ({
  ...tail,
  number: tail.number + 1,
  previous: checksum,
  marks: []
})

/** A cluster that was replaced more often than this sees only that the chain is another's. */
const ancestorsKept = 32

/**
 * The head of the first record of an epoch that has no data yet. It names the cluster's revision, since that may serve
 * and end before its next record.
 */
export const headOfEpoch = (
  tail: Link | null,
  clusterId: ClusterId,
  takeoverMs: number | null,
  revision: number
): Head => ({
  number: (tail?.number ?? 0) + 1,
  previous: tail?.checksum ?? 0,
  clusterId,
  ancestors: tail === null
    ? []
    : [...tail.ancestors, tail.clusterId].filter((id) => id !== clusterId).slice(-ancestorsKept),
  ...(tail?.name !== undefined && { name: tail.name }),
  term: 0,
  standing: "open",
  last: { index: 0, checksum: null },
  marks: [],
  moment: { at: tail?.moment.at ?? 0, index: 0, revision: 0 },
  ...(tail?.setbacks !== undefined && { setbacks: tail.setbacks }),
  reached: Math.max(tail?.reached ?? 0, revision),
  base: null,
  floor: tail?.floor ?? null,
  weight: 0,
  takeoverMs,
  leaseMs: 0
})

/** The same head, when it announces a snapshot of the state at `mark`. */
export const withBase = (head: Head, snapshot: Omit<Base, "record">, mark: Mark): Head => {
  const base = { ...snapshot, record: head.number, at: mark.at }
  return {
    ...head,
    base,
    floor: head.floor ?? base,
    weight: 0,
    last: base.index > head.last.index ? { index: base.index, checksum: null } : head.last,
    moment: mark.index > head.moment.index ? { ...mark, at: Math.max(mark.at, head.moment.at) } : head.moment
  }
}
