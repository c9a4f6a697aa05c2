/**
 * Gives the free pages of a closed state back to the file system, by replacing its file with a compact copy.
 *
 * Both files hold the same state, and one rename switches between them. The mark refuses a file that has shrunk, so it
 * is lowered first. After a crash at any step the directory opens as it is, and the start removes an unfinished copy.
 */
import { StorageFailed } from "@distkv/core"
import { syncDirectory } from "@distkv/files"
import { fileSystem } from "@distkv/files/internal"
import { constants, type Stats } from "node:fs"
import { lstat, open, stat } from "node:fs/promises"
import { join } from "node:path"
import { crc32 } from "node:zlib"
import { MarkFile } from "../directory/MarkFile.ts"
import { openRoot, openTable, type Root, unfinishedKey } from "../lmdb/Opening.ts"

/** The size of the state's file, in bytes. */
export interface Defragmented {
  readonly bytesBefore: number
  readonly bytesAfter: number
}

export interface DefragmentOptions {
  readonly directory: string
  readonly markFile: string
  readonly usedBytes: number
  readonly freeBytes: number
  /** Called after each step that changes the directory. */
  readonly stepped?: () => void
}

const MiB = 1024 * 1024

const withRoot = async <A>(path: string, use: (root: Root) => A | Promise<A>): Promise<A> => {
  const root = openRoot(path)
  try {
    return await use(root)
  } finally {
    await root.close()
  }
}

/** A checksum of all rows. The root holds the names of the sub-databases, each with a zero at its end. */
const sumRows = (root: Root): number => {
  let sum = 0
  for (const name of Array.from(root.getKeys(), (key) => key.toString().replace("\0", ""))) {
    sum = crc32(name, sum)
    for (const { key, value } of openTable(root, name).getRange()) {
      sum = crc32(key, sum)
      if (value.length > 0) sum = crc32(value, sum)
    }
  }
  return sum
}

/**
 * Gives the copy the state's owner and mode, and makes it durable. Root may run this for the node's user, who can put a
 * link in the copy's place. So the copy is changed only through a descriptor.
 */
const finishCopy = async (copy: string, { gid, mode, uid }: Stats): Promise<void> => {
  const file = await open(copy, constants.O_RDWR | constants.O_NOFOLLOW)
  try {
    const made = await file.stat()
    if (!made.isFile() || made.nlink > 1) throw new Error(`${copy} was replaced by another file`)
    await file.chmod(mode)
    if (made.uid !== uid) await file.chown(uid, gid)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Returns the checksum of the rows. */
const copyState = (path: string, copy: string): Promise<number> =>
  withRoot(path, async (root) => {
    await root.backup(copy, true)
    return sumRows(root)
  })

/**
 * Makes a commit that changes no row. A compact copy has no list of free pages, and this commit begins one. Without it,
 * lmdb 3.5.9 can crash in a large commit, and a rollback to 0.9.0 brings that version back.
 */
const beginFreeList = (root: Root): void => {
  const meta = openTable(root, "meta")
  root.transactionSync(() => {
    meta.putSync(unfinishedKey, Buffer.alloc(0))
    meta.removeSync(unfinishedKey)
  })
}

/** Writes both slots, since the older one counts if the newer one is damaged. */
const lowerMark = async ({ markFile, stepped }: DefragmentOptions, bytes: number): Promise<void> => {
  const file = await MarkFile.read(markFile)
  try {
    for (let slot = 0; slot < 2 && file.mark !== null; slot++) {
      await file.write({ ...file.mark, stateBytes: Math.min(bytes, file.mark.stateBytes) })
      stepped?.()
    }
  } finally {
    await file.close()
  }
}

/** The directory must be locked, and checked against its mark. */
export const defragmentState = async (options: DefragmentOptions): Promise<Defragmented> => {
  const { directory, freeBytes, stepped, usedBytes } = options
  const path = join(directory, "state.mdb")
  // A start removes files with this suffix.
  const copy = join(directory, "defragmented.snapshot")
  const before = await lstat(path)
  if (before.isSymbolicLink()) throw new Error(`${path} is a link; put the file itself there`)
  const needed = Math.ceil(usedBytes / MiB) + 1
  if (freeBytes < needed * MiB) {
    throw new StorageFailed({
      message: `defragmenting ${directory} needs ${needed} MiB for a copy of the state, but only ` +
        `${
          Math.floor(freeBytes / MiB)
        } MiB are free; nothing was changed. Delete keys and compact the history first, ` +
        "enlarge the volume, or replace this node with an empty one"
    })
  }
  try {
    const sum = await copyState(path, copy)
    stepped?.()
    await finishCopy(copy, before)
    await withRoot(copy, (root) => {
      if (sumRows(root) !== sum) throw new Error("its copy differs from it; check the disk")
      beginFreeList(root)
    })
    const { size: bytesAfter } = await stat(copy)
    await lowerMark(options, bytesAfter)
    await fileSystem.rename(copy, path)
    stepped?.()
    await syncDirectory(directory)
    return { bytesBefore: before.size, bytesAfter }
  } finally {
    for (const file of [copy, `${copy}-lock`]) await fileSystem.rm(file, { force: true })
  }
}
