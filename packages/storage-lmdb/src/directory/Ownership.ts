/**
 * Gives the files that root creates in another user's data directory to that user, whose node must read them later.
 *
 * That user can change the directory at any time. So an owner is changed only through a descriptor, no link is
 * followed, and only files that are new since the command began and have a single name are given away.
 */
import type { StorageFailed } from "@distkv/core"
import { codeOf, isUnsupported } from "@distkv/files/internal"
import { Effect, type Scope } from "effect"
import * as fs from "node:fs"
import { join } from "node:path"
import { storageFailed } from "../io/Failure.ts"

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = fs.constants

/** The inode of a removed file is used again, so it alone does not tell two files apart. */
const identify = ({ birthtimeNs, ino }: fs.BigIntStats): string => `${ino} ${birthtimeNs}`

/** On Linux, this path leads to the open folder even after its name was given to a link. */
const pathOfOpen = (descriptor: number, path: string): string =>
  fs.existsSync(`/proc/self/fd/${descriptor}`) ? `/proc/self/fd/${descriptor}` : path

const withOpen = (path: string, flags: number, use: (descriptor: number) => void): void => {
  const descriptor = fs.openSync(path, O_RDONLY | O_NONBLOCK | flags)
  try {
    use(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

/** The files in a data directory and in its log, the only old folder in which files are created. */
const listFiles = (directory: string): ReadonlySet<string> =>
  new Set(
    [directory, join(directory, "log")]
      .filter((folder) => fs.statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true)
      .flatMap((folder) => fs.readdirSync(folder).map((name) => join(folder, name)))
      .flatMap((path) => fs.lstatSync(path, { bigint: true, throwIfNoEntry: false }) ?? [])
      .map(identify)
  )

const giveAway = (descriptor: number, { gid, uid }: fs.Stats): void => {
  try {
    fs.fchownSync(descriptor, uid, gid)
  } catch (cause) {
    // Root lacks the capability, as in many containers, or the file system has no owners.
    if (codeOf(cause) === "EPERM" || isUnsupported(cause)) return
    throw cause
  }
  fs.fsyncSync(descriptor)
}

const giveNewFiles = (folder: string, owner: fs.Stats, old: ReadonlySet<string>): void => {
  const isNew = (stats: fs.BigIntStats): boolean =>
    stats.uid === 0n && !old.has(identify(stats)) && (stats.isDirectory() || (stats.isFile() && stats.nlink === 1n))
  for (const name of fs.readdirSync(folder)) {
    const path = join(folder, name)
    const found = fs.lstatSync(path, { bigint: true, throwIfNoEntry: false })
    // Other files are not opened, since closing a file ends this process's POSIX locks on it.
    if (found === undefined || !(isNew(found) || (name === "log" && found.isDirectory()))) continue
    withOpen(path, O_NOFOLLOW, (descriptor) => {
      const opened = fs.fstatSync(descriptor, { bigint: true })
      // A folder is given away last, so that its owner cannot change it meanwhile.
      if (opened.isDirectory()) giveNewFiles(pathOfOpen(descriptor, path), owner, old)
      if (isNew(opened)) giveAway(descriptor, owner)
    })
  }
}

/** Notes the directory's files, and returns the function that gives later ones away. Null if that is not needed. */
const noteFiles = (directory: string): (() => void) | null => {
  const owner = process.geteuid?.() === 0 ? fs.statSync(directory, { throwIfNoEntry: false }) : undefined
  if (owner === undefined || owner.uid === 0 || !owner.isDirectory()) return null
  const old = listFiles(directory)
  return () =>
    withOpen(directory, O_DIRECTORY, (descriptor) => giveNewFiles(pathOfOpen(descriptor, directory), owner, old))
}

/**
 * For a command that works on the directory of a stopped node: the files that it creates get the directory's owner
 * when the scope closes. The result gives those that exist by then away at once. It does nothing unless root runs it.
 */
export const keepOwner = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<() => void, StorageFailed, Scope.Scope> {
  const doing = `the new files in ${directory} cannot be given to its owner`
  const attempt = <A>(run: () => A): Effect.Effect<A, StorageFailed> =>
    Effect.try({ try: run, catch: (cause) => storageFailed(doing, cause) })
  const give = yield* attempt(() => noteFiles(directory))
  if (give === null) return () => undefined
  yield* Effect.addFinalizer(() =>
    Effect.catch(attempt(give), ({ message }) => Effect.logError(`${message}. Change their owner with chown`))
  )
  return give
})
