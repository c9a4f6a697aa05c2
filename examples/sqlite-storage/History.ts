/**
 * The MVCC history, for watches and for reads at a revision. Each event is stored with the entry that it replaced. So
 * a key at a revision is what its next event replaced, or else its present entry.
 */
import { compareKeys, withoutValue } from "distkv"
import type { DeletedKey, Entry, EntryCopy, EventPage, HistoryEvent, HistoryPlace } from "distkv"
import type { Key, PastEvent, PastStore, Revision, Scan, StateMeta } from "distkv"
import { Effect } from "effect"
import { attempt, type Database, first, pack } from "./Database.ts"
import { getEntry, scanEntries, toRange } from "./Entries.ts"

interface Row {
  readonly event: HistoryEvent
  readonly replaced: Entry | null
  /** The running size of the history before and after this event. */
  readonly start: number
  readonly end: number
}

const readRows = (db: Database, revision: number, position = 0): Iterable<Row> =>
  db.select<Row>("events WHERE (revision, position) >= (?, ?) ORDER BY revision, position", revision, position)

const readEnd = (db: Database): number =>
  first(db.select<Row>("events ORDER BY revision DESC, position DESC"))?.end ?? 0

const findNextChange = (db: Database, key: Key, after: number): Row | undefined =>
  first(db.select<Row>("events WHERE key = ? AND revision > ? ORDER BY revision", Buffer.from(key), after))

/** Adds the replaced entries to a checkpoint's events. Read them before that checkpoint changes the entries. */
export function* withReplaced(db: Database, events: Iterable<HistoryEvent>): Generator<PastEvent, void> {
  const changed = new Map<Key, Entry | null>()
  for (const event of events) {
    yield { ...event, replaced: (changed.has(event.key) ? changed.get(event.key) : getEntry(db, event.key)) ?? null }
    changed.set(event.key, event.entry)
  }
}

export const addEvents = (db: Database, events: Iterable<PastEvent>): void => {
  let end = readEnd(db)
  for (const { replaced, ...event } of events) {
    const { entry, position, revision } = event
    const [key, start] = [Buffer.from(event.key), end]
    end += 100 + key.length + (entry?.value.length ?? 0) + (replaced?.value.length ?? 0)
    const data = pack({ event, replaced, start, end } satisfies Row)
    db.run("INSERT INTO events VALUES (?, ?, ?, ?, ?)", revision, position, key, Number(entry === null), data)
  }
}

export function* readAllEvents(db: Database): Generator<PastEvent, void> {
  for (const { event, replaced } of readRows(db, 0)) yield { ...event, replaced }
}

export const findEvent = (db: Database, revision: Revision, key?: Key): HistoryEvent | undefined => {
  if (key === undefined) return first(readRows(db, revision))?.event
  const event = findNextChange(db, key, revision - 1)?.event
  return event?.revision === revision ? event : undefined
}

export const readPage = (db: Database, from: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage => {
  const events: Array<HistoryEvent> = []
  let next: HistoryPlace | null = null
  let seen = 0
  for (const { event } of readRows(db, from.revision, from.position)) {
    if (seen++ >= most) return { events, next: { revision: event.revision, position: event.position } }
    if (wanted(event.key)) events.push(event)
    next = { revision: (event.revision + 1) as Revision, position: 0 }
  }
  return { events, next }
}

export const makePast = (db: Database, readMeta: () => StateMeta | null, since: () => Revision): PastStore => {
  const readEntryAt = (key: Key, at: Revision, keysOnly: boolean): Entry | null => {
    const next = findNextChange(db, key, at)
    const entry = next === undefined ? getEntry(db, key) ?? null : next.replaced
    return entry !== null && keysOnly ? withoutValue(entry) : entry
  }

  function* scanDeleted(scan: Scan): Generator<DeletedKey, void> {
    const [range, ...bounds] = toRange(scan)
    const isLast = "revision = (SELECT max(revision) FROM events WHERE key = deletion.key)"
    for (const { event } of db.select<Row>(`events deletion WHERE deletes AND ${isLast} AND ${range}`, ...bounds)) {
      yield { key: event.key, revision: event.revision }
    }
  }

  const copy = (scan: Scan, at?: Revision): EntryCopy | null => {
    const latest = readMeta()?.revision
    if (latest === undefined || (at !== undefined && (at > latest || at < since()))) return null
    const revision = at ?? latest
    const keys = [...scanEntries(db, scan), ...scanDeleted(scan)].map(({ key }) => key).sort(compareKeys)
    const entries = (scan.reverse ? keys.reverse() : keys).flatMap((key) =>
      readEntryAt(key, revision, scan.keysOnly) ?? []
    )
    return { revision, next: Effect.sync(() => entries.length === 0 ? null : entries.splice(0, 1000)) }
  }

  return {
    since,
    entryAtUnsafe: readEntryAt,
    deletedUnsafe: scanDeleted,
    bytesAfterUnsafe: (revision) => {
      const next = first(readRows(db, revision + 1))
      return next === undefined ? 0 : readEnd(db) - next.start
    },
    copy: (scan) => attempt(() => copy(scan)),
    copyAt: (scan, at) => attempt(() => copy(scan, at))
  }
}
