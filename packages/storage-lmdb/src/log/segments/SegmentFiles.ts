/** The file operations that the segments need, so that tests can replace them with a disk that loses power. */
import { makeDirectory, syncDirectory } from "@distkv/files"
import { constants, write } from "node:fs"
import type { FileHandle } from "node:fs/promises"
import { open, readdir, rename, rm } from "node:fs/promises"
import { join } from "node:path"
import { synchronousWritesFlush } from "../../io/Disk.ts"

/** An open file. */
export interface SegmentFile {
  /** Resolves when the bytes are on stable storage. `bytes` must not change until then. */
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
      return await openFile(at(name))
    },
    open: (name) => openFile(at(name)),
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

/**
 * Takes one call, unless the system writes only a part. Each call waits for a turn of the event loop, and on a busy
 * leader the log would need the segment before it is filled.
 */
const fill = async (file: FileHandle, bytes: number): Promise<void> => {
  for (let at = 0; at < bytes;) {
    const pieces: Array<Buffer> = []
    for (let left = bytes - at; left > 0; left -= zeros.length) pieces.push(zeros.subarray(0, left))
    at += (await file.writev(pieces, at)).bytesWritten
  }
}

const openFile = async (path: string): Promise<SegmentFile> => {
  const isSynchronous = synchronousWritesFlush() && constants.O_DSYNC !== undefined
  const file = await open(path, constants.O_RDWR | (isSynchronous ? constants.O_DSYNC : 0), ownerOnly)
  return {
    write: async (bytes, position) => {
      await writeAll(file.fd, bytes, position)
      if (!isSynchronous) await file.datasync()
    },
    read: (position, length) => readAll(file, position, length),
    bytes: async () => (await file.stat()).size,
    close: () => file.close()
  }
}

const writeAll = async (fd: number, bytes: Buffer, position: number): Promise<void> => {
  for (let done = 0; done < bytes.length;) done += await writeSome(fd, bytes, done, position + done)
}

/** Replaces `FileHandle.write`, which takes 10 µs longer: a tenth of the disk's time for a small step. */
const writeSome = (fd: number, bytes: Buffer, from: number, position: number): Promise<number> =>
  new Promise((resolve, reject) => {
    write(fd, bytes, from, bytes.length - from, position, (error, written) => {
      if (error === null) resolve(written)
      else reject(error)
    })
  })

const readAll = async (file: FileHandle, position: number, length: number): Promise<Buffer> => {
  const bytes = Buffer.allocUnsafeSlow(length)
  let done = 0
  while (done < length) {
    const { bytesRead } = await file.read(bytes, done, length - done, position + done)
    if (bytesRead === 0) break
    done += bytesRead
  }
  return bytes.subarray(0, done)
}
