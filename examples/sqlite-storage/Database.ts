/** One SQLite file with durable transactions. Every error becomes `StorageFailed`, which stops the node. */
import { StorageFailed } from "distkv"
import { Effect } from "effect"
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite"
import { deserialize, serialize } from "node:v8"
import { crc32 } from "node:zlib"

// EXCLUSIVE keeps a second node out of the file. FULL syncs each commit, and macOS also needs fullfsync for that.
// Keys are blobs, so that they are ordered by their UTF-8 bytes.
const schema = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON;
  BEGIN EXCLUSIVE;
  CREATE TABLE IF NOT EXISTS variables (name TEXT PRIMARY KEY, data BLOB);
  CREATE TABLE IF NOT EXISTS log (id INTEGER PRIMARY KEY, data BLOB);
  CREATE TABLE IF NOT EXISTS entries (key BLOB PRIMARY KEY, data BLOB);
  CREATE TABLE IF NOT EXISTS sessions (session INTEGER, block INTEGER, data BLOB, PRIMARY KEY (session, block));
  CREATE TABLE IF NOT EXISTS events (
    revision INTEGER, position INTEGER, key BLOB, deletes INTEGER, data BLOB, PRIMARY KEY (revision, position)
  );
  CREATE INDEX IF NOT EXISTS events_by_key ON events (key, revision);
  CREATE INDEX IF NOT EXISTS deletions ON events (key, revision) WHERE deletes;
  COMMIT;
`

const toFailure = (cause: unknown): StorageFailed =>
  cause instanceof StorageFailed ? cause : new StorageFailed({ message: `SQLite storage: ${String(cause)}`, cause })

export const attempt = <A>(run: () => A): Effect.Effect<A, StorageFailed> => Effect.try({ try: run, catch: toFailure })

/** Stores a whole object, so that the fields of later releases are kept too. SQLite has no checksums of its own. */
export const pack = (value: unknown): Uint8Array => {
  const data = Buffer.concat([Buffer.alloc(4), serialize(value)])
  data.writeUInt32LE(crc32(data.subarray(4)))
  return data
}

const unpack = (data: Uint8Array): unknown => {
  const checksum = new DataView(data.buffer, data.byteOffset).getUint32(0, true)
  if (checksum !== crc32(data.subarray(4))) throw new Error("a row is damaged")
  return deserialize(data.subarray(4))
}

export class Database {
  readonly #sqlite: DatabaseSync
  readonly #statements = new Map<string, StatementSync>()

  constructor(sqlite: DatabaseSync) {
    this.#sqlite = sqlite
    sqlite.exec(schema)
  }

  /** Applies all changes or none. They are on disk when the Effect succeeds. */
  transaction<A>(change: () => A): Effect.Effect<A, StorageFailed> {
    return attempt(() => {
      this.run("BEGIN")
      try {
        const result = change()
        this.run("COMMIT")
        return result
      } finally {
        if (this.#sqlite.isTransaction) this.run("ROLLBACK")
      }
    })
  }

  run(sql: string, ...values: Array<SQLInputValue>): void {
    if (!this.#statements.has(sql)) this.#statements.set(sql, this.#sqlite.prepare(sql))
    this.#statements.get(sql)!.run(...values)
  }

  /** Reads the objects in the column `data` one by one. `source` is the part of the query after FROM. */
  *select<A>(source: string, ...values: Array<SQLInputValue>): Generator<A, void> {
    let statement = this.#statements.get(source)
    // A statement has only one cursor, so it leaves the cache while it is read.
    this.#statements.delete(source)
    try {
      statement ??= this.#sqlite.prepare(`SELECT data FROM ${source}`)
      for (const { data } of statement.iterate(...values)) yield unpack(data as Uint8Array) as A
    } catch (cause) {
      throw toFailure(cause)
    } finally {
      if (statement !== undefined) this.#statements.set(source, statement)
    }
  }

  /** A single stored value, which is null until it is set. */
  variable<A>(name: string): { readonly get: () => A | null; readonly set: (value: A) => void } {
    return {
      get: () => first(this.select<A>("variables WHERE name = ?", name)) ?? null,
      set: (value) => this.run("REPLACE INTO variables VALUES (?, ?)", name, pack(value))
    }
  }
}

/** Reads one row, and closes the cursor. */
export const first = <A>([row]: Iterable<A>): A | undefined => row
