/**
 * Locks between processes, for files that are read, changed and written back.
 *
 * Node has no API for file locks, but its built-in SQLite takes them: an exclusive transaction on an empty file holds a
 * lock of the operating system. The lock ends with the process, even if that is killed, and also excludes a second
 * holder in the same process. Nothing else may open the file: on systems whose locks belong to processes, closing any
 * descriptor of the file releases the lock.
 */
import { closeSync, fchmodSync, fchownSync, openSync, statSync } from "node:fs"
import { dirname } from "node:path"
import type * as Sqlite from "node:sqlite"
import { setTimeout as pause } from "node:timers/promises"
import { codeOf, isUnsupported } from "./Cause.ts"
import { run, runSync, type Steps } from "./Steps.ts"
import { targetOf } from "./Target.ts"

/** A lock that this process holds. */
export interface FileLock {
  /** Has no effect if called again. */
  readonly release: () => void
}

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

const isLocked = (cause: unknown): boolean =>
  cause instanceof Error && "errcode" in cause && (cause.errcode === busy || cause.errcode === locked)

/**
 * Creates the lock file, accessible to every user who may write to its folder: a lock file created by root must not
 * lock out the folder's owner. Runs synchronously, so that nothing else in this process can hold the lock yet.
 */
const makeLockFile = (path: string): void => {
  let file
  try {
    file = openSync(path, "wx", 0o600)
  } catch (cause) {
    if (codeOf(cause) === "EEXIST") return
    throw cause
  }
  try {
    const folder = statSync(dirname(path))
    const writers = folder.mode & 0o222
    if (process.getuid?.() === 0) fchownSync(file, folder.uid, folder.gid)
    fchmodSync(file, writers | (writers << 1))
  } catch (cause) {
    // A file system without owners and permissions excludes no user.
    if (codeOf(cause) !== "EPERM" && !isUnsupported(cause)) throw cause
  } finally {
    closeSync(file)
  }
}

/** Takes the lock on the empty file `path`, or returns null if it is held. The file is never removed. */
export const tryLock = (path: string): FileLock | null => {
  makeLockFile(path)
  const database = new (loadSqlite().DatabaseSync)(path)
  try {
    // With its journal in memory, SQLite creates no second file.
    database.exec("PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE")
  } catch (cause) {
    database.close()
    if (isLocked(cause)) return null
    throw cause
  }
  return { release: () => database.isOpen && database.close() }
}

const pollMs = 10
/** A process releases its locks when it ends, so only a suspended or hanging one holds a lock for this long. */
const timeoutMs = 60_000

/** The lock of a file is the empty file `FILE.lock` beside the file itself, so that all links to the file share it. */
function* lockOf(path: string): Steps<string> {
  return `${(yield* targetOf(path)).path}.lock`
}

/** Takes the lock on a file that is about to change, or returns null if it is held. */
export const tryLockFile = (path: string): FileLock | null => tryLock(runSync(lockOf(path)))

/** Waits for the lock on a file that is about to change. */
export const lockFile = async (path: string): Promise<FileLock> => {
  const place = await run(lockOf(path))
  for (const began = performance.now(); performance.now() - began < timeoutMs;) {
    const lock = tryLock(place)
    if (lock !== null) return lock
    await pause(pollMs)
  }
  throw new Error(`another process has held the lock ${place} for ${timeoutMs / 1000} s`)
}
