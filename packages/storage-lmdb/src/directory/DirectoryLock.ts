/**
 * Allows one node per data directory, across processes and containers: LMDB itself lets several processes open one
 * environment. The lock is the file `lock` in the directory, which nothing else may open.
 */
import { AlreadyOpened, StorageFailed } from "@distkv/core"
import { type FileLock, tryLock } from "@distkv/files"
import type { Scope } from "effect"
import { Effect } from "effect"
import { join } from "node:path"
import { describeCause } from "../io/Failure.ts"

/** A directory's lock, which can outlive its scope. */
export interface DirectoryLock {
  /** Keeps the directory locked until the process ends, because a pending write may still reach it. */
  readonly keep: () => void
}

const take = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<FileLock, AlreadyOpened | StorageFailed> {
  const lock = yield* Effect.try({
    try: () => tryLock(join(directory, "lock")),
    catch: (cause) =>
      new StorageFailed({ message: `the directory ${directory} cannot be locked: ${describeCause(cause)}`, cause })
  })
  return lock === null ? yield* new AlreadyOpened({ directory }) : lock
})

/** Holds the lock on the directory until the scope is closed. */
export const lockDirectory = (
  directory: string
): Effect.Effect<DirectoryLock, AlreadyOpened | StorageFailed, Scope.Scope> =>
  Effect.gen(function*() {
    let kept = false
    yield* Effect.acquireRelease(take(directory), (lock) => Effect.sync(() => kept || lock.release()))
    return {
      keep: () => {
        kept = true
      }
    }
  })
