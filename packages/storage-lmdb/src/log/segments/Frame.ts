/**
 * A frame: the bytes that one durable step appends to a segment. Its checksums make it atomic: a frame that a power
 * loss wrote only in part is recognised and ignored.
 *
 * Layout, integers little-endian:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 4 | CRC-32 of bytes 4 to the end of the table |
 * | 4 | 4 | "dkvF" |
 * | 8 | 1 | format version, 1 |
 * | 9 | 1 | flags: 1 hard state, 2 base, 4 the base replaces the whole log |
 * | 10 | 1 | length of the vote, 0 for none |
 * | 11 | 1 | zero |
 * | 12 | 4 | number of records |
 * | 16 | 8 | sequence: every frame's is one more than that of the frame before it |
 * | 24 | 8 | index of the first record |
 * | 32 | 8 | bytes of all records |
 * | 40 | 32 | incarnation of the node |
 * | 72 | 8 | term of the hard state |
 * | 80 | 8, 8 | term and index of the base |
 * | 96 | 64 | vote |
 * | 160 | 8 each | the table: length and checksum of each record |
 * | … | … | the records, and zeros up to a multiple of 8 |
 *
 * The records have their own checksums, so the frame's checksum covers those instead of the records' bytes. It starts
 * with the segment's seed instead of zero, so that neither a client's value nor the remains of a file's earlier use can
 * pass for a frame.
 */
import type { HardState, Incarnation, LogEntry, LogId, LogIndex, NodeId, Term } from "@distkv/core"
import { entryAt, flawOfRecord } from "@distkv/core"
import { isOfLaterRelease } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { newerEntry } from "../../io/Failure.ts"
import { getU64, putU32, putU64 } from "../../io/U64.ts"

/** Changes that become durable together. */
export interface Step {
  readonly hardState: HardState | null
  /** The new last entry before the log; null if it does not change. */
  readonly base: LogId | null
  /** If true, the log is emptied and restarts after the base. */
  readonly reset: boolean
  /** Contiguous. They replace all entries from their first index on. */
  readonly entries: ReadonlyArray<LogEntry>
}

/** The fields that a frame has in addition to its step. */
export interface FrameStamp {
  readonly sequence: number
  readonly incarnation: Incarnation
  /** The segment's seed. */
  readonly seed: number
}

/** The decoded header of a frame whose header and table are intact. */
export interface FrameHead {
  readonly sequence: number
  readonly incarnation: Incarnation
  readonly hardState: HardState | null
  readonly base: LogId | null
  readonly reset: boolean
  readonly count: number
  readonly first: LogIndex
  /** Bytes of header and table. */
  readonly headBytes: number
  /** Bytes of the whole frame, padding included. */
  readonly bytes: number
}

export const frameVersion = 1
const fixedBytes = 160
const rowBytes = 8
const magicBytes = Buffer.from("dkvF")
const magic = magicBytes.readUInt32LE()
const hasHardState = 1
const hasBase = 2
const isReset = 4

/** Frames are aligned to this many bytes. */
const frameAlignment = 8

/** The size of a step's frame, in bytes. */
export const frameSize = ({ entries }: Step): number => {
  let size = fixedBytes + entries.length * rowBytes
  for (let i = 0; i < entries.length; i++) size += entries[i]!.record.length
  return align(size)
}

const align = (size: number): number => Math.ceil(size / frameAlignment) * frameAlignment

/** For a few bytes, a loop is faster than `fill`. */
const clear = (bytes: Uint8Array, from: number, to: number): void => {
  for (let at = from; at < to; at++) bytes[at] = 0
}

/** From this size on, a record is a piece of its own, since the file's thread gets a copy anyway. */
const leastUncopiedBytes = 8192

/** Returns the pieces of the frame, padding included. All but large records are in `into`, which has room for it. */
export const encodeFrame = (into: Buffer, step: Step, stamp: FrameStamp): ReadonlyArray<Uint8Array> => {
  const { entries } = step
  const headEnd = fixedBytes + entries.length * rowBytes
  const pieces: Array<Uint8Array> = []
  let recordBytes = 0
  let from = 0
  let end = headEnd
  for (let i = 0, row = fixedBytes; i < entries.length; i++, row += rowBytes) {
    const { record } = entries[i]!
    putU32(into, row, record.length)
    // The record's first four bytes are its checksum.
    for (let k = 0; k < 4; k++) into[row + 4 + k] = record[k]!
    recordBytes += record.length
    if (record.length < leastUncopiedBytes) {
      into.set(record, end)
      end += record.length
    } else {
      pieces.push(into.subarray(from, end), record)
      from = end
    }
  }
  putFixedFields(into, step, stamp, recordBytes)
  putU32(into, 0, crc32(into.subarray(4, headEnd), stamp.seed))
  const padded = end + align(recordBytes) - recordBytes
  clear(into, end, padded)
  pieces.push(into.subarray(from, padded))
  return pieces
}

const putFixedFields = (into: Buffer, step: Step, { incarnation, sequence }: FrameStamp, recordBytes: number): void => {
  const { base, entries, hardState, reset } = step
  clear(into, 0, fixedBytes)
  putU32(into, 4, magic)
  into[8] = frameVersion
  into[9] = (hardState === null ? 0 : hasHardState) | (base === null ? 0 : hasBase) | (reset ? isReset : 0)
  into[10] = hardState?.votedFor?.length ?? 0
  putU32(into, 12, entries.length)
  putU64(into, 16, sequence)
  putU64(into, 24, entries[0]?.index ?? 0)
  putU64(into, 32, recordBytes)
  for (let i = 0; i < incarnation.length; i++) into[40 + i] = incarnation.charCodeAt(i)
  if (hardState !== null) {
    putU64(into, 72, hardState.term)
    into.write(hardState.votedFor ?? "", 96, "latin1")
  }
  if (base !== null) {
    putU64(into, 80, base.term)
    putU64(into, 88, base.index)
  }
}

/** The size of the header and table of a frame that seems to begin at `at`, or null if none does. */
const headBytesAt = (bytes: Buffer, at: number): number | null => {
  if (bytes.length - at < fixedBytes || bytes.readUInt32LE(at + 4) !== magic) return null
  const count = bytes.readUInt32LE(at + 12)
  return count > maxRecords ? null : fixedBytes + count * rowBytes
}

/** The offset of the next bytes at or after `from` that look like a frame's start, or -1. */
const frameAfter = (bytes: Buffer, from: number): number => {
  for (let at = bytes.indexOf(magicBytes, from + 4); at >= 0; at = bytes.indexOf(magicBytes, at + 1)) {
    if (at % frameAlignment === 4) return at - 4
  }
  return -1
}

/** An upper bound for the records of a step: the limit on uncommitted entries also bounds a step. */
const maxRecords = 2 ** 24

/** The header of the frame at `at`, the version of a newer format, or null if the header or table is incomplete. */
export const readHead = (bytes: Buffer, at: number, seed: number): FrameHead | number | null => {
  const headBytes = headBytesAt(bytes, at)
  if (headBytes === null || bytes.length - at < headBytes) return null
  if (bytes.readUInt32LE(at) !== crc32(bytes.subarray(at + 4, at + headBytes), seed)) return null
  const version = bytes[at + 8]!
  if (version !== frameVersion) return version
  const flags = bytes[at + 9]!
  const vote = bytes.toString("latin1", at + 96, at + 96 + bytes[at + 10]!)
  return {
    sequence: getU64(bytes, at + 16),
    incarnation: bytes.toString("latin1", at + 40, at + 72) as Incarnation,
    hardState: (flags & hasHardState) === 0
      ? null
      : { term: getU64(bytes, at + 72) as Term, votedFor: vote === "" ? null : vote as NodeId },
    base: (flags & hasBase) === 0
      ? null
      : { term: getU64(bytes, at + 80) as Term, index: getU64(bytes, at + 88) as LogIndex },
    reset: (flags & isReset) !== 0,
    count: bytes.readUInt32LE(at + 12),
    first: getU64(bytes, at + 24) as LogIndex,
    headBytes,
    bytes: align(headBytes + getU64(bytes, at + 32))
  }
}

/**
 * Finds a later frame of the same segment after the position `from`, where the next frame is due; null if there is
 * none. `due` is the expected stamp of that next frame; its incarnation is null if unknown.
 *
 * Values and the remains of a file's earlier use may be full of bytes that look like frames with large tables.
 * Candidates of another node or with an old sequence are skipped, and the total size of the remaining ones that are
 * checked is limited to what real frames could occupy.
 */
export const laterFrame = (
  bytes: Buffer,
  from: number,
  due: Omit<FrameStamp, "incarnation"> & { readonly incarnation: Incarnation | null }
): number | null => {
  let left = bytes.length - from
  for (let at = from; (at = frameAfter(bytes, at + 1)) >= 0;) {
    const headBytes = headBytesAt(bytes, at)
    if (headBytes === null || headBytes > left || getU64(bytes, at + 16) <= due.sequence) continue
    if (due.incarnation !== null && bytes.toString("latin1", at + 40, at + 72) !== due.incarnation) continue
    if (readHead(bytes, at, due.seed) !== null) return at
    left -= headBytes
  }
  return null
}

/**
 * The entries of the frame that begins at `at`, or the reason why they are damaged. Only the indexes from `from` to
 * `to` (inclusive) are read and checked. The entries share the memory of `bytes`. Throws `StorageFailed` for an entry
 * of a later release, which must not be mistaken for damage or a torn write.
 */
export const readEntries = (
  bytes: Buffer,
  at: number,
  head: FrameHead,
  from: number = head.first,
  to: number = Number.POSITIVE_INFINITY
): ReadonlyArray<LogEntry> | string => {
  const entries: Array<LogEntry> = []
  let begin = at + head.headBytes
  for (let i = 0; i < head.count; i++) {
    const index = head.first + i
    const row = at + fixedBytes + i * rowBytes
    const length = bytes.readUInt32LE(row)
    const end = begin + length
    if (index > to) break
    if (index >= from) {
      if (end > bytes.length) return `the record of index ${index} is cut short`
      const record = new Uint8Array(bytes.buffer, bytes.byteOffset + begin, length)
      const flaw = flawOfRecord(record)
      if (flaw !== null && isOfLaterRelease(record)) throw newerEntry(index, flaw)
      if (flaw !== null) return `the record of index ${index}: ${flaw}`
      if (bytes.readUInt32LE(begin) !== bytes.readUInt32LE(row + 4)) {
        return `the record of index ${index} does not belong to its frame`
      }
      const entry = entryAt(record)
      if (entry.index !== index) return `entry ${entry.index} is in the place of entry ${index}`
      entries.push(entry)
    }
    begin = end
  }
  return entries
}
