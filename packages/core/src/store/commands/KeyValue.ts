/**
 * Shared code of the commands that change keys (replicated state machines, paper §2).
 *
 * Invariants:
 * - the result depends on the commands alone, so it is equal on every node that has applied the same part of the log;
 * - the revision rises by exactly 1 for a command that puts or deletes at least one entry, and stays for all others;
 * - every change of a key has exactly one event, and the events of one command share its revision;
 * - no event holds the value that it replaced, so a command never leaves behind more than its own size and the keys
 *   that it names;
 * - `createRevision <= modRevision <= revision`, and `version` counts the changes since the key was created;
 * - a command that is refused changes nothing;
 * - `compactRevision` never falls and never passes the revision.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { Outcome } from "../../domain/Command.ts"
import type { Entry, EntryMetadata, Key } from "../../domain/Entry.ts"
import { withTtl } from "../../domain/Lease.ts"
import type { Revision } from "../../domain/Position.ts"
import type { HistoryEvent, PreviousEntry, Scan, StateMeta, StoredMetadata } from "../../ports/StateStore.ts"
import type { KeyTime } from "../expiry/KeyExpiry.ts"
import type { Planned } from "../indexes/EntryPlan.ts"
import type { Attachment } from "../tables/Attachment.ts"
import type { FinishedTxn } from "./TxnRun.ts"

/** The state before a command, as the command sees it. */
export interface KeyValueView {
  readonly get: (key: Key) => Entry | undefined
  /** The same without its value; to be read before anything changes. */
  readonly metadata: (key: Key) => StoredMetadata | undefined
  /** Entries in key order; drained or returned before `apply` returns. */
  readonly scan: (scan: Scan) => Iterable<Entry>
  /**
   * The first event of the given revision, or of the next one that has events. With a key: the event of that key at
   * exactly this revision.
   */
  readonly eventAt: (revision: Revision, key?: Key) => HistoryEvent | undefined
  /** For a txn that was executed over several turns: its result. */
  readonly txn?: FinishedTxn | undefined
  /** The same for the search of a range, … */
  readonly found?: ReadonlyArray<Entry> | undefined
  /** … and for the changes of index entries. */
  readonly plan?: Planned | undefined
}

type Counted = "revision" | "compactRevision" | "historyBytes" | "historyCutBytes" | "keys"

/** The part of `StateMeta` that commands change, in place. */
export type StoreCounters = { -readonly [Name in Counted]: StateMeta[Name] }

/** The counters of the empty store. */
export const emptyCounters = (): StoreCounters => ({
  revision: 0 as Revision,
  compactRevision: 0 as Revision,
  historyBytes: 0,
  historyCutBytes: 0,
  keys: 0
})

/** An event as its command makes it. `time` is the time to live of a key that was set with one. */
export interface Change extends HistoryEvent {
  readonly time?: KeyTime
}

/** The effect of a command. `events` has one event per changed key, and each key once. */
export interface Applied {
  readonly outcome: Outcome
  readonly events: ReadonlyArray<Change>
}

/** True if a guard holds: null always does, 0 for an absent key, n for an entry that was last changed at n. */
export const holds = (ifRevision: Revision | null, current: EntryMetadata | null): boolean =>
  ifRevision === null || ifRevision === (current === null ? 0 : current.modRevision)

const noEvents: ReadonlyArray<Change> = []

/** A command that changed no key. */
export const nothing = (outcome: Outcome): Applied => ({ outcome, events: noEvents })

/** A guard did not hold. */
export const compareFailed = (view: KeyValueView, counters: StoreCounters, key: Key): Applied =>
  nothing({ _tag: "CompareFailed", revision: counters.revision, current: view.get(key) ?? null })

export const nextRevision = (counters: StoreCounters): Revision => {
  counters.revision = (counters.revision + 1) as Revision
  return counters.revision
}

/** The entry that a write of its key leaves. */
export const entryAfter = (
  revision: Revision,
  named: Key,
  value: Uint8Array,
  { leaseId, ttl }: Attachment,
  previous: StoredMetadata | null
): Entry =>
  withTtl<Entry>({
    // The string of the present entry is used again, so that the new one can be collected.
    key: previous === null ? named : previous.key,
    value,
    createRevision: previous === null ? revision : previous.createRevision,
    modRevision: revision,
    version: previous === null ? 1 : previous.version + 1,
    leaseId
  }, ttl)

/** The event of a set. Every command that sets a key makes it here. */
export const putEvent = (
  counters: StoreCounters,
  revision: Revision,
  position: number,
  named: Key,
  value: Uint8Array,
  attachment: Attachment,
  previous: StoredMetadata | null
): Change => {
  const { time } = attachment
  const entry = entryAfter(revision, named, value, attachment, previous)
  if (previous === null) counters.keys += 1
  counters.historyBytes += utf8Length(entry.key) + value.length
  const event: Change = {
    revision,
    position,
    key: entry.key,
    entry,
    previous: previous === null ? null : previousOf(previous),
    historyBytes: counters.historyBytes
  }
  return time === undefined ? event : { ...event, time }
}

export const deleteEvent = (
  counters: StoreCounters,
  revision: Revision,
  position: number,
  deleted: StoredMetadata
): HistoryEvent => {
  const { key } = deleted
  counters.keys -= 1
  counters.historyBytes += utf8Length(key)
  const previous = previousOf(deleted)
  return { revision, position, key, entry: null, previous, historyBytes: counters.historyBytes }
}

/** Deletes these keys, which are in order, at one revision. `expired` if their time is over. */
export const deleteKeys = (
  view: KeyValueView,
  counters: StoreCounters,
  keys: ReadonlyArray<Key>,
  expired: boolean
): ReadonlyArray<Change> => {
  if (keys.length === 0) return noEvents
  const revision = nextRevision(counters)
  return keys.map((key, position) => {
    const event = deleteEvent(counters, revision, position, view.metadata(key)!)
    return expired ? { ...event, expired } : event
  })
}

const previousOf = (
  { createRevision, leaseId, modRevision, ttl, valueBytes, version }: StoredMetadata
): PreviousEntry =>
  withTtl<PreviousEntry>(
    valueBytes === undefined
      ? { createRevision, modRevision, version, leaseId }
      : { createRevision, modRevision, version, leaseId, valueBytes },
    ttl
  )
