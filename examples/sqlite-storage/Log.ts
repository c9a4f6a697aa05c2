/** The write-ahead log of Raft, with the node's identity, term and vote. */
import { after, flawOfWrite, initialHardState, logStart } from "distkv"
import type { HardState, Identity, LogEntry, LogId, LogIndex, LogStore, TermRun } from "distkv"
import { Effect } from "effect"
import { attempt, type Database, first, pack } from "./Database.ts"

export const makeLog = (db: Database): LogStore["Service"] => {
  const identity = db.variable<Identity>("identity")
  const hardState = db.variable<HardState>("hardState")
  /** The position before the first entry that is kept. */
  const base = db.variable<LogId>("base")

  const readBounds = (): { base: LogId; first: LogIndex; last: LogIndex } => {
    const start = base.get() ?? logStart
    const end = first(db.select<LogEntry>("log ORDER BY id DESC")) ?? start
    return { base: start, first: after(start.index), last: end.index }
  }

  function* readEntries(from: number, to: number): Generator<LogEntry, void> {
    let next = Math.max(from, readBounds().first)
    for (const entry of db.select<LogEntry>("log WHERE id >= ? ORDER BY id", next)) {
      if (entry.index !== next) throw new Error(`the log lacks entry ${next}`)
      if (next++ > to) return
      yield entry
    }
  }

  return {
    recover: attempt(() => {
      const terms: Array<TermRun> = []
      for (const { index, term } of readEntries(0, Infinity)) {
        if (terms.at(-1)?.term !== term) terms.push({ term, first: index })
      }
      return { ...readBounds(), identity: identity.get(), hardState: hardState.get(), terms }
    }),
    saveIdentity: (value) =>
      db.transaction(() => {
        if (hardState.get() === null) hardState.set(initialHardState)
        identity.set(value)
      }),
    write: (write) =>
      db.transaction(() => {
        const bounds = readBounds()
        const flaw = flawOfWrite(write, bounds.first, bounds.last)
        if (flaw !== null) throw new Error(flaw)
        if (write.hardState !== null) hardState.set(write.hardState)
        if (write.reset !== undefined) {
          db.run("DELETE FROM log")
          base.set(write.reset)
        }
        if (write.entries[0] !== undefined) db.run("DELETE FROM log WHERE id >= ?", write.entries[0].index)
        for (const entry of write.entries) db.run("REPLACE INTO log VALUES (?, ?)", entry.index, pack(entry))
      }),
    compact: (to) =>
      db.transaction(() => {
        if (to < readBounds().first) return
        const entry = first(readEntries(to, to))
        if (entry === undefined) throw new Error(`the log ends before entry ${to}`)
        base.set({ term: entry.term, index: to })
        db.run("DELETE FROM log WHERE id <= ?", to)
      }),
    read: (from, to, maxBytes) =>
      attempt(() => {
        const entries: Array<LogEntry> = []
        let bytes = 0
        for (const entry of readEntries(from, to)) {
          bytes += entry.record.length
          if (entries.length > 0 && bytes > maxBytes) break
          entries.push(entry)
        }
        return entries
      }),
    spaceLeft: Effect.succeed(null)
  }
}
