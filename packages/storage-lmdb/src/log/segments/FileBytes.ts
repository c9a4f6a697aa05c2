/** Reads and writes that the system may do only in part. */
import { write } from "node:fs"
import type { FileHandle } from "node:fs/promises"

export const writeAll = async (fd: number, bytes: Buffer, position: number): Promise<void> => {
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

export const readAll = async (file: FileHandle, position: number, length: number): Promise<Buffer> => {
  const bytes = Buffer.allocUnsafeSlow(length)
  let done = 0
  while (done < length) {
    const { bytesRead } = await file.read(bytes, done, length - done, position + done)
    if (bytesRead === 0) break
    done += bytesRead
  }
  return bytes.subarray(0, done)
}
