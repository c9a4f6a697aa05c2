/** The file operations that the segments need, so that tests can replace them with a disk that loses power. */
import { makeDirectory, syncDirectory } from "@distkv/files"
import { constants } from "node:fs"
import type { FileHandle } from "node:fs/promises"
import { open, readdir, rename, rm } from "node:fs/promises"
import { join } from "node:path"
import { synchronousWritesFlush } from "../../io/Disk.ts"
import { AlignedMemory, DirectAppends } from "./DirectAppends.ts"
import { readAll, writeAll } from "./FileBytes.ts"

/** An open file. */
export interface SegmentFile {
  /**
   * Resolves when the bytes are on stable storage. `bytes` must not change until then. A write that continues the last
   * one may put up to 4 KiB of zeros after its bytes; only one such write may run at a time in a directory.
   */
  readonly write: (bytes: Buffer, position: number) => Promise<void>
  /** Returns a copy of up to `length` bytes; fewer at the end of the file. */
  readonly read: (position: number, length: number) => Promise<Buffer>
  readonly bytes: () => Promise<number>
  readonly close: () => Promise<void>
}

/** A directory of files. Creations, renames and removals are durable when the promise resolves. */
export interface SegmentFiles {
  readonly list: () => Promise<ReadonlyArray<string>>
  /** Creates a file filled with zeros, replacing any other file of that name. */
  readonly create: (name: string, bytes: number) => Promise<SegmentFile>
  readonly open: (name: string) => Promise<SegmentFile>
  readonly rename: (from: string, to: string) => Promise<void>
  readonly remove: (name: string) => Promise<void>
}

const ownerOnly = 0o600
const zeros = Buffer.alloc(1024 * 1024)

/**
 * The files of a directory, which is created if it is missing.
 *
 * Files are written synchronously if the system can do that, which takes one call instead of a write and a sync. They
 * are filled with zeros first, so that a later write changes neither the size nor the block map, and costs the disk one
 * write instead of several.
 */
export const filesIn = async (directory: string): Promise<SegmentFiles> => {
  await makeDirectory(directory)
  const at = (name: string) => join(directory, name)
  const memory = new AlignedMemory()
  return {
    list: () => readdir(directory),
    create: async (name, bytes) => {
      const file = await open(at(name), "w", ownerOnly)
      try {
        await fill(file, bytes)
        await file.datasync()
      } finally {
        await file.close()
      }
      await syncDirectory(directory)
      return await openFile(at(name), memory)
    },
    open: (name) => openFile(at(name), memory),
    rename: async (from, to) => {
      await rename(at(from), at(to))
      await syncDirectory(directory)
    },
    remove: async (name) => {
      await rm(at(name), { force: true })
      await syncDirectory(directory)
    }
  }
}

/** If a segment is needed before it is filled, the log has to wait, so this uses few calls. */
const fill = async (file: FileHandle, bytes: number): Promise<void> => {
  for (let at = 0; at < bytes; at += zeros.length) {
    await writeAll(file.fd, zeros.subarray(0, Math.min(zeros.length, bytes - at)), at)
  }
}

const openFile = async (path: string, memory: AlignedMemory): Promise<SegmentFile> => {
  const isSynchronous = synchronousWritesFlush() && constants.O_DSYNC !== undefined
  const file = await open(path, constants.O_RDWR | (isSynchronous ? constants.O_DSYNC : 0), ownerOnly)
  const direct = await DirectAppends.open(path, file, memory).catch(async (cause: unknown) => {
    await file.close()
    throw cause
  })
  return {
    write: async (bytes, position) => {
      if (direct !== null) return await direct.write(bytes, position)
      await writeAll(file.fd, bytes, position)
      if (!isSynchronous) await file.datasync()
    },
    read: (position, length) => readAll(file, position, length),
    bytes: async () => (await file.stat()).size,
    close: async () => {
      await Promise.all([file.close(), direct?.close()])
    }
  }
}
