/** Reads the parts of a snapshot's rows; the layout is in `Snapshot.ts`. Flaws are left in the `ByteReader`. */
import { type Entry, isKey, type Key } from "../domain/Entry.ts"
import type { HistoryEvent, PreviousEntry } from "../domain/HistoryEvent.ts"
import type { Revision } from "../domain/Position.ts"
import {
  carriesReplaced,
  deletionBefore,
  eventEntryLeased,
  eventExpired,
  eventHasBefore,
  eventHasEntry,
  eventHasPrevious,
  eventHasReplaced,
  eventPreviousLeased,
  type SnapshotHeader
} from "../domain/Snapshot.ts"
import type { ByteReader } from "./ByteReader.ts"
import { noEnd, readEnd } from "./EntryEnd.ts"

const eventFlags = eventHasEntry | eventEntryLeased | eventHasPrevious | eventPreviousLeased

export const readMetadata = (reader: ByteReader, leased: boolean): PreviousEntry => {
  const [createRevision, modRevision, version] = [reader.u64(), reader.u64(), reader.u64()]
  if (version === 0) reader.reject("an entry of version 0")
  return {
    createRevision: createRevision as Revision,
    modRevision: modRevision as Revision,
    version,
    ...(leased ? readEnd(reader) : noEnd)
  }
}

export const readKey = (reader: ByteReader, length: number): Key => {
  const text = reader.text(length)
  if (!isKey(text)) reader.reject("a key that is none")
  return text as Key
}

/** An event with the value that it replaced, if the snapshot has that. */
export interface ReadEvent {
  readonly event: HistoryEvent
  readonly replaced?: Uint8Array
}

/** An event of version 1. */
export const readEvent = (reader: ByteReader): ReadEvent => {
  const revision = reader.u64() as Revision
  const position = reader.u32()
  const historyBytes = reader.u64()
  const flags = reader.flags(eventFlags)
  const keyLength = reader.u16()
  const { metadata, previous } = readBoth(reader, flags)
  const key = readKey(reader, keyLength)
  const entry: Entry | null = metadata === null ? null : { key, value: reader.copy(reader.left), ...metadata }
  return { event: { revision, position, key, entry, previous, historyBytes } }
}

/** An event of version 2. It must have exactly the optional parts that a snapshot with this header has. */
export const readPastEvent = (reader: ByteReader, header: SnapshotHeader): ReadEvent => {
  const revision = reader.u64() as Revision
  const position = reader.u32()
  const historyBytes = reader.u64()
  const flags = reader.flags(eventFlags | eventHasReplaced | eventHasBefore | eventExpired)
  const [keyLength, valueLength] = [reader.u16(), reader.u32()]
  const { metadata, previous } = readBoth(reader, flags)
  const before = (flags & eventHasBefore) === 0 ? undefined : reader.u64() as Revision
  const key = readKey(reader, keyLength)
  const value = reader.copy(valueLength)
  const entry: Entry | null = metadata === null ? null : { key, value, ...metadata }
  const event: HistoryEvent = {
    revision,
    position,
    key,
    entry,
    previous,
    historyBytes,
    ...(before !== undefined && { before }),
    ...((flags & eventExpired) !== 0 && { expired: true })
  }
  if (entry !== null && event.expired === true) reader.reject("an entry that has expired")
  if (entry === null && valueLength > 0) reader.reject("a value of nothing")
  if (before !== deletionBefore(header, event) || (before !== undefined && (previous !== null || before >= revision))) {
    reader.reject("a deletion that does not belong to it")
  }
  const hasReplaced = (flags & eventHasReplaced) !== 0
  if (hasReplaced !== carriesReplaced(header, event)) reader.reject("a replaced value too many or too few")
  return hasReplaced ? { event, replaced: reader.copy(reader.left) } : { event }
}

/** The metadata of an event's entry and of the entry before. */
const readBoth = (reader: ByteReader, flags: number) => {
  const has = (flag: number) => (flags & flag) !== 0
  const metadata = has(eventHasEntry) ? readMetadata(reader, has(eventEntryLeased)) : null
  const previous = has(eventHasPrevious) ? readMetadata(reader, has(eventPreviousLeased)) : null
  if ((metadata === null && has(eventEntryLeased)) || (previous === null && has(eventPreviousLeased))) {
    reader.reject("a lease of nothing")
  }
  return { metadata, previous }
}
