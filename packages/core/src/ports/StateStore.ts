/**
 * The port to the checkpointed state: the state of the store at some entry of the log.
 *
 * After a crash, the log is replayed from the last checkpoint. Laws, checked by `simulator/src/laws/StateStoreLaws.ts`:
 *
 * - a checkpoint is one atomic step: after a crash, either all or nothing of it is there;
 * - a checkpoint that succeeds has reached stable storage; checkpoints are serialised in the order of their calls;
 * - reads see exactly the checkpoints that have succeeded, and keys are ordered by their UTF-8 bytes;
 * - a snapshot is of one whole checkpoint, has the same bytes on every implementation, and is not changed by later
 *   checkpoints;
 * - an installed snapshot replaces everything in one atomic step; after a crash, the state is the old or the new one,
 *   and unfinished snapshots are gone;
 * - every row is checked when it is read; damage is `StorageFailed`, never an absent or altered row. A read of metadata
 *   or keys only may skip the values and the damage in them, but checks the rest. A count may skip whole rows.
 */
import { Context, type Effect, Schema, type Scope } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { Entry, EntryMetadata, Key } from "../domain/Entry.ts"
import type { EventPage, HistoryEvent, HistoryPlace } from "../domain/HistoryEvent.ts"
import type { ClusterId } from "../domain/Identity.ts"
import type { Membership } from "../domain/Membership.ts"
import type { LogId, Revision } from "../domain/Position.ts"
import type { SessionRow } from "../domain/SessionRow.ts"
import type { MalformedSnapshot, SnapshotHeader, SnapshotId } from "../domain/Snapshot.ts"
import type { ExpiryIndex } from "./ExpiryIndex.ts"

export type { EventPage, HistoryEvent, HistoryPlace, PreviousEntry } from "../domain/HistoryEvent.ts"

/** The position of a state. */
export interface StateMeta {
  /** The last entry applied. */
  readonly applied: LogId
  /** The store's revision. */
  readonly revision: Revision
  /** The highest revision without events; 0 if the history is complete. */
  readonly compactRevision: Revision
  /** Bytes ever written to the history: keys and new values of all events, the removed ones included. */
  readonly historyBytes: number
  /** Bytes of the events that `CutHistory` has removed; `historyBytes - historyCutBytes` are kept. */
  readonly historyCutBytes: number
  /** Number of present keys. */
  readonly keys: number
  /** Number of present keys that are attached to a lease; absent if there are none. */
  readonly leased?: number
  /** The last committed membership. */
  readonly membership: Membership
  /** The digest that replicas compare (`store/StateDigest.ts`); absent before the first config entry. */
  readonly digest?: number
}

/** Events in order: an array, or a list that makes each event when it is read. */
export type HistoryEvents = Iterable<HistoryEvent> & Pick<ReadonlyArray<HistoryEvent>, "length" | "at">

/** The changes since the last checkpoint. */
export interface Checkpoint {
  readonly meta: StateMeta
  /** The changed keys with their entries; null if deleted. */
  readonly rows: Iterable<readonly [Key, Entry | null]>
  /** New events, in order. Events at or below `meta.compactRevision` are removed by the checkpoint. */
  readonly history: HistoryEvents
  /** The changed rows of sessions and other tables. The store keeps them without reading them. */
  readonly sessions: ReadonlyArray<SessionRow>
}

/** An entry without its value. A store need not tell the value's length. */
export type StoredMetadata = EntryMetadata & {
  readonly ttl?: number | undefined
  readonly valueBytes?: number | undefined
}

/** Bounds of a scan in key order; null is open. */
export interface Scan {
  /** Inclusive. */
  readonly from: string | null
  /** Exclusive. */
  readonly to: string | null
  /** Only keys that begin with this; null for all. */
  readonly prefix: string | null
  readonly reverse: boolean
  /** Return entries with empty values. The store neither reads nor copies the values. */
  readonly keysOnly: boolean
}

/**
 * A file of a snapshot could not be written, perhaps for lack of space. Nothing else is affected, and the node tries
 * again.
 */
export class SnapshotUnwritten extends Schema.TaggedError<SnapshotUnwritten>()("SnapshotUnwritten", {
  message: Schema.String,
  /** True if an incoming snapshot does not fit, so that the same attempt would fail again. */
  lacksRoom: Schema.optionalKey(Schema.Boolean),
  cause: Schema.optionalKey(Schema.Defect())
}) {}

/** A complete snapshot. It can be read at any offset until its scope closes, or its store needs the space. */
export interface StoredSnapshot {
  readonly id: SnapshotId
  readonly header: SnapshotHeader
  /** The bytes from `offset` on, at most `length`; fewer only at the end. */
  readonly read: (offset: number, length: number) => Effect.Effect<Uint8Array, SnapshotUnwritten>
}

/** A snapshot that is being received. Its bytes are deleted when its scope closes. */
export interface IncomingSnapshot {
  /** Stores the next bytes. */
  readonly append: (bytes: Uint8Array) => Effect.Effect<void, SnapshotUnwritten>
  /**
   * Checks the complete snapshot, and writes its rows beside the present state, which can still be read and
   * checkpointed. This may take minutes and several transactions.
   */
  readonly prepare: Effect.Effect<SnapshotHeader, MalformedSnapshot | SnapshotUnwritten | StorageFailed>
  /**
   * Makes the prepared state the present one; it is durable when this succeeds. There must be no checkpoint in
   * progress, and the next one continues from this state. Until this succeeds, reads see the old state.
   */
  readonly install: Effect.Effect<StateMeta, StorageFailed>
}

/** The position of the state in a snapshot. */
export const metaOfSnapshot = (header: SnapshotHeader): StateMeta => ({
  applied: header.last,
  revision: header.revision,
  compactRevision: header.compactRevision,
  historyBytes: header.historyBytes,
  historyCutBytes: header.historyCutBytes,
  keys: header.keys,
  ...(header.leased !== undefined && { leased: header.leased }),
  membership: header.membership,
  ...(header.digest === null ? {} : { digest: header.digest })
})

/** The header of a snapshot of the state at this position. */
export const headerOfState = (meta: StateMeta, clusterId: ClusterId | null): SnapshotHeader => ({
  clusterId,
  last: meta.applied,
  membership: meta.membership,
  revision: meta.revision,
  compactRevision: meta.compactRevision,
  historyBytes: meta.historyBytes,
  historyCutBytes: meta.historyCutBytes,
  keys: meta.keys,
  ...(meta.leased !== undefined && { leased: meta.leased }),
  digest: meta.digest ?? null
})

/** The content of a snapshot: the whole state, or all but the history, as in a backup. */
export type SnapshotContent = "whole" | "present"

/** The same state without its history. */
export const withoutHistory = (meta: StateMeta): StateMeta => ({
  ...meta,
  compactRevision: meta.revision,
  historyCutBytes: meta.historyBytes
})

/** A key that was deleted while its deletion is still in the history. */
export interface DeletedKey {
  readonly key: Key
  /** The revision of the deletion. */
  readonly revision: Revision
}

/** An event with the entry that it replaced, value included. */
export interface PastEvent extends HistoryEvent {
  readonly replaced: Entry | null
}

/** A copy of a range at one revision. Later changes and slow readers do not affect it. */
export interface EntryCopy {
  readonly revision: Revision
  /** The next entries; null after the last one. */
  readonly next: Effect.Effect<ReadonlyArray<Entry> | null, SnapshotUnwritten | StorageFailed>
  /** Returns another `next`, which begins at the first entry. Without it, a second reader reads the past in pages. */
  readonly reread?: (() => EntryCopy["next"]) | undefined
  /**
   * As `reread`, for a reader that only measures most of the range. Once values of more than `wantedBytes` have been
   * given, an entry may have an empty value, and the true length in a field `valueBytes`.
   */
  readonly measure?: ((wantedBytes: number) => EntryCopy["next"]) | undefined
}

/** The result of counting the first keys of a range. */
export interface KeyCount {
  readonly count: number
  /** Keys that were passed and not counted, but may have existed at the given revision: they were created again. */
  readonly doubtful: ReadonlyArray<Key>
  /** The first key that was not passed; null at the end of the range. */
  readonly next: Key | null
}

/**
 * The optional part of a store: reads of the past. All of them are as of the last
 * checkpoint, and throw `StorageFailed`. A node whose store lacks this part answers them with `Compacted`.
 */
export interface PastStore {
  /** The lowest revision that can be read here. It may be above `compactRevision`. */
  readonly since: () => Revision
  /**
   * The entry of `key` at revision `at`; null if the key did not exist. A number means that the search is not finished:
   * call again with it as `from`, in a later turn if need be. `from` is the revision of an event of the key after `at`.
   * One call reads at most two blocks of the history.
   */
  readonly entryAtUnsafe: (key: Key, at: Revision, keysOnly: boolean, from?: Revision) => Entry | null | Revision
  /**
   * The deleted keys whose deletion is kept, in key order, and perhaps some whose deletion was cut. The same rules
   * apply as for `scanUnsafe`.
   */
  readonly deletedUnsafe: (scan: Scan) => Iterable<DeletedKey>
  /** About how many bytes the events above a revision take here, with replaced values and overhead. */
  readonly bytesAfterUnsafe: (revision: Revision) => number
  /** Copies a range of the last checkpoint; null if there is none. */
  readonly copy: (scan: Scan) => Effect.Effect<EntryCopy | null, SnapshotUnwritten | StorageFailed, Scope.Scope>
  /**
   * Copies a range as it was at a revision; null if the last checkpoint cannot be read at that revision. Without this
   * member, the past is read in pages, which a cut of the history can end.
   */
  readonly copyAt?:
    | ((scan: Scan, at: Revision) => Effect.Effect<EntryCopy | null, SnapshotUnwritten | StorageFailed, Scope.Scope>)
    | undefined
  /**
   * Passes the first `most` present keys of a forward scan, and counts those that were created at or before
   * `createdBy`. If that is null, it counts all, and should not read their rows. Without this member, a count scans.
   * Once it has waited `maxWaitMs` for a disk, it may stop after fewer keys, but passes at least one.
   */
  readonly countUnsafe?:
    | ((scan: Scan, most: number, createdBy: Revision | null, maxWaitMs?: number) => KeyCount)
    | undefined
}

/** The disk space of a state, in bytes. */
export interface StateSpace {
  /** Free on the volume, the reserve included. */
  readonly freeBytes: number
  /** Taken by entries, history and tables. */
  readonly usedBytes: number
  /** Free within the state's file, and usable for later checkpoints. */
  readonly reusableBytes: number
  /** Kept for readers of snapshots and copies until they end. */
  readonly lentBytes: number
  /**
   * How much more the events of the history take than the most that a cut leaves of them. It is negative in a young
   * store. Without this field, caches and new jobs are refused only when all writes are.
   */
  readonly historySurplusBytes?: number | undefined
  readonly reserveBytes: number
  /** The limit of `usedBytes`; null if there is none. */
  readonly quotaBytes: number | null
  /** The least that a checkpoint writes for a changed row. */
  readonly pageBytes: number
}

/** The port to a node's checkpointed state. `testStorage` tests an implementation. */
export class StateStore extends Context.Service<StateStore, {
  /** Reads the position of the state; null if there has been no checkpoint. */
  readonly recover: Effect.Effect<StateMeta | null, StorageFailed>
  readonly checkpoint: (checkpoint: Checkpoint) => Effect.Effect<void, StorageFailed>
  /** The entry as of the last checkpoint. Throws `StorageFailed`, which ends the node. */
  readonly getUnsafe: (key: Key) => Entry | undefined
  /**
   * The same without its value, so damage of the value need not be found. Throws `StorageFailed`, which ends the node.
   */
  readonly metadataUnsafe: (key: Key) => StoredMetadata | undefined
  /**
   * Entries in key order (or its reverse) as of the last checkpoint. The iterator must be drained or returned in the
   * same turn. Throws `StorageFailed`, which ends the node.
   */
  readonly scanUnsafe: (scan: Scan) => Iterable<Entry>
  /**
   * The first event of the given revision, or of the next one that has events. With a key: the event of that key at
   * exactly this revision. A minimal store ignores the key. Throws `StorageFailed`.
   */
  readonly eventAtUnsafe: (revision: Revision, key?: Key) => HistoryEvent | undefined
  /**
   * The events from a place on whose key is `wanted`, in order. It looks at one event at least and at `most` at most,
   * and reads the values of the wanted ones only. Watches need it to see all events of a revision; a minimal store
   * does not have it. Throws `StorageFailed`.
   */
  readonly eventsUnsafe?:
    | ((place: HistoryPlace, most: number, wanted: (key: Key) => boolean) => EventPage)
    | undefined
  /**
   * All these rows as of the last checkpoint, in order of their bytes. They may be read over several turns if no
   * checkpoint begins meanwhile. Throws `StorageFailed`.
   */
  readonly sessionsUnsafe: () => Iterable<Uint8Array>
  /**
   * The last entry of the snapshot that was installed last; null if there is none. A state at that position may be
   * ahead of its log, which then begins anew after this entry.
   */
  readonly installed: Effect.Effect<LogId | null, StorageFailed>
  /**
   * Builds a snapshot of the last checkpoint; null if there is none. This takes a while and delays nothing else. The
   * default content is `whole`. Fails with `StorageFailed` if the state is damaged.
   */
  readonly snapshot: (
    clusterId: ClusterId | null,
    content?: SnapshotContent
  ) => Effect.Effect<StoredSnapshot | null, SnapshotUnwritten | StorageFailed, Scope.Scope>
  /** Starts to receive a snapshot; one at a time. */
  readonly receive: Effect.Effect<IncomingSnapshot, SnapshotUnwritten, Scope.Scope>
  /** Reads of the past. A node needs it and `eventsUnsafe` for all calls to work, and warns if one is missing. */
  readonly past?: PastStore | undefined
  /**
   * Finds the keys with a lease or a time to live. Without it, a node keeps them all in memory. Its type is
   * not public yet: a store that wraps another passes it on, unless it changes the rows of `sessions`.
   */
  readonly expiry?: ExpiryIndex | undefined
  /** The size of the state on disk, in bytes. A store in memory does not have it. */
  readonly sizeUnsafe?: (() => number) | undefined
  /**
   * The memory that one checkpoint should take at most, in bytes. When the node's estimate reaches it, a checkpoint
   * begins and writers wait. Without it, only `checkpointBytes` limits the changes.
   */
  readonly checkpointMemoryBytes?: number | undefined
  /**
   * The total time for which synchronous reads have waited for a disk, in milliseconds. A node ends its turn when this
   * grows, so that reads of a cold cache do not delay its heartbeats. It is called often, and must be cheap.
   */
  readonly diskWaitMs?: (() => number) | undefined
  /** Details of what `LogStore.spaceLeft` has measured. A store with this refuses snapshots that do not fit. */
  readonly space?: Effect.Effect<StateSpace, StorageFailed> | undefined
  /**
   * Empties the state in one durable step, to make room for the snapshot that ends at `last`. The position stays, and
   * `rows` replace those of `sessionsUnsafe`. Until a snapshot is installed, reads of entries and copies fail.
   */
  readonly discard?: ((last: LogId, rows: ReadonlyArray<Uint8Array>) => Effect.Effect<void, StorageFailed>) | undefined
  /** The `last` of `discard` until a snapshot is installed, also after a restart; otherwise null. */
  readonly discardedFor?: (() => LogId | null) | undefined
}>()("@distkv/core/StateStore") {}
