/**
 * The checkpointed state in memory. It obeys every law of the port, except that the state ends with the process.
 *
 * `MemoryState` is the plain data. It outlives the service, so that a test can open the same state again.
 */
import { Effect, Layer } from "effect"
import { StorageFailed } from "../DistKvError.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { compareKeys, withoutValue } from "../domain/Entry.ts"
import { type EventPage, type HistoryPlace } from "../domain/HistoryEvent.ts"
import type { ClusterId } from "../domain/Identity.ts"
import { keepsPast } from "../domain/LogRules.ts"
import { partition } from "../domain/order/Partition.ts"
import type { LogId, Revision } from "../domain/Position.ts"
import { SessionRowMap } from "../domain/SessionRow.ts"
import { noEvents, pageOf } from "./EventPages.ts"
import { HistoryFloor } from "./HistoryFloor.ts"
import { MemoryPast, metadataOf, pastStore } from "./MemoryPast.ts"
import { MemoryReceiver, type ReadSnapshot, snapshotOf } from "./MemorySnapshot.ts"
import { scanSorted } from "./SortedKeys.ts"
import type { Checkpoint, HistoryEvent, Scan, SnapshotContent, StateMeta, StoredSnapshot } from "./StateStore.ts"
import { headerOfState, metaOfSnapshot, StateStore, withoutHistory } from "./StateStore.ts"

/** Rows, history and position of one store. A checkpoint is one synchronous step, between two reads. */
export class MemoryState {
  meta: StateMeta | null = null
  past = new MemoryPast()
  private rows = new Map<Key, Entry>()
  /** The keys of `rows` in order of their UTF-8 bytes. */
  private keys: ReadonlyArray<Key> = []
  private sessionRows = new SessionRowMap()
  /** The last entry of the snapshot installed last. */
  installed: LogId | null = null

  recover(): StateMeta | null {
    return this.meta
  }

  checkpoint(checkpoint: Checkpoint): void {
    const { meta, rows, sessions } = checkpoint
    const added: Array<Key> = []
    const replaced: Array<Entry> = []
    let removed = false
    for (const [key, entry] of rows) {
      const before = this.rows.get(key)
      if (before !== undefined) replaced.push(before)
      if (entry === null) {
        removed = this.rows.delete(key) || removed
      } else {
        this.rows.set(key, entry)
        if (before === undefined) added.push(key)
      }
    }
    this.past.add(checkpoint, replaced, this.rows)
    const kept = removed ? this.keys.filter((key) => this.rows.has(key)) : this.keys
    this.keys = added.length === 0 ? kept : merge(kept, added.sort(compareKeys))
    this.sessionRows.change(sessions)
    this.meta = meta
  }

  sessions(): Iterable<Uint8Array> {
    return this.sessionRows.all()
  }

  get(key: Key): Entry | undefined {
    return this.rows.get(key)
  }

  *scan(scan: Scan): Generator<Entry, void, undefined> {
    for (const key of scanSorted(this.keys, (one) => one, scan)) {
      const entry = this.rows.get(key)!
      yield scan.keysOnly ? withoutValue(entry) : entry
    }
  }

  eventAt(revision: Revision, key?: Key): HistoryEvent | undefined {
    const first = Math.max(revision, (this.meta?.compactRevision ?? 0) + 1)
    const { steps } = this.past
    const events = steps[partition(steps, ({ history }) => history.at(-1)!.revision < first)]?.history
    if (events === undefined) return undefined
    let at = partition(events, (event) => event.revision < first)
    if (key === undefined) return events.at(at)
    // All events of a revision come with one checkpoint.
    while (events.at(at)?.revision === revision && events.at(at)?.key !== key) at++
    return events.at(at)?.revision === revision ? events.at(at) : undefined
  }

  /** As `eventsUnsafe` of the store. It looks at the events of one checkpoint. */
  eventsFrom({ position, revision }: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    const cut = this.meta?.compactRevision ?? 0
    const isBefore = (event: HistoryEvent) =>
      event.revision <= cut || event.revision < revision ||
      (event.revision === revision && event.position < position)
    const { steps } = this.past
    const events = steps[partition(steps, ({ history }) => isBefore(history.at(-1)!))]?.history
    return events === undefined ? noEvents : pageOf(events, partition(events, isBefore), most, wanted)
  }

  /** A snapshot of the present state. */
  snapshot(clusterId: ClusterId | null, content: SnapshotContent = "whole"): StoredSnapshot | null {
    if (this.meta === null) return null
    const [meta, events] = content === "whole" ? [this.meta, this.events()] : [withoutHistory(this.meta), []]
    const past = content === "whole" && keepsPast(meta.membership) ? this.past : null
    return snapshotOf(headerOfState(meta, clusterId), this.scan(everything), events, this.sessions(), past)
  }

  /** Replaces the whole state by the content of a snapshot. */
  install(snapshot: ReadSnapshot): StateMeta {
    const { header, rows } = snapshot
    const entries = rows.flatMap((row) => row._tag === "Entry" ? [row.entry] : [])
    this.rows = new Map(entries.map((entry) => [entry.key, entry]))
    this.keys = entries.map((entry) => entry.key)
    this.sessionRows = new SessionRowMap(rows.flatMap((row) => row._tag === "Session" ? [row.row] : []))
    this.meta = metaOfSnapshot(header)
    this.past = MemoryPast.installed(snapshot)
    this.installed = header.last
    return this.meta
  }

  private *events(): Generator<HistoryEvent, void> {
    const cut = this.meta?.compactRevision ?? 0
    for (const { history } of this.past.steps) {
      for (const event of history) if (event.revision > cut) yield event
    }
  }
}

const everything: Scan = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

const merge = (left: ReadonlyArray<Key>, right: ReadonlyArray<Key>): ReadonlyArray<Key> => {
  const merged: Array<Key> = []
  let i = 0
  let j = 0
  while (i < left.length && j < right.length) {
    merged.push(compareKeys(left[i]!, right[j]!) < 0 ? left[i++]! : right[j++]!)
  }
  while (i < left.length) merged.push(left[i++]!)
  while (j < right.length) merged.push(right[j++]!)
  return merged
}

/** The port over a state that the caller keeps. */
export const make = (state: MemoryState): StateStore["Service"] =>
  StateStore.of({
    recover: Effect.sync(() => state.recover()),
    checkpoint: (checkpoint) => Effect.sync(() => state.checkpoint(checkpoint)),
    getUnsafe: (key) => state.get(key),
    metadataUnsafe: (key) => metadataOf(state.get(key)),
    scanUnsafe: (scan) => state.scan(scan),
    eventAtUnsafe: (revision, key) => state.eventAt(revision, key),
    eventsUnsafe: (place, most, wanted) => state.eventsFrom(place, most, wanted),
    sessionsUnsafe: () => state.sessions(),
    installed: Effect.sync(() => state.installed),
    snapshot: (clusterId, content) => Effect.sync(() => state.snapshot(clusterId, content)),
    receive: Effect.sync(() => {
      const receiver = new MemoryReceiver()
      let prepared: ReadSnapshot | null = null
      return {
        append: (bytes) => Effect.sync(() => receiver.append(bytes)),
        prepare: Effect.map(receiver.read, (snapshot) => {
          prepared = snapshot
          return snapshot.header
        }),
        install: Effect.suspend(() =>
          prepared === null
            ? Effect.fail(new StorageFailed({ message: "there is no prepared snapshot to install" }))
            : Effect.succeed(state.install(prepared))
        )
      }
    }),
    past: pastStore(state)
  })

/** A separate state, which ends with the Layer. */
export const layer: Layer.Layer<StateStore> = Layer.merge(
  Layer.sync(StateStore, () => make(new MemoryState())),
  Layer.succeed(HistoryFloor, { ms: 0, bytes: 0 })
)
