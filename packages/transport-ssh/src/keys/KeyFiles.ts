/**
 * Reads and writes key files. Errors name the file.
 *
 * All of it is synchronous, except waiting for a lock that another process holds, so that `Effect.runSync` runs it.
 */
import { StorageFailed } from "@distkv/core"
import { describeThrown, isError } from "@distkv/core/internal"
import * as files from "@distkv/files"
import { makeDataDirectorySync } from "@distkv/files/internal"
import { Effect } from "effect"
import * as fs from "node:fs"
import { toUtf8 } from "./KeyText.ts"

const failed = (what: string, file: string) => (cause: unknown): StorageFailed =>
  new StorageFailed({
    message: `cannot ${what} ${file}: ${describeThrown(cause)}`,
    cause
  })

const isMissing = (cause: unknown): boolean => isError(cause) && "code" in cause && cause.code === "ENOENT"

const orNull = <A>(what: string, file: string, look: () => A): Effect.Effect<A | null, StorageFailed> =>
  Effect.suspend(() => {
    try {
      return Effect.succeed(look())
    } catch (cause) {
      return isMissing(cause) ? Effect.succeed(null) : Effect.fail(failed(what, file)(cause))
    }
  })

/** A key file's content, converted if it is in UTF-16; null if there is no such file. */
export const readFile = (file: string): Effect.Effect<Buffer | null, StorageFailed> =>
  orNull("read", file, () => toUtf8(fs.readFileSync(file)))

/** A file's owner and permissions; null if there is no such file. */
export const rightsOf = (file: string): Effect.Effect<fs.Stats | null, StorageFailed> =>
  orNull("inspect", file, () => fs.statSync(file))

const attempt = <A>(what: string, file: string, change: () => A): Effect.Effect<A, StorageFailed> =>
  Effect.try({ try: change, catch: failed(what, file) })

export const setMode = (file: string, mode: number): Effect.Effect<void, StorageFailed> =>
  attempt("change the mode of", file, () => fs.chmodSync(file, mode))

export const makeDirectory = (directory: string): Effect.Effect<void, StorageFailed> =>
  attempt("create", directory, () => makeDataDirectorySync(directory, 0o777))

/**
 * Creates a file with its final permissions from the start. Returns false and changes nothing if there is one already,
 * because two processes may try at the same time.
 */
export const createFile = (file: string, text: string, mode: number): Effect.Effect<boolean, StorageFailed> =>
  attempt("write", file, () => files.createFileSync(file, text, { mode }))

/** Replaces a file's content atomically. A new file is readable by all users. */
export const replaceFile = (file: string, content: Uint8Array): Effect.Effect<void, StorageFailed> =>
  attempt("write", file, () => files.replaceFileSync(file, content, { mode: 0o644 }))

/** Takes the lock on a file, synchronously if it is free. */
const acquireLock = Effect.fnUntraced(function*(file: string): Effect.fn.Return<files.FileLock, StorageFailed> {
  const lock = yield* attempt("change", file, () => files.tryLockFile(file))
  return lock ?? (yield* Effect.tryPromise({ try: () => files.lockFile(file), catch: failed("change", file) }))
})

/**
 * Runs an edit of a file under its lock, after removing the temporary files of killed processes.
 */
export const whileLocked = <A, E>(file: string, edit: Effect.Effect<A, E>): Effect.Effect<A, E | StorageFailed> =>
  Effect.acquireUseRelease(
    acquireLock(file),
    () => Effect.andThen(attempt("change", file, () => files.removeLeftoversSync(file)), edit),
    (lock) => Effect.sync(lock.release)
  )
