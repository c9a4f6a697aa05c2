/** The present entries, by key and by range. */
import { type Entry, type Key, type Scan, withoutValue } from "distkv"
import { type Database, first, pack } from "./Database.ts"

/** The end of a query for the keys of a scan, and its values. No key has the byte 255, so that byte ends a prefix. */
export const toRange = ({ from, prefix, reverse, to }: Scan): [sql: string, ...bounds: Array<Uint8Array>] => {
  const end = Buffer.concat([Buffer.from(prefix ?? ""), Buffer.of(255)])
  const sql = `key >= max(?, ?) AND key < min(?, ?) ORDER BY key ${reverse ? "DESC" : "ASC"}`
  // An empty buffer may be bound as NULL, so the lowest key takes its place.
  return [sql, Buffer.from(from || "\0"), Buffer.from(prefix || "\0"), to === null ? end : Buffer.from(to || "\0"), end]
}

export const getEntry = (db: Database, key: Key): Entry | undefined =>
  first(db.select<Entry>("entries WHERE key = ?", Buffer.from(key)))

export const setEntry = (db: Database, key: Key, entry: Entry | null): void => {
  if (entry === null) db.run("DELETE FROM entries WHERE key = ?", Buffer.from(key))
  else db.run("REPLACE INTO entries VALUES (?, ?)", Buffer.from(key), pack(entry))
}

export function* scanEntries(db: Database, scan: Scan): Generator<Entry, void> {
  const [range, ...bounds] = toRange(scan)
  for (const entry of db.select<Entry>(`entries WHERE ${range}`, ...bounds)) {
    yield scan.keysOnly ? withoutValue(entry) : entry
  }
}
