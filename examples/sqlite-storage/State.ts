/** The state at the last checkpoint, and its snapshots. */
import {
  type Entry,
  type LogId,
  type Revision,
  type SessionRow,
  type StateMeta,
  StateSnapshot,
  type StateStore
} from "distkv"
import { Effect } from "effect"
import { attempt, type Database, pack } from "./Database.ts"
import { getEntry, scanEntries, setEntry } from "./Entries.ts"
import { addEvents, findEvent, makePast, readAllEvents, readPage, withReplaced } from "./History.ts"

export const makeState = (db: Database): StateStore["Service"] => {
  const meta = db.variable<StateMeta>("meta")
  const installed = db.variable<{ last: LogId; since: Revision }>("installed")
  const since = (): Revision => Math.max(meta.get()?.compactRevision ?? 0, installed.get()?.since ?? 0) as Revision

  const readSessions = (): Iterable<SessionRow> => db.select<SessionRow>("sessions ORDER BY session, block")

  const setSession = ({ block, bytes, session }: SessionRow): void => {
    if (bytes === null) db.run("DELETE FROM sessions WHERE session = ? AND block = ?", session, block)
    else db.run("REPLACE INTO sessions VALUES (?, ?, ?)", session, block, pack({ session, block, bytes }))
  }

  const install = (state: StateSnapshot.State): StateMeta => {
    for (const table of ["entries", "events", "sessions"]) db.run(`DELETE FROM ${table}`)
    addEvents(db, state.events)
    for (const entry of state.entries) setEntry(db, entry.key, entry)
    for (const row of state.sessions) setSession(row)
    installed.set({ last: state.meta.applied, since: state.since })
    meta.set(state.meta)
    return state.meta
  }

  return {
    recover: attempt(meta.get),
    checkpoint: (checkpoint) =>
      db.transaction(() => {
        addEvents(db, withReplaced(db, checkpoint.history))
        db.run("DELETE FROM events WHERE revision <= ?", checkpoint.meta.compactRevision)
        for (const [key, entry] of checkpoint.rows) setEntry(db, key, entry)
        for (const row of checkpoint.sessions) setSession(row)
        meta.set(checkpoint.meta)
      }),
    getUnsafe: (key) => getEntry(db, key),
    metadataUnsafe: (key) => {
      const entry = getEntry(db, key)
      return entry && { ...entry, valueBytes: entry.value.length }
    },
    scanUnsafe: (scan) => scanEntries(db, scan),
    sessionsUnsafe: () => Array.from(readSessions(), ({ bytes }) => bytes!),
    eventAtUnsafe: (revision, key) => findEvent(db, revision, key),
    eventsUnsafe: (place, most, wanted) => readPage(db, place, most, wanted),
    past: makePast(db, meta.get, since),
    installed: attempt(() => installed.get()?.last ?? null),
    snapshot: (clusterId, content) =>
      attempt(() => {
        const position = meta.get()
        if (position === null) return null
        const entries = db.select<Entry>("entries ORDER BY key")
        const state = { meta: position, since: since(), entries, events: readAllEvents(db), sessions: readSessions() }
        return StateSnapshot.encode(state, clusterId, content)
      }),
    receive: Effect.sync(() => {
      const pieces: Array<Uint8Array> = []
      let prepared: StateSnapshot.State
      return {
        append: (bytes) => Effect.sync(() => void pieces.push(new Uint8Array(bytes))),
        prepare: Effect.map(StateSnapshot.decode(pieces), (state) => {
          prepared = state
          return state.header
        }),
        install: db.transaction(() => install(prepared))
      }
    })
  }
}
