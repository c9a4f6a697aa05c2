/**
 * Replaces a directory's data atomically: after a crash, either all of the old or all of the new data is there.
 *
 * The new data is built in a subfolder, because the directory may be a mount point, which cannot be renamed. Renaming
 * that subfolder is the commit point. A crash before it leaves an unfinished folder, which is deleted, unless there is
 * no old data and a node would start empty. After it, the folder holds the directory's data, and the next process that
 * locks the directory finishes moving the files up. All of this happens under the directory's lock, so that no node
 * starts on the old data.
 */
import type { AlreadyOpened } from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import { exists, makeDirectory, syncDirectory } from "@distkv/files"
import { fileSystem, ignoreFile, makeDataDirectory } from "@distkv/files/internal"
import type { Scope } from "effect"
import { Effect } from "effect"
import { dirname, join, resolve } from "node:path"
import { started } from "../io/Failure.ts"
import { type DirectoryLock, lockDirectory } from "./DirectoryLock.ts"
import { keepOwner } from "./Ownership.ts"

/** Names of the subfolder before and after the commit point, and of the folder in it for the old data. */
const unfinished = "replacement.unfinished"
const whole = "replacement"
const leaving = "leaving"
/** The folder in which the old data finally remains. */
const kept = "replaced"

export interface Replacement {
  /** An empty folder for the new data. It is removed with the scope unless it was put in place. */
  readonly directory: string
  /** The lock on the directory itself, for reading its old data in the meantime. */
  readonly lock: DirectoryLock
  /**
   * Puts the new data in place. All stores of both folders must be closed. Returns the folder that keeps the old data,
   * or null if there was none.
   */
  readonly putInPlace: Effect.Effect<string | null, StorageFailed>
}

/**
 * Starts replacing a directory's data. Creates the directory if it is missing, and locks it until the scope is closed.
 * The files that root creates meanwhile get the directory's owner.
 */
export const replace = Effect.fnUntraced(function*(
  place: string
): Effect.fn.Return<Replacement, AlreadyOpened | StorageFailed, Scope.Scope> {
  const home = resolve(place)
  const directory = join(home, unfinished)
  const giveToOwner = yield* keepOwner(home)
  // At once, since a second run would take the files of a killed one for root's own.
  yield* started(`the directory ${home} cannot be used`, () => makeDataDirectory(home).then(giveToOwner))
  const lock = yield* takeDirectory(home, { isReplacing: true })
  yield* Effect.addFinalizer(() => Effect.ignore(started("removing unfinished data", () => remove(directory))))
  yield* started(`no directory can be created in ${home}`, () => makeDirectory(directory))
  const commit = started(`the new data of ${home} cannot be put in place`, async () => {
    for (const name of ["lock", ignoreFile]) await remove(join(directory, name))
    await checkMovable(home, await fileSystem.readdir(directory))
    await makeDirectory(join(directory, leaving))
    // After a crash, the owner's node must be able to finish the replacement.
    giveToOwner()
    await move(directory, join(home, whole))
  })
  const put = started(
    `the new data of ${home} is complete and in force, but could not be moved into place: the next start will do that`,
    () => finish(home)
  )
  return { directory, lock, putInPlace: Effect.uninterruptible(Effect.andThen(commit, put)) }
})

const hasOnlyUnfinishedData = async (directory: string): Promise<boolean> =>
  await exists(join(directory, unfinished)) && !await exists(join(directory, "state.mdb"))

/**
 * Locks a directory until the scope is closed, and first completes or discards an interrupted replacement. If that was
 * to bring the directory's first data, only another replacement may take the directory.
 */
export const takeDirectory = Effect.fnUntraced(function*(
  directory: string,
  { isReplacing }: { readonly isReplacing: boolean } = { isReplacing: false }
): Effect.fn.Return<DirectoryLock, AlreadyOpened | StorageFailed, Scope.Scope> {
  const lock = yield* lockDirectory(directory)
  if (!isReplacing && (yield* started(`${directory} cannot be read`, () => hasOnlyUnfinishedData(directory)))) {
    return yield* new StorageFailed({
      message:
        `a restore into ${directory} has not finished: restore again, or delete ${join(directory, unfinished)} ` +
        "to start without that data"
    })
  }
  yield* started(`the replacement of the data in ${directory} cannot be finished`, async () => {
    await remove(join(directory, unfinished))
    await finish(directory)
  })
  return lock
})

/** Fails if an entry of the directory is a mount point, which cannot be renamed. */
export const checkMovable = async (home: string, names: ReadonlyArray<string>): Promise<void> => {
  const { dev } = await fileSystem.stat(home)
  for (const place of names.map((name) => join(home, name))) {
    if (await exists(place) && (await fileSystem.stat(place)).dev !== dev) {
      throw new StorageFailed({
        message: `${place} is on another volume than ${home}, so it cannot be moved: unmount it`
      })
    }
  }
}

type Move = (from: string, to: string) => Promise<void>

/** Renames durably. */
export const move: Move = async (from, to) => {
  await fileSystem.rename(from, to)
  await syncDirectory(dirname(to))
  await syncDirectory(dirname(from))
}

const remove = (path: string): Promise<void> => fileSystem.rm(path, { recursive: true, force: true })

/** Moves the files of a committed replacement up, after moving old files of the same name away. */
export const finish = async (directory: string, moving: Move = move): Promise<string | null> => {
  const from = join(directory, whole)
  if (!await exists(from)) return null
  const old = join(from, leaving)
  await makeDirectory(old)
  const names = (await fileSystem.readdir(from)).filter((name) => name !== leaving)
  // A new log is always in segments, so `log.mdb` belongs to the old data.
  for (const name of ["log.mdb", "log.mdb-lock", ...names]) {
    const place = join(directory, name)
    if (await exists(place)) await moving(place, join(old, name))
    if (names.includes(name)) await moving(join(from, name), place)
  }
  let keptAs: string | null = null
  if ((await fileSystem.readdir(old)).length > 0) {
    keptAs = await unusedName(join(directory, kept))
    await moving(old, keptAs)
  }
  await remove(from)
  return keptAs
}

export const unusedName = async (wanted: string): Promise<string> => {
  for (let i = 1, name = wanted;; name = `${wanted}-${++i}`) if (!await exists(name)) return name
}
