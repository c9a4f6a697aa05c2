/**
 * Reads of the past: the state as of a revision that is not the present one any more.
 *
 * Each event names the change before it, so a key is followed back from its last event to the revision asked for. The
 * layers of the overlay have the last events. The store has what the first of them replaced.
 */
import type { Entry, Key } from "../../domain/Entry.ts"
import { compareKeys, withoutValue } from "../../domain/Entry.ts"
import type { Revision } from "../../domain/Position.ts"
import type { DeletedKey, HistoryEvent, KeyCount, PastStore, Scan, StateStore } from "../../ports/StateStore.ts"
import { historyBytesAt } from "./HistoryLimits.ts"
import type { Overlay } from "./Overlay.ts"
import { eventWork, keyWork, rowWork, waitWork } from "./Work.ts"

/** The most events of a key that one call follows. */
const stepsMost = 64

/** The most work for one part of a count. */
const partWork = 1024 * rowWork

type Store = Pick<StateStore["Service"], "scanUnsafe" | "metadataUnsafe">

/** A key that may have existed at some revision of the past. */
export interface Candidate {
  readonly key: Key
  /** The state of the key from revision `since` on, null if it was absent. */
  readonly entry: Entry | null
  /** Infinite if the state is not known. */
  readonly since: number
}

export class PastReads {
  private readonly overlay: Overlay
  private readonly store: Store
  private readonly past: PastStore

  constructor(overlay: Overlay, store: Store, past: PastStore) {
    this.overlay = overlay
    this.store = store
    this.past = past
  }

  /** The lowest revision that the store can read. */
  get since(): Revision {
    return this.past.since()
  }

  /** As `StateMachine.entryAt`. A checkpoint may succeed between two calls, since both sides know `from`. */
  entryAt(key: Key, at: Revision, keysOnly: boolean, from?: Revision): Entry | null | Revision {
    let event = this.overlay.changeOf(key, from)
    if (event === undefined) return this.stored(key, at, keysOnly, from)
    for (let step = 0; event.revision > at; step++) {
      const before = changeBefore(event, at)
      if (before !== null && event.previous === null && before <= at) return null
      // The store goes back from the revision that it is given, so that must be after `at`.
      if (before !== null && before > at && step >= stepsMost) return before
      const earlier = before === null ? undefined : this.overlay.changeOf(key, before)
      if (earlier === undefined) return this.storedBefore(event, at, keysOnly)
      event = earlier
    }
    if (!keysOnly) this.overlay.work += event.entry?.value.length ?? 0
    return event.entry !== null && keysOnly ? withoutValue(event.entry) : event.entry
  }

  /** All keys that may have existed at some revision that can be read, each once, in the order of the scan. */
  *candidates(scan: Scan): Generator<Candidate, void> {
    const { overlay, past, store } = this
    const changed = merged(unknown(overlay.changedKeys(scan)), deletions(past.deletedUnsafe(scan)), scan.reverse)
    for (const candidate of merged(changed, candidatesOf(store.scanUnsafe(scan)), scan.reverse)) {
      overlay.work += rowWork + (candidate.entry?.value.length ?? 0)
      yield candidate
    }
  }

  /**
   * As `StateMachine.countPart`; `present` is the present revision. The store counts its keys that existed at `at`
   * already. That may be wrong for the keys that it has deleted since, and for those that the layers change.
   */
  countPart(scan: Scan, at: Revision, present: Revision, most: number): KeyCount | null {
    const { overlay, past, store } = this
    if (past.countUnsafe === undefined) return null
    const work = Math.min(partWork, Math.max(most - overlay.work, rowWork))
    // At any moment, the store may get the frozen layer.
    const isStoreLater = at + 1 < (overlay.unfrozenEvents.firstRevision ?? present + 1)
    const changed = at >= (overlay.firstRevision ?? Number.POSITIVE_INFINITY)
      ? overlay.changedKeys(scan, at < present)
      : []
    const deleted = isStoreLater ? past.deletedUnsafe(scan) : []
    const others = takeFirst(merged(unknown(changed), deletions(deleted), false), Math.ceil(work / (4 * rowWork)))
    const weight = isStoreLater ? rowWork : keyWork
    const keys = Math.ceil(work / weight)
    const range = { ...scan, to: others.next ?? scan.to }
    const part = past.countUnsafe(range, keys, isStoreLater ? at : null, work / waitWork)
    overlay.work += rowWork * (1 + others.taken.length) + weight * (part.next === null ? part.count : keys)
    const doubtful = new Set(part.doubtful)
    let { count } = part
    for (const { key, since } of others.taken) {
      if (part.next !== null && compareKeys(key, part.next) >= 0) break
      if (since <= at) continue
      overlay.work += rowWork
      const stored = store.metadataUnsafe(key)
      if (stored !== undefined && stored.createRevision <= at) count--
      doubtful.add(key)
    }
    return { count, doubtful: [...doubtful], next: part.next ?? others.next }
  }

  /**
   * About how many bytes the events above a revision take, if `historyBytes` is the present value of `StateMeta`. The
   * store counts what it has, and the layers have only keys and new values.
   */
  bytesAfter(revision: Revision, historyBytes: number): number {
    const { firstRevision } = this.overlay
    if (firstRevision === undefined) return this.past.bytesAfterUnsafe(revision)
    const saved = firstRevision - 1
    const unsaved = historyBytes -
      historyBytesAt((at) => this.overlay.eventAt(at), historyBytes, Math.max(revision, saved) as Revision)
    return unsaved + (revision < saved ? this.past.bytesAfterUnsafe(revision) : 0)
  }

  /**
   * Continues a search in the store, after the oldest event that it has found in the layers. The store has the frozen
   * layer before the overlay releases it. Its search then leads back into that layer, and would go round in a circle.
   */
  private storedBefore({ key, revision }: HistoryEvent, at: Revision, keysOnly: boolean): Entry | null | Revision {
    const found = this.stored(key, at, keysOnly)
    return typeof found === "number" && found >= revision ? this.stored(key, at, keysOnly, revision) : found
  }

  private stored(key: Key, at: Revision, keysOnly: boolean, from?: Revision): Entry | null | Revision {
    const found = this.past.entryAtUnsafe(key, at, keysOnly, from)
    this.overlay.work += eventWork + (found === null || typeof found === "number" ? 0 : found.value.length)
    return found
  }
}

/** The event to look at after one that is too new; null if only the store may know one. */
const changeBefore = ({ before, previous }: HistoryEvent, at: Revision): Revision | null =>
  previous === null ? before ?? null : previous.createRevision > at ? previous.createRevision : previous.modRevision

/** Entries as the answer for every revision since they were last changed. */
export function* candidatesOf(entries: Iterable<Entry>): Generator<Candidate, void> {
  for (const entry of entries) yield { key: entry.key, entry, since: entry.modRevision }
}

/** The first candidates, and the key of the one after them. */
const takeFirst = (
  candidates: Iterable<Candidate>,
  most: number
): { readonly taken: ReadonlyArray<Candidate>; readonly next: Key | null } => {
  const taken: Array<Candidate> = []
  for (const candidate of candidates) {
    if (taken.length === most) return { taken, next: candidate.key }
    taken.push(candidate)
  }
  return { taken, next: null }
}

export function* deletions(keys: Iterable<DeletedKey>): Generator<Candidate, void> {
  for (const { key, revision } of keys) yield { key, entry: null, since: revision }
}

function* unknown(keys: Iterable<Key>): Generator<Candidate, void> {
  for (const key of keys) yield { key, entry: null, since: Number.POSITIVE_INFINITY }
}

/** Two orders as one. A key in both is taken from the first. */
export function* merged(
  first: Iterable<Candidate>,
  second: Iterable<Candidate>,
  reverse: boolean
): Generator<Candidate, void> {
  const direction = reverse ? -1 : 1
  const others = first[Symbol.iterator]()
  try {
    let other = others.next()
    for (const candidate of second) {
      let order = 1
      while (other.done !== true && (order = compareKeys(other.value.key, candidate.key) * direction) <= 0) {
        yield other.value
        other = others.next()
        if (order === 0) break
      }
      if (order !== 0) yield candidate
    }
    for (; other.done !== true; other = others.next()) yield other.value
  } finally {
    others.return?.()
  }
}
