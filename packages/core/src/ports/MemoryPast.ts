/**
 * The history of a state in memory, and the entries that each key had since it was cut. The memory store and the
 * simulated one share it.
 *
 * Of an event that is cut, only the entry is kept, and only while an event that replaced it is kept. The index for
 * reads is not built before a read needs it: an object for each event would cost writers more than all the rest.
 */
import { Effect } from "effect"
import { utf8Length } from "../domain/Bytes.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { compareKeys, withoutValue, withOwnValue } from "../domain/Entry.ts"
import { keepsPast } from "../domain/LogRules.ts"
import { partition } from "../domain/order/Partition.ts"
import type { Revision } from "../domain/Position.ts"
import { pastOf, type SnapshotRow, snapshotVersion } from "../domain/Snapshot.ts"
import type { ReadSnapshot } from "./MemorySnapshot.ts"
import { scanSorted } from "./SortedKeys.ts"
import type {
  Checkpoint,
  DeletedKey,
  EntryCopy,
  HistoryEvent,
  KeyCount,
  PastStore,
  Scan,
  StateMeta,
  StoredMetadata
} from "./StateStore.ts"

/** A key from one revision on: its entry, or the revision that deleted it. 0 stands for a key that never existed. */
type Version = Entry | Revision

const revisionOf = (version: Version): Revision => typeof version === "number" ? version : version.modRevision

/** The bytes that an event takes beside its key and value. */
const eventOverhead = 100

/** About the most events that leave at a time, to keep the turn short. */
const leavingMost = 32_768

/** The rows of a state. A value shares the memory of its event, and gets its own when the event leaves. */
export type PresentRows = Pick<Map<Key, Entry>, "get" | "set">

/** The changes of a checkpoint: its events, and each key with the entry that the last of them left. */
interface Changes extends Pick<Checkpoint, "history" | "rows"> {
  /** The number of events before these, from any beginning. */
  readonly before: number
}

export class MemoryPast {
  /** The lowest revision that can be read. */
  since = 0 as Revision
  /** The checkpoints with events after `settled`. Those up to the compact revision are not to be read. */
  readonly steps: Array<Changes> = []
  private isKept = false
  /** The last revision whose events have left. */
  private settled = 0 as Revision
  /**
   * The keys that existed at `settled` and changed afterwards, with their entries then. Their values may keep the
   * memory of a whole packet alive, but not for longer than the events that replaced them.
   */
  private readonly replaced = new Map<Key, Entry>()
  /** The versions of each key that changed in (settled, readUpTo]. The first is the one before these changes. */
  private versions = new Map<Key, Array<Version>>()
  private readUpTo = 0 as Revision
  /** The revision and the key of each event in `versions`. */
  private revisions: Array<Revision> = []
  private keys: Array<Key> = []
  /** The deleted keys in order; null after a change. */
  private deleted: ReadonlyArray<DeletedKey> | null = null

  /** Adds a checkpoint. `replaced` are the entries that it replaced, and `present` those after it. */
  add({ history, meta, rows }: Checkpoint, replaced: ReadonlyArray<Entry>, present: PresentRows): void {
    if (!keepsPast(meta.membership)) this.since = meta.revision
    else if (!this.isKept) {
      this.isKept = true
      this.since = meta.compactRevision
    }
    for (const entry of replaced) if (entry.modRevision <= this.settled) this.replaced.set(entry.key, entry)
    if (history.length > 0) this.steps.push({ history, rows, before: this.eventCount })
    this.settle(meta.compactRevision, present)
    this.deleted = null
  }

  /** The past of an installed snapshot. One of version 1 lacks the values that its events replaced. */
  static installed({ header, rows, version }: ReadSnapshot): MemoryPast {
    const past = new MemoryPast()
    past.isKept = keepsPast(header.membership)
    past.since = version === snapshotVersion ? header.revision : pastOf(header)
    past.settled = past.readUpTo = header.compactRevision
    const history: Array<HistoryEvent> = []
    for (const row of rows) {
      if (row._tag !== "Event") continue
      const { event, replaced: value } = row
      const { key, previous } = event
      if (value && previous && previous.modRevision <= past.settled) past.replaced.set(key, { key, value, ...previous })
      history.push(event)
    }
    if (history.length > 0) {
      past.steps.push({ history, rows: history.map(({ entry, key }) => [key, entry]), before: 0 })
    }
    return past
  }

  /** The row of an event in a snapshot with the readable past. */
  rowOf(event: HistoryEvent): SnapshotRow {
    const versions = this.read().get(event.key) ?? []
    const replaced = versions[countUpTo(versions, revisionOf, event.revision) - 2]
    return typeof replaced === "object"
      ? { _tag: "Event", event, replaced: replaced.value }
      : { _tag: "Event", event: { ...event, before: replaced || undefined } }
  }

  /** The entry at a revision, null if there was none; undefined if the present row is the answer. */
  entryAt(key: Key, at: Revision): Entry | null | undefined {
    const versions = this.read().get(key)
    if (versions === undefined || revisionOf(versions.at(-1)!) <= at) return undefined
    const found = versions[countUpTo(versions, revisionOf, at) - 1]
    return found === undefined || typeof found === "number" ? null : found
  }

  /** The revision of the last event of a key; undefined if none is kept. */
  lastChange(key: Key): Revision | undefined {
    const last = this.read().get(key)?.at(-1)
    return last === undefined ? undefined : revisionOf(last)
  }

  /** The number of events above a revision. */
  eventsAfter(revision: Revision): number {
    const step = this.steps[countUpTo(this.steps, lastRevision, revision)]
    return step === undefined
      ? 0
      : this.eventCount - step.before - countUpTo(step.history, (event) => event.revision, revision)
  }

  private get eventCount(): number {
    const last = this.steps.at(-1)
    return last === undefined ? 0 : last.before + last.history.length
  }

  /** The deleted keys whose deletion is kept, in key order. */
  deletedKeys(): ReadonlyArray<DeletedKey> {
    return this.deleted ??= Array.from(this.read(), ([key, versions]) => ({ key, last: versions.at(-1)! }))
      .flatMap(({ key, last }) => typeof last === "number" ? [{ key, revision: last }] : [])
      .sort((a, b) => compareKeys(a.key, b.key))
  }

  /** A separate copy. */
  clone(): MemoryPast {
    const copy = new MemoryPast()
    copy.since = this.since
    for (const step of this.steps) copy.steps.push(step)
    copy.isKept = this.isKept
    copy.settled = this.settled
    for (const [key, entry] of this.replaced) copy.replaced.set(key, entry)
    copy.readUpTo = this.readUpTo
    copy.versions = new Map(Array.from(this.versions, ([key, versions]) => [key, [...versions]]))
    copy.revisions = [...this.revisions]
    copy.keys = [...this.keys]
    return copy
  }

  /** The versions of all keys that changed after `settled`. */
  private read(): ReadonlyMap<Key, ReadonlyArray<Version>> {
    for (const step of this.steps.slice(countUpTo(this.steps, lastRevision, this.readUpTo))) {
      for (const event of step.history) this.addEvent(event)
      this.readUpTo = lastRevision(step)
    }
    return this.versions
  }

  private addEvent({ entry, key, revision }: HistoryEvent): void {
    let versions = this.versions.get(key)
    if (versions === undefined) {
      versions = [this.versionBefore(key)]
      this.versions.set(key, versions)
    }
    versions.push(entry ?? revision)
    this.revisions.push(revision)
    this.keys.push(key)
  }

  /** The version at `settled` of a key that changed afterwards. */
  private versionBefore(key: Key): Version {
    return this.replaced.get(key) ?? 0 as Revision
  }

  /** Lets the events up to `cut` leave, the oldest first. */
  private settle(cut: Revision, present: PresentRows): void {
    let count = 0
    for (let left = leavingMost; left > 0; count++) {
      const step = this.steps[count]
      if (step === undefined || lastRevision(step) > cut) break
      for (const [key, entry] of step.rows) this.keep(key, entry, present)
      this.settled = lastRevision(step)
      left -= step.history.length
    }
    if (count === 0) return
    this.steps.splice(0, count)
    this.forget()
  }

  /** Keeps the entry of an event that leaves: in the present rows, or for the past if the key has changed since. */
  private keep(key: Key, entry: Entry | null, present: PresentRows): void {
    if (entry !== null && present.get(key)?.modRevision !== entry.modRevision) this.replaced.set(key, entry)
    else {
      this.replaced.delete(key)
      if (entry !== null) present.set(key, withOwnValue(entry))
    }
  }

  /** Removes the versions before `settled`. */
  private forget(): void {
    if (this.readUpTo < this.settled) this.readUpTo = this.settled
    const count = countUpTo(this.revisions, (one) => one, this.settled)
    for (const key of new Set(this.keys.splice(0, count))) {
      const versions = this.versions.get(key)!
      versions.splice(0, countUpTo(versions, revisionOf, this.settled))
      if (versions.length === 0) this.versions.delete(key)
      else versions.unshift(this.versionBefore(key))
    }
    this.revisions.splice(0, count)
  }
}

const lastRevision = ({ history }: Changes): Revision => history.at(-1)!.revision

/** The number of leading elements whose revision is at most the given one. */
const countUpTo = <A>(
  sorted: Pick<ReadonlyArray<A>, "at" | "length">,
  revisionOf: (element: A) => Revision,
  revision: Revision
): number => partition(sorted, (element) => revisionOf(element) <= revision)

/** A state in memory, as the reads of its past need it. */
export interface MemoryRows {
  readonly meta: StateMeta | null
  readonly past: MemoryPast
  readonly get: (key: Key) => Entry | undefined
  /** As `eventAtUnsafe` of the store. */
  readonly eventAt: (revision: Revision) => HistoryEvent | undefined
  readonly scan: (scan: Scan) => Iterable<Entry>
}

/** The metadata with the length of the value. */
export const metadataOf = (entry: Entry | undefined): StoredMetadata | undefined =>
  entry === undefined ? undefined : { ...entry, valueBytes: entry.value.length }

/** Entries that one step of a copy returns. */
const copyStep = 256

const copyOf = (entries: ReadonlyArray<Entry>, revision: Revision): EntryCopy => {
  const reread = (): EntryCopy["next"] => {
    let next = 0
    return Effect.sync(() => next >= entries.length ? null : entries.slice(next, next += copyStep))
  }
  return { revision, next: reread(), reread }
}

const readEntry = (state: MemoryRows, key: Key, at: Revision, keysOnly: boolean): Entry | null => {
  const found = state.past.entryAt(key, at)
  const entry = found === undefined ? state.get(key) ?? null : found
  return entry !== null && keysOnly ? withoutValue(entry) : entry
}

const copyAt = (state: MemoryRows, scan: Scan, at: Revision): EntryCopy | null => {
  const { meta, past } = state
  if (meta === null || at > meta.revision || at < Math.max(meta.compactRevision, past.since)) return null
  const candidates = [...state.scan(scan), ...scanSorted(past.deletedKeys(), ({ key }) => key, scan)]
  const keys = [...new Set(candidates.map(({ key }) => key))].sort(compareKeys)
  if (scan.reverse) keys.reverse()
  return copyOf(keys.flatMap((key) => readEntry(state, key, at, scan.keysOnly) ?? []), at)
}

const countKeys = (state: MemoryRows, scan: Scan, most: number, createdBy: Revision | null): KeyCount => {
  let count = 0
  const doubtful: Array<Key> = []
  for (const { createRevision, key } of state.scan({ ...scan, keysOnly: false })) {
    if (count + doubtful.length === most) return { count, doubtful, next: key }
    if (createdBy === null || createRevision <= createdBy) count++
    else doubtful.push(key)
  }
  return { count, doubtful, next: null }
}

const bytesAfter = (state: MemoryRows, revision: Revision): number => {
  const { meta } = state
  const next = state.eventAt((revision + 1) as Revision)
  if (meta === null || next === undefined) return 0
  const before = next.historyBytes - utf8Length(next.key) - (next.entry?.value.length ?? 0)
  return meta.historyBytes - before + eventOverhead * state.past.eventsAfter(revision)
}

/** The reads of the past over a state that may be replaced meanwhile. */
export const pastStore = (state: MemoryRows): PastStore => ({
  since: () => state.past.since,
  entryAtUnsafe: (key, at, keysOnly) => readEntry(state, key, at, keysOnly),
  deletedUnsafe: (scan) => scanSorted(state.past.deletedKeys(), ({ key }) => key, scan),
  bytesAfterUnsafe: (revision) => bytesAfter(state, revision),
  copy: (scan) => Effect.sync(() => state.meta === null ? null : copyOf([...state.scan(scan)], state.meta.revision)),
  copyAt: (scan, at) => Effect.sync(() => copyAt(state, scan, at)),
  countUnsafe: (scan, most, createdBy) => countKeys(state, scan, most, createdBy)
})
