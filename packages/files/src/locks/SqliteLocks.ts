/**
 * The locks that Node's built-in SQLite takes on an empty file, for installs without `koffi`. Except on Windows
 * they are POSIX record locks, which end as soon as their process closes any descriptor of the file. SQLite itself
 * closes none while the process holds a lock.
 */
import type * as Sqlite from "node:sqlite"
import { isError } from "../Cause.ts"

/** Early versions of Node 24 warn that SQLite is experimental. Users did not choose it, and cannot act on it. */
const loadSqlite = (): typeof Sqlite => {
  const emitWarning = Object.getOwnPropertyDescriptor(process, "emitWarning")!
  process.emitWarning = () => undefined
  try {
    return process.getBuiltinModule("node:sqlite")
  } finally {
    Object.defineProperty(process, "emitWarning", emitWarning)
  }
}

/** SQLite's result codes for a file that another connection has locked. */
const busy = 5
const locked = 6

/** Deno's errors have no result code. */
const isConflict = (cause: unknown): boolean =>
  isError(cause) &&
  ("errcode" in cause ? cause.errcode === busy || cause.errcode === locked : cause.message === "database is locked")

/** Opens the file and runs the statements. Null if they meet a lock. */
const tryStatements = (path: string, statements: string): Sqlite.DatabaseSync | null => {
  const database = new (loadSqlite().DatabaseSync)(path)
  try {
    database.exec(statements)
    return database
  } catch (cause) {
    database.close()
    if (isConflict(cause)) return null
    throw cause
  }
}

/** Locks the file until the result is closed; null if it is locked. A journal in memory needs no second file. */
export const lockWithSqlite = (path: string): Sqlite.DatabaseSync | null =>
  tryStatements(path, "PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE")

/** True if the file has an exclusive lock of any kind. The test takes a shared lock for a moment. */
export const isLocked = (path: string): boolean => {
  const database = tryStatements(path, "PRAGMA schema_version")
  database?.close()
  return database === null
}
