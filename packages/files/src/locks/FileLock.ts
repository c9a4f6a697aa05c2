/**
 * Locks between threads and processes, for data directories and for files that are read, changed and written back.
 *
 * The operating system holds a lock for one descriptor, which children do not inherit. It ends with its process or
 * thread, even if that is killed, and lasts whatever else the process opens. It conflicts with SQLite's lock, which
 * is used where descriptors cannot be locked.
 */
import { closeSync, fchmodSync, fchownSync, fstatSync, openSync, statSync } from "node:fs"
import { dirname } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { codeOf, isUnsupported } from "../Cause.ts"
import { run, runSync, type Steps } from "../Steps.ts"
import { targetOf } from "../Target.ts"
import { lockDescriptor } from "./DescriptorLocks.ts"
import { isLocked, lockWithSqlite } from "./SqliteLocks.ts"

/** A lock that this process holds. */
export interface FileLock {
  /** Has no effect if called again. */
  readonly release: () => void
}

export interface TakenLock extends FileLock {
  /** The reason why the lock would end if this process read its file; null if it would last. */
  readonly weakness: string | null
}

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

const takeWithSqlite = (path: string, weakness: string | null): TakenLock | null => {
  const database = lockWithSqlite(path)
  return database && { weakness, release: () => database.isOpen && database.close() }
}

const holdDescriptor = (descriptor: number): TakenLock => {
  let isHeld = true
  const release = (): void => {
    if (!isHeld) return
    isHeld = false
    // A child that another thread is starting shares the descriptor for a moment.
    lockDescriptor(descriptor, "unlocked")
    closeSync(descriptor)
  }
  return { weakness: null, release }
}

/** Null on a conflict, and the reason if the descriptor cannot be locked. */
const takeWithDescriptor = (path: string, descriptor: number): TakenLock | string | null => {
  const outcome = lockDescriptor(descriptor, "exclusive")
  if (outcome !== "done") return outcome === "conflict" ? null : outcome.unsupported
  // The last holder may have removed the file after it was opened here.
  if (statSync(path, { throwIfNoEntry: false })?.ino !== fstatSync(descriptor).ino) return null
  const rival = lockWithSqlite(path)
  rival?.close()
  return rival === null ? holdDescriptor(descriptor) : "locks on descriptors do not exclude other locks here"
}

/** `tryLock`, with the lock's weakness. Of several callers that find the lock free, one gets it. */
export const takeLock = (path: string): TakenLock | null => {
  makeLockFile(path)
  if (process.platform === "win32") return takeWithSqlite(path, null)
  // If this process holds SQLite's lock, through a copy of this module without `koffi`, a close would release it.
  if (isLocked(path)) return null
  const descriptor = openSync(path, "r+")
  let taken: TakenLock | string | null = null
  try {
    taken = takeWithDescriptor(path, descriptor)
  } finally {
    if (taken === null || typeof taken === "string") closeSync(descriptor)
  }
  return typeof taken === "string" ? takeWithSqlite(path, taken) : taken
}

/** Takes the lock on the empty file `path`, or returns null if it is held. The file is never removed. */
export const tryLock = (path: string): FileLock | null => takeLock(path)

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
