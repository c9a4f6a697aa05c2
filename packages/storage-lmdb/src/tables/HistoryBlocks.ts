/**
 * The sub-database `history`: events in blocks of about 32 KiB, because a row for each event would dominate the cost of
 * a checkpoint. A block's key is the revision (u64 big-endian) and position (u32 big-endian) of its first event.
 * `HistoryBlock.ts` reads them.
 *
 * A block, integers little-endian:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 4 | CRC-32 of the key and everything from offset 4 |
 * | 4 | 1 | block version |
 * | 5 | 3 | zero |
 * | 8 | 4 | number of events |
 * | 12 | 8 | only in version 2: the bytes that all events before this block took, as `estimateEventBytes` counts them |
 * | 12 or 20 | … | the events, in order |
 *
 * An event: revision u64, position u32, historyBytes u64, flags u8 (1: has an entry, 2: it has a lease, 4: has a
 * previous entry, 8: it has a lease, 16: the value is stored in `large`), flags of the past u8, key length u16, key.
 * Then, for the entry and for the previous entry if present: create revision, mod revision, version and lease id as u64
 * each. The entry also has the value length u32 and the value, or the value's CRC-32 u32 if it is stored in `large`.
 * A time to live takes the place and the flag of a lease, with the top bit set.
 *
 * Version 2 has the readable past, and is written once the membership has the feature `past`. Bits 0 and 1 of its flags
 * of the past are one of `kept`; with bit 2, the revision of the key's last deletion follows as u64; bit 3 means that
 * the key expired. Then a replaced value that is kept inline: its length u32 and the value; or in `large`: its length
 * u32 and, unless the event that set it has that, its CRC-32 u32.
 */
import type { Entry, HistoryEvent, PreviousEntry, Revision } from "@distkv/core"
import { hasEnd, putEnd, putText, utf8Length } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { putU32, putU64 } from "../io/U64.ts"

export const firstVersion = 1
export const pastVersion = 2
export const blockHeaderBytes = 12
export const pastHeaderBytes = 20
export const eventHeaderBytes = 24
export const metadataBytes = 32
export const entryHeaderBytes = metadataBytes + 4
export const checksumBytes = 4
/** With the header that LMDB puts before it, a full block takes eight pages and not nine. */
const blockBytes = 32 * 1024 - 32
/**
 * Maximum total size of the large values that one block refers to: reading a block reads all of them in the same turn.
 */
const maxLargeBytes = 1024 * 1024
const twoTo32 = 2 ** 32

export const hasEntry = 1
export const entryLeased = 2
export const hasPrevious = 4
export const previousLeased = 8
export const largeValue = 16

/** How an event keeps the value that it replaced. */
export const kept = {
  /** There is none, or it is in the event that set it. */
  elsewhere: 0,
  inline: 1,
  /** In `large`; the event has its length and checksum. */
  large: 2,
  /** In `large`; the event has its length, and the event that set it has the rest. */
  elsewhereLarge: 3
} as const
export const keptMask = 3
export const hasBefore = 4
/** The key expired. */
export const isExpired = 8

/** The value that an event replaced, as its block keeps it. */
export interface Replaced {
  readonly kept: number
  /** The value if it is kept inline, else empty. */
  readonly value: Uint8Array
  /** The length of the value; 0 for a small one that is elsewhere, which takes no space here. */
  readonly length: number
  readonly checksum: number
}

const nothing = new Uint8Array(0)
/** The value is in the event that set it, or there is none. */
export const elsewhere: Replaced = { kept: kept.elsewhere, value: nothing, length: 0, checksum: 0 }
export const elsewhereLarge = (length: number): Replaced => ({ ...elsewhere, kept: kept.elsewhereLarge, length })

/** The overhead of an event, in bytes. */
const overheadBytes = 100

/**
 * The approximate size of an event on disk. A large value counts where it was set and where it was replaced, because it
 * stays until both events are cut.
 */
export const estimateEventBytes = (keyLength: number, valueLength: number, replacedLength: number): number =>
  keyLength + valueLength + replacedLength + overheadBytes

/** The key of a block that begins with this event. Keys sort in the order of events. */
export const blockKey = (revision: number, position: number): Buffer => {
  const key = Buffer.allocUnsafe(12)
  key.writeUInt32BE(Math.floor(revision / twoTo32), 0)
  key.writeUInt32BE(revision >>> 0, 4)
  key.writeUInt32BE(position, 8)
  return key
}

const sizeOfEntry = (entry: Entry | null, isLarge: boolean): number =>
  entry === null ? 0 : entryHeaderBytes + (isLarge ? checksumBytes : entry.value.length)

const sizeOfEvent = (event: HistoryEvent, isLarge: boolean, keyLength: number): number =>
  eventHeaderBytes + keyLength + sizeOfEntry(event.entry, isLarge) + (event.previous === null ? 0 : metadataBytes)

const sizeOfPast = (replaced: Replaced, before: Revision | undefined): number =>
  (before === undefined ? 0 : 8) +
  sizeOfReplaced(replaced.kept, replaced.length)

/** The bytes that an event takes to keep a replaced value. */
export const sizeOfReplaced = (how: number, length: number): number =>
  how === kept.elsewhere
    ? 0
    : how === kept.inline
    ? 4 + length
    : how === kept.large
    ? 4 + checksumBytes
    : 4

/** Collects events into blocks and passes each full one to `emit`. */
export class BlockWriter {
  private readonly emit: (key: Buffer, block: Buffer) => void
  private readonly version: number
  private readonly headerBytes: number
  /** The total size of all events so far, as `estimateEventBytes` counts them. */
  bytes: number
  private bytesBefore = 0
  private first: HistoryEvent | null = null
  private count = 0
  /** Total size of the large values that the block refers to. */
  private largeBytes = 0
  private block = Buffer.allocUnsafeSlow(blockBytes)
  private end: number

  /** With the past, `bytes` are those of all earlier events; null without it. */
  constructor(emit: (key: Buffer, block: Buffer) => void, bytes: number | null = null) {
    this.emit = emit
    this.version = bytes === null ? firstVersion : pastVersion
    this.headerBytes = bytes === null ? blockHeaderBytes : pastHeaderBytes
    this.bytes = bytes ?? 0
    this.end = this.headerBytes
  }

  /**
   * Adds the next event in order. `checksum` is that of a value stored in `large`, or null. Version 1 leaves `replaced`
   * and `before` out.
   */
  add(event: HistoryEvent, checksum: number | null, replaced: Replaced = elsewhere, before?: Revision): void {
    const keyLength = utf8Length(event.key)
    const size = sizeOfEvent(event, checksum !== null, keyLength) + sizeOfPast(replaced, before)
    if (this.end + size > this.block.length || this.largeBytes > maxLargeBytes) {
      this.flush()
      if (this.headerBytes + size > this.block.length) this.block = Buffer.allocUnsafeSlow(this.headerBytes + size)
    }
    if (this.first === null) {
      this.first = event
      this.bytesBefore = this.bytes
    }
    this.count++
    const valueLength = event.entry?.value.length ?? 0
    if (checksum !== null) this.largeBytes += valueLength
    if (replaced.kept === kept.large || replaced.kept === kept.elsewhereLarge) this.largeBytes += replaced.length
    this.bytes += estimateEventBytes(keyLength, valueLength, replaced.length)
    const end = encodeEvent(this.block, this.end, event, checksum, keyLength)
    if (this.version !== firstVersion) {
      this.block[this.end + 21] = replaced.kept | (before === undefined ? 0 : hasBefore) |
        (event.expired === true ? isExpired : 0)
    }
    this.end = encodePast(this.block, end, replaced, before)
  }

  /** Emits the last block. */
  flush(): void {
    const { block, first, headerBytes } = this
    if (first === null) return
    const key = blockKey(first.revision, first.position)
    block.fill(0, 0, headerBytes)
    block[4] = this.version
    block.writeUInt32LE(this.count, 8)
    if (this.version !== firstVersion) putU64(block, blockHeaderBytes, this.bytesBefore)
    block.writeUInt32LE(crc32(block.subarray(4, this.end), crc32(key)), 0)
    this.emit(key, block.subarray(0, this.end))
    this.first = null
    this.count = 0
    this.largeBytes = 0
    this.block = Buffer.allocUnsafeSlow(blockBytes)
    this.end = headerBytes
  }
}

const encodePast = (bytes: Buffer, start: number, replaced: Replaced, before: Revision | undefined): number => {
  const at = before === undefined ? start : putU64(bytes, start, before)
  if (replaced.kept === kept.elsewhere) return at
  const valueAt = putU32(bytes, at, replaced.length)
  if (replaced.kept === kept.elsewhereLarge) return valueAt
  if (replaced.kept === kept.large) return bytes.writeUInt32LE(replaced.checksum, valueAt)
  bytes.set(replaced.value, valueAt)
  return valueAt + replaced.length
}

const encodeEvent = (
  bytes: Buffer,
  start: number,
  event: HistoryEvent,
  checksum: number | null,
  keyLength: number
): number => {
  const { entry, previous } = event
  putU64(bytes, start, event.revision)
  putU32(bytes, start + 8, event.position)
  putU64(bytes, start + 12, event.historyBytes)
  bytes[start + 20] = (entry === null ? 0 : hasEntry | (hasEnd(entry) ? entryLeased : 0)) |
    (previous === null ? 0 : hasPrevious | (hasEnd(previous) ? previousLeased : 0)) |
    (checksum === null ? 0 : largeValue)
  bytes[start + 21] = 0
  bytes.writeUInt16LE(keyLength, start + 22)
  let at = putText(bytes, start + eventHeaderBytes, event.key, keyLength)
  if (entry !== null) at = encodeEntry(bytes, at, entry, checksum)
  if (previous !== null) at = encodeMetadata(bytes, at, previous)
  return at
}

const encodeEntry = (bytes: Buffer, start: number, entry: Entry, checksum: number | null): number => {
  const lengthAt = encodeMetadata(bytes, start, entry)
  putU32(bytes, lengthAt, entry.value.length)
  if (checksum !== null) return bytes.writeUInt32LE(checksum, start + entryHeaderBytes)
  bytes.set(entry.value, start + entryHeaderBytes)
  return start + entryHeaderBytes + entry.value.length
}

const encodeMetadata = (bytes: Buffer, start: number, metadata: PreviousEntry): number => {
  putU64(bytes, start, metadata.createRevision)
  putU64(bytes, start + 8, metadata.modRevision)
  putU64(bytes, start + 16, metadata.version)
  putEnd(bytes, start + 24, metadata)
  return start + metadataBytes
}
