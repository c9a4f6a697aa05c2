/**
 * A snapshot: the whole state as of one entry of the log, as a stream of bytes (thesis chapter 5).
 *
 * The stream is logical and canonical: equal states make equal bytes, whatever store they lie in. Two snapshots with
 * the same `SnapshotId` are the same, so a transfer that one leader began another may go on with.
 *
 * A stream is chunks of at most 256 KiB: the header, the sections in order of their kinds, the trailer. Integers are
 * little-endian.
 *
 * A chunk:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 4 | CRC-32 of bytes 4 to the chunk's end, begun with the chunk's number, from 0 |
 * | 4 | 4 | length of the body |
 * | 8 | 1 | kind: 0 header, 255 trailer, else the section |
 * | 9 | … | body |
 *
 * The header's body is the format version as u32 and `SnapshotHeader` as JSON. A section's body is a sequence of rows.
 * Where a body does not fit into one chunk it goes on in the next; all but its last chunk are full. A row is its length
 * as u32 and then
 *
 * - in section 1 (entries, in order of the key): flags u8 (1 a lease), key length u16, metadata, key, value;
 * - in section 2 (history, in order of revision and position): revision u64, position u32, history bytes u64, flags u8
 *   (1 an entry, 2 with a lease, 4 a previous one, 8 with a lease), key length u16, [metadata of the entry], [of the
 *   previous one], key, [value];
 * - in section 3 (sessions, in order of their bytes): the row, as `SessionRow.ts` says.
 *
 * Version 2 also has the readable past: the snapshot of a state whose membership has the feature `past`, with its
 * history. A row of section 2 is then: revision u64, position u32, history bytes u64, flags u8 (also 16 the replaced
 * value, 32 the deletion before, 64 the key's time was over), key length u16, value length u32, [metadata of the
 * entry], [of the previous one], [revision of the deletion before u64], key, [value], [replaced value].
 * `carriesReplaced` and `deletionBefore` say which events have these, so that equal states still make equal bytes.
 *
 * Metadata: create revision, mod revision, version, and (if flagged) the lease or time to live
 * (`formats/EntryEnd.ts`), as u64 each.
 *
 * The trailer's body: bytes before the trailer u64, rows u64, CRC-32 of all bytes before the trailer u32.
 */
import { Schema } from "effect"
import type { Entry } from "./Entry.ts"
import { type HistoryEvent, linkReach } from "./HistoryEvent.ts"
import { ClusterId } from "./Identity.ts"
import { jsonText } from "./JsonText.ts"
import { Membership } from "./Membership.ts"
import { LogId, Revision } from "./Position.ts"

export const snapshotVersion = 1
/** The version of snapshots with a readable past. */
export const pastSnapshotVersion = 2

/** The longest chunk, in bytes. */
export const maxChunkBytes = 256 * 1024
export const chunkHeaderBytes = 9

/** The longest row, in bytes: a largest value with its key and metadata, and room. */
export const maxRowBytes = 4 * 1024 * 1024

/** The kind byte of each chunk. Numbers are never used again for anything else. */
export const chunkKind = { header: 0, entries: 1, history: 2, sessions: 3, trailer: 255 } as const

export const trailerBytes = 20

export const rowLeased = 1
export const eventHasEntry = 1
export const eventEntryLeased = 2
export const eventHasPrevious = 4
export const eventPreviousLeased = 8
/** From version 2 on. */
export const eventHasReplaced = 16
export const eventHasBefore = 32
export const eventExpired = 64

const count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }))

/** The header of a snapshot. */
export const SnapshotHeader = Schema.Struct({
  clusterId: Schema.NullOr(ClusterId),
  /** The last entry that the snapshot includes. */
  last: LogId,
  /** The last committed membership up to there. */
  membership: Membership,
  revision: Revision,
  compactRevision: Revision,
  historyBytes: count,
  historyCutBytes: count,
  /** Number of entries. */
  keys: count,
  /** How many of them are attached to a lease; absent if none are. */
  leased: Schema.optionalKey(count),
  /** The digest of the state, which replicas compare; null if there is none. */
  digest: Schema.NullOr(count),
  /**
   * The lowest revision that can be read, if it is above `compactRevision`: the events up to there lack the values that
   * they replaced. Only in version 2.
   */
  pastSince: Schema.optionalKey(Revision)
})
export type SnapshotHeader = typeof SnapshotHeader.Type

export const headerText = jsonText(SnapshotHeader)

/** Identifies the bytes of a snapshot: `checksum` is the CRC-32 of all of them. */
export const SnapshotId = Schema.Struct({
  last: LogId,
  bytes: count,
  checksum: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 0xffff_ffff }))
})
export interface SnapshotId {
  readonly last: LogId
  readonly bytes: number
  readonly checksum: number
}

/** True if two ids stand for the same bytes. */
export const isSameSnapshot = (a: SnapshotId, b: SnapshotId): boolean =>
  a.last.index === b.last.index && a.last.term === b.last.term && a.bytes === b.bytes && a.checksum === b.checksum

/** One row of a snapshot. */
export type SnapshotRow =
  | { readonly _tag: "Entry"; readonly entry: Entry }
  | {
    readonly _tag: "Event"
    readonly event: HistoryEvent
    /** The value that the event replaced, if `carriesReplaced`. */
    readonly replaced?: Uint8Array
  }
  | { readonly _tag: "Session"; readonly row: Uint8Array }

type PastHeader = Pick<SnapshotHeader, "compactRevision" | "pastSince">

/** The lowest revision that can be read from a snapshot of version 2. */
export const pastOf = ({ compactRevision, pastSince = compactRevision }: PastHeader): Revision => pastSince

/**
 * True if a snapshot of version 2 has the value that an event replaced. The other replaced values are in the events
 * that set them, which are in the snapshot too.
 */
export const carriesReplaced = (
  header: PastHeader,
  { previous, revision }: Pick<HistoryEvent, "previous" | "revision">
): boolean => {
  const since = pastOf(header)
  return previous !== null && revision > since &&
    (previous.modRevision <= since || revision - previous.modRevision > linkReach)
}

/** The deletion before a creation, if a snapshot of version 2 has it: only if a revision between them can be read. */
export const deletionBefore = (
  header: PastHeader,
  { before }: Pick<HistoryEvent, "before">
): Revision | undefined => before !== undefined && before > pastOf(header) ? before : undefined

/**
 * The bytes are not a complete snapshot that this program can read: cut short, altered, out of order, or in a newer
 * format.
 */
export class MalformedSnapshot extends Error {
  readonly _tag = "MalformedSnapshot"
  override readonly name = "MalformedSnapshot"
  /** False if the snapshot may be sound, and this program cannot use it all the same. */
  readonly isDamaged: boolean

  constructor(
    message?: string,
    { isDamaged = true, ...options }: ErrorOptions & { readonly isDamaged?: boolean } = {}
  ) {
    super(message, options)
    this.isDamaged = isDamaged
  }
}

/** The header's chunk from its kind on, without the version; see above. */
const beginning = [[chunkHeaderBytes - 1, "\0"], [chunkHeaderBytes + 4, '{"clusterId":']] as const

/**
 * True if the first bytes of a file look like a snapshot. A quarter of them may differ, so that a damaged snapshot is
 * still recognised.
 */
export const beginsAsSnapshot = (bytes: Uint8Array): boolean => {
  let [seen, equal] = [0, 0]
  for (const [start, text] of beginning) {
    for (let i = 0; i < text.length && start + i < bytes.length; i++) {
      seen++
      if (bytes[start + i] === text.charCodeAt(i)) equal++
    }
  }
  return seen > 0 && equal >= seen * 3 / 4
}
