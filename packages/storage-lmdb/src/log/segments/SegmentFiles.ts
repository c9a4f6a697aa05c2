/** The file operations that the segments need, so that tests can replace them with a disk that loses power. */
import { makeDirectory } from "@distkv/files"
import { fileSystem, holdDirectory, type RetryOptions, type ThreadFile } from "@distkv/files/internal"
import { constants } from "node:fs"
import { join } from "node:path"
import { synchronousWritesFlush } from "../../io/Disk.ts"
import { type Done, reportTo } from "../../io/Done.ts"

/** An open file. */
export interface SegmentFile {
  /** Calls `done` when the pieces are on stable storage. They must not change until then. */
  readonly write: (pieces: ReadonlyArray<Uint8Array>, position: number, done: Done) => void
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
  readonly rename: (from: string, to: string, options?: RetryOptions) => Promise<void>
  readonly remove: (name: string, options?: RetryOptions) => Promise<void>
  /** Tells the operator of trouble with the files that does not stop the log. */
  readonly warn?: (message: string) => void
  /** Releases the directory. No call may be in progress, or follow. */
  readonly close?: () => Promise<void>
}

const ownerOnly = 0o600

/**
 * The files of a directory, which is created if it is missing.
 *
 * Files are written synchronously if the system can do that, which takes one call instead of a write and a sync. They
 * are filled with zeros first, so that a later write changes neither the size nor the block map, and costs the disk one
 * write instead of several.
 */
export const filesIn = async (directory: string): Promise<SegmentFiles> => {
  await makeDirectory(directory)
  const held = await holdDirectory(directory)
  const at = (name: string) => join(directory, name)
  return {
    close: held.close,
    list: () => fileSystem.readdir(directory),
    create: async (name, bytes) => {
      const file = await fileSystem.open(at(name), "w", ownerOnly)
      try {
        await file.fill(bytes)
        await file.datasync()
      } finally {
        await file.close()
      }
      await held.sync()
      return await openFile(at(name))
    },
    open: (name) => openFile(at(name)),
    rename: async (from, to, options) => {
      await fileSystem.rename(at(from), at(to), options)
      await held.sync()
    },
    remove: async (name, options) => {
      await fileSystem.rm(at(name), { ...options, force: true })
      await held.sync()
    }
  }
}

const openFile = async (path: string): Promise<SegmentFile> => {
  const isSynchronous = synchronousWritesFlush() && constants.O_DSYNC !== undefined
  const file = await fileSystem.open(path, constants.O_RDWR | (isSynchronous ? constants.O_DSYNC : 0), ownerOnly)
  return {
    write: (pieces, position, done) => {
      if (isSynchronous) file.writeAll(pieces, position, done)
      else {file.writeAll(pieces, position, (failure) =>
          failure === null ? reportTo(done, file.datasync()) : done(failure))}
    },
    read: (position, length) => readAll(file, position, length),
    bytes: async () => (await file.stat()).size,
    close: () => file.close()
  }
}

const readAll = async (file: ThreadFile, position: number, length: number): Promise<Buffer> => {
  const bytes = await file.readAt(position, length)
  if (bytes.length === length || bytes.length === 0) return bytes
  return Buffer.concat([bytes, await readAll(file, position + bytes.length, length - bytes.length)])
}
