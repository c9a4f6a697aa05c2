/**
 * Allows one node per data directory, across threads, processes and containers: LMDB itself lets several processes open
 * one environment. The lock is on the empty file `lock` in the directory.
 */
import { AlreadyOpened, StorageFailed } from "@distkv/core"
import { takeLock } from "@distkv/files/internal"
import type { Scope } from "effect"
import { Effect } from "effect"
import { join, resolve } from "node:path"
import { describeCause } from "../io/Failure.ts"
import { holderFile, readHolder, writeHolder } from "./HolderFile.ts"
import { describeUnguarded } from "./HolderGuard.ts"

/** A directory's lock, which can outlive its scope. */
export interface DirectoryLock {
  /** Keeps the directory locked until the process ends, because a pending write may still reach it. */
  readonly keep: () => void
}

/** SQLite releases a lock that is collected as garbage. */
const kept = new Set<unknown>()

/** A node must start and close without the holder's file too, as on a full disk. */
const changeHolder = <A>(directory: string, change: () => A): Effect.Effect<A | null> =>
  Effect.catch(
    Effect.try({ try: change, catch: describeCause }),
    (reason) => Effect.as(Effect.logWarning(`${join(directory, holderFile)} cannot be changed: ${reason}`), null)
  )

/** Takes the lock, and returns what releases it. */
const take = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<{ readonly release: Effect.Effect<void> }, AlreadyOpened | StorageFailed> {
  const lock = yield* Effect.try({
    try: () => takeLock(join(directory, "lock")),
    catch: (cause) =>
      new StorageFailed({ message: `the directory ${directory} cannot be locked: ${describeCause(cause)}`, cause })
  })
  const holder = readHolder(directory)
  // A holder is there despite a free lock if its lock was weak, or if somebody took `lock` for stale and removed it.
  if (lock === null || holder?.isCertain === true) {
    lock?.release()
    return yield* new AlreadyOpened({ directory, ...holder !== null && { holder: holder.name } })
  }
  const written = yield* changeHolder(directory, () => writeHolder(resolve(directory)))
  if (lock.weakness !== null) {
    yield* Effect.logWarning(
      `the lock on ${directory} is weak, because ${lock.weakness}. If this process reads or copies the directory, ` +
        `${describeUnguarded(written?.guard)} can open it too and corrupt it: ` +
        "install koffi beside distkv or its bundle, and use a local disk"
    )
  }
  return { release: Effect.andThen(changeHolder(directory, () => written?.remove()), Effect.sync(lock.release)) }
})

/** Holds the lock on the directory until the scope is closed. */
export const lockDirectory = (
  directory: string
): Effect.Effect<DirectoryLock, AlreadyOpened | StorageFailed, Scope.Scope> =>
  Effect.map(
    Effect.acquireRelease(take(directory), (lock) => kept.has(lock) ? Effect.void : lock.release),
    (lock) => ({ keep: () => void kept.add(lock) })
  )
