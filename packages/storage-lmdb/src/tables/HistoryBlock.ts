/** Reads one block of the history; the layout is in `HistoryBlocks.ts`. */
import type { Entry, HistoryEvent, Key, PreviousEntry, Revision, StorageFailed } from "@distkv/core"
import { getEnd, noEnd, untrustedData } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { getU64 } from "../io/U64.ts"
import {
  blockHeaderBytes,
  checksumBytes,
  elsewhere,
  elsewhereLarge,
  entryHeaderBytes,
  entryLeased,
  estimateEventBytes,
  eventHeaderBytes,
  firstVersion,
  hasBefore,
  hasEntry,
  hasPrevious,
  isExpired,
  kept,
  keptMask,
  largeValue,
  metadataBytes,
  pastHeaderBytes,
  pastVersion,
  previousLeased,
  type Replaced,
  sizeOfReplaced
} from "./HistoryBlocks.ts"
import { copyValueUnsafe, type FindValue } from "./LargeValues.ts"

const twoTo32 = 2 ** 32

export class HistoryBlock {
  readonly key: Buffer
  /** True if the block has the readable past. */
  readonly hasPast: boolean
  readonly bytes: Buffer
  /** The offset of each event. */
  private readonly offsets: ReadonlyArray<number>

  /** `bytes` must be a complete copy owned by the caller. Throws `StorageFailed` if the block is damaged. */
  constructor(key: Buffer, bytes: Buffer) {
    if (bytes.length < blockHeaderBytes) throw damaged(key, "it is too short")
    if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4), crc32(key))) throw damaged(key, "its checksum is wrong")
    const version = bytes[4]!
    if (version !== firstVersion && version !== pastVersion) throw damaged(key, `its version ${version} is not known`)
    this.key = key
    this.bytes = bytes
    this.hasPast = version === pastVersion
    const offsets: Array<number> = []
    let at = this.hasPast ? pastHeaderBytes : blockHeaderBytes
    for (let count = bytes.readUInt32LE(8); count > 0; count--) {
      if (bytes[at + 21]! > (this.hasPast ? keptMask | hasBefore | isExpired : 0)) {
        throw damaged(key, "an event has an unknown flag")
      }
      offsets.push(at)
      at = this.pastAt(at) + this.sizeOfPast(at)
    }
    this.offsets = offsets
  }

  get length(): number {
    return this.offsets.length
  }

  revisionAt(index: number): Revision {
    return getU64(this.bytes, this.offsets[index]!) as Revision
  }

  positionAt(index: number): number {
    return this.bytes.readUInt32LE(this.offsets[index]! + 8)
  }

  /** The place of the first event at or after this revision and position; `length` if there is none. */
  placeFrom(revision: number, position: number): number {
    let at = this.seekRevision(revision)
    // The events of a revision have their positions in order.
    while (at < this.length && this.revisionAt(at) === revision && this.positionAt(at) < position) at++
    return at
  }

  /** The place of the first event with at least this revision; `length` if there is none. */
  seekRevision(revision: number): number {
    let low = 0
    let high = this.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.revisionAt(middle) < revision) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The place of a key's event at exactly this revision; -1 if there is none. */
  find(revision: Revision, keyBytes: Uint8Array): number {
    const end = this.seekRevision(revision + 1)
    for (let i = this.seekRevision(revision); i < end; i++) if (this.hasKey(i, keyBytes)) return i
    return -1
  }

  /** Keys of one revision mostly differ at their ends. Checking those is much cheaper than `compare`. */
  private hasKey(index: number, keyBytes: Uint8Array): boolean {
    const at = this.offsets[index]!
    let i = keyBytes.length - 1
    while (i >= 0 && this.bytes[at + eventHeaderBytes + i] === keyBytes[i]) i--
    return i < 0 && this.keyLength(at) === keyBytes.length
  }

  /** Compares the key of an event with this one, as `Buffer.compare` does. */
  compareKey(index: number, keyBytes: Uint8Array): number {
    const start = this.offsets[index]! + eventHeaderBytes
    return this.bytes.compare(keyBytes, 0, keyBytes.length, start, start + this.keyLength(this.offsets[index]!))
  }

  keyAt(index: number): Buffer {
    const at = this.offsets[index]!
    return this.bytes.subarray(at + eventHeaderBytes, at + eventHeaderBytes + this.keyLength(at))
  }

  /** The event with the fields of version 0.1.0. Throws `StorageFailed` if its value is damaged. */
  event(index: number, findValue: FindValue): HistoryEvent {
    const at = this.offsets[index]!
    const event: HistoryEvent = {
      revision: this.revisionAt(index),
      position: this.positionAt(index),
      key: this.keyAt(index).toString() as Key,
      entry: this.entry(index, findValue),
      previous: this.previous(index),
      historyBytes: getU64(this.bytes, at + 12)
    }
    return (this.bytes[at + 21]! & isExpired) === 0 ? event : { ...event, expired: true }
  }

  /** True if the event deleted its key. */
  isDeletion(index: number): boolean {
    return (this.flags(this.offsets[index]!) & hasEntry) === 0
  }

  /** The entry that the event set; null for a deletion. Without `findValue`, the entry has an empty value. */
  entry(index: number, findValue: FindValue | null): Entry | null {
    if (this.isDeletion(index)) return null
    const at = this.offsets[index]!
    const start = at + eventHeaderBytes + this.keyLength(at)
    const keyBytes = this.keyAt(index)
    const key = keyBytes.toString() as Key
    const metadata = this.metadata(start, (this.flags(at) & entryLeased) !== 0)
    if (findValue === null) return { key, value: new Uint8Array(0), ...metadata }
    const length = this.bytes.readUInt32LE(start + metadataBytes)
    const valueAt = start + entryHeaderBytes
    const value = (this.flags(at) & largeValue) === 0
      ? this.copy(valueAt, length)
      : this.large(keyBytes, metadata.modRevision, length, this.bytes.readUInt32LE(valueAt), findValue)
    return { key, value, ...metadata }
  }

  /** The metadata of the entry that the event replaced. */
  previous(index: number): PreviousEntry | null {
    const at = this.offsets[index]!
    const flags = this.flags(at)
    return (flags & hasPrevious) === 0 ? null : this.metadata(this.previousAt(at), (flags & previousLeased) !== 0)
  }

  /** For a creation: the revision of the key's last deletion, if it was kept. */
  before(index: number): Revision | undefined {
    const at = this.offsets[index]!
    return (this.bytes[at + 21]! & hasBefore) === 0 ? undefined : getU64(this.bytes, this.pastAt(at)) as Revision
  }

  /** How the event keeps the value that it replaced. */
  replaced(index: number): Replaced {
    const at = this.offsets[index]!
    const how = this.bytes[at + 21]! & keptMask
    if (how === kept.elsewhere) return elsewhere
    const start = this.pastAt(at) + ((this.bytes[at + 21]! & hasBefore) === 0 ? 0 : 8)
    const length = this.bytes.readUInt32LE(start)
    if (how === kept.elsewhereLarge) return elsewhereLarge(length)
    return how === kept.inline
      ? { kept: how, value: this.copy(start + 4, length), length, checksum: 0 }
      : { kept: how, value: new Uint8Array(0), length, checksum: this.bytes.readUInt32LE(start + 4) }
  }

  /** A value in `large` that an event of this block refers to. Throws `StorageFailed` if it is missing or damaged. */
  large(keyBytes: Buffer, revision: Revision, length: number, checksum: number, findValue: FindValue): Uint8Array {
    return copyValueUnsafe(
      findValue(Buffer.from(keyBytes), revision, length),
      length,
      checksum,
      (why) => damagedEvent(revision, keyBytes, why)
    )
  }

  /** True if the value that the event replaced is in `large`. */
  hasReplacedLarge(index: number): boolean {
    const how = this.bytes[this.offsets[index]! + 21]! & keptMask
    return how === kept.large || how === kept.elsewhereLarge
  }

  /** The total size of all earlier events; 0 without the past. */
  bytesBefore(index: number): number {
    if (!this.hasPast) return 0
    let sum = getU64(this.bytes, blockHeaderBytes)
    for (let i = 0; i < index; i++) {
      const at = this.offsets[i]!
      const valueLength = this.isDeletion(i)
        ? 0
        : this.bytes.readUInt32LE(at + eventHeaderBytes + this.keyLength(at) + metadataBytes)
      sum += estimateEventBytes(this.keyLength(at), valueLength, this.replacedLength(at))
    }
    return sum
  }

  private flags(at: number): number {
    return this.bytes[at + 20]!
  }

  private keyLength(at: number): number {
    return this.bytes.readUInt16LE(at + 22)
  }

  /** The offset of the previous entry's metadata. */
  private previousAt(at: number): number {
    const start = at + eventHeaderBytes + this.keyLength(at)
    const flags = this.flags(at)
    if ((flags & hasEntry) === 0) return start
    const valueBytes = (flags & largeValue) === 0 ? this.bytes.readUInt32LE(start + metadataBytes) : checksumBytes
    return start + entryHeaderBytes + valueBytes
  }

  /** The offset of the parts that only version 2 has. */
  private pastAt(at: number): number {
    return this.previousAt(at) + ((this.flags(at) & hasPrevious) === 0 ? 0 : metadataBytes)
  }

  private sizeOfPast(at: number): number {
    const past = this.bytes[at + 21]!
    return ((past & hasBefore) === 0 ? 0 : 8) + sizeOfReplaced(past & keptMask, this.replacedLength(at))
  }

  private replacedLength(at: number): number {
    const past = this.bytes[at + 21]!
    if ((past & keptMask) === kept.elsewhere) return 0
    return this.bytes.readUInt32LE(this.pastAt(at) + ((past & hasBefore) === 0 ? 0 : 8))
  }

  private metadata(at: number, leased: boolean): PreviousEntry {
    const { bytes } = this
    return {
      createRevision: getU64(bytes, at) as Revision,
      modRevision: getU64(bytes, at + 8) as Revision,
      version: getU64(bytes, at + 16),
      ...(leased ? getEnd(bytes, at + 24) : noEnd)
    }
  }

  private copy(start: number, length: number): Uint8Array {
    return new Uint8Array(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length).slice(start, start + length)
  }
}

const damagedEvent = (revision: Revision, keyBytes: Buffer, why: string): StorageFailed =>
  untrustedData(`the event of key ${JSON.stringify(keyBytes.toString())} at revision ${revision} is damaged: ${why}`)

const damaged = (key: Buffer, why: string): StorageFailed =>
  untrustedData(`the history block at revision ${revisionOfBlock(key)} is damaged: ${why}`)

/** The revision of a block's first event. */
export const revisionOfBlock = (key: Buffer): number =>
  key.length < 8 ? 0 : key.readUInt32BE(0) * twoTo32 + key.readUInt32BE(4)
