/**
 * Appends to a segment past the system's cache (`O_DIRECT`). The log is hardly ever read, and a synchronous write
 * through the cache costs a copy into fresh pages and their writeback.
 *
 * Such a write must consist of whole blocks in aligned memory. So it repeats the start of the block in which the last
 * one ended, as the cache would, and fills its last block with zeros.
 */
import { constants } from "node:fs"
import { type FileHandle, open } from "node:fs/promises"
import { readAll, writeAll } from "./FileBytes.ts"

const blockBytes = 4096
/** Larger writes go through the cache. Only the pages that were used take memory. */
const bufferBytes = 8 * 1024 * 1024

/** The file system, or the device's alignment, does not allow direct writes. Nothing was written. */
const isUnsupported = (cause: unknown): boolean => cause instanceof Error && "code" in cause && cause.code === "EINVAL"

/** The memory for the direct writes of one log, which appends to one file at a time. */
export class AlignedMemory {
  #bytes: Buffer | null = null

  /** V8 puts a resizable buffer at the start of a page. */
  get bytes(): Buffer {
    return this.#bytes ??= Buffer.from(new ArrayBuffer(bufferBytes, { maxByteLength: bufferBytes }), 0, bufferBytes)
  }
}

export class DirectAppends {
  readonly #direct: FileHandle
  readonly #cached: FileHandle
  readonly #memory: AlignedMemory
  /** The bytes from the start of its block up to `#end`, at which the last write ended. */
  readonly #tail = Buffer.alloc(blockBytes)
  #end = -1
  #isSupported = true

  private constructor(direct: FileHandle, cached: FileHandle, memory: AlignedMemory) {
    this.#direct = direct
    this.#cached = cached
    this.#memory = memory
  }

  /** `cached` is the same file, opened for synchronous writes. Null if it cannot be written directly. */
  static async open(path: string, cached: FileHandle, memory: AlignedMemory): Promise<DirectAppends | null> {
    if (process.platform !== "linux") return null
    try {
      const direct = await open(path, constants.O_WRONLY | constants.O_DSYNC | constants.O_DIRECT)
      return new DirectAppends(direct, cached, memory)
    } catch (cause) {
      if (isUnsupported(cause)) return null
      throw cause
    }
  }

  /** Resolves when the bytes are on stable storage. A write that does not continue the last one changes no others. */
  async write(bytes: Buffer, position: number): Promise<void> {
    const continues = position === this.#end && bytes.length <= bufferBytes - 2 * blockBytes
    const end = position + bytes.length
    this.#end = -1
    if (!continues || !this.#isSupported || !await this.#append(bytes, position)) {
      await writeAll(this.#cached.fd, bytes, position)
      if (this.#isSupported) this.#tail.set(await readAll(this.#cached, end - end % blockBytes, end % blockBytes))
    }
    this.#end = end
  }

  close(): Promise<void> {
    return this.#direct.close()
  }

  async #append(bytes: Buffer, position: number): Promise<boolean> {
    const memory = this.#memory.bytes
    const kept = position % blockBytes
    const used = kept + bytes.length
    const length = Math.ceil(used / blockBytes) * blockBytes
    this.#tail.copy(memory, 0, 0, kept)
    bytes.copy(memory, kept)
    memory.fill(0, used, length)
    try {
      await writeAll(this.#direct.fd, memory.subarray(0, length), position - kept)
    } catch (cause) {
      if (!isUnsupported(cause)) throw cause
      this.#isSupported = false
      return false
    }
    memory.copy(this.#tail, 0, length - blockBytes, length)
    return true
  }
}
