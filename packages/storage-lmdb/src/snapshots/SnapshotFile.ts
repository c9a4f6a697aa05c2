/**
 * Snapshot files in the data directory: outgoing ones are written from the state and sent, incoming ones are received.
 * Each is removed with its scope, or at the next start after a crash.
 */
import { SnapshotUnwritten } from "@distkv/core"
import { Effect, type Scope } from "effect"
import { type FileHandle, open, readdir, unlink } from "node:fs/promises"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { describeCause } from "../io/Failure.ts"

const suffix = ".snapshot"
const ownerOnly = 0o600

/**
 * A large file is synced in steps of this size, although it need not be durable. Left to itself, the system writes a
 * gigabyte at once, and the log waits behind it for so long that a leader resigns.
 */
const syncBytes = 4 * 1024 * 1024
/** A smaller file is usually removed before it reaches the disk. */
const unsyncedBytes = 16 * 1024 * 1024
const shrinkBytes = 8 * 1024 * 1024
/** The pause after a step, as a multiple of its time. */
const shrinkPauses = 4

/** Removes the files of snapshots that a crash has left. */
export const removeSnapshotFiles = async (directory: string): Promise<void> => {
  for (const name of await readdir(directory)) if (name.endsWith(suffix)) await unlink(join(directory, name))
}

/** Runs an operation on a snapshot file. Its errors do not stop the node. */
export const onFile = <A>(doing: string, run: () => Promise<A>): Effect.Effect<A, SnapshotUnwritten> =>
  Effect.tryPromise({
    try: run,
    catch: (cause) => new SnapshotUnwritten({ message: `${doing}: ${describeCause(cause)}`, cause })
  })

export class SnapshotFile {
  private readonly handle: FileHandle
  private readonly path: string
  private written = 0
  private syncAt = unsyncedBytes
  private failure: { readonly cause: unknown } | null = null
  private syncing: Promise<void> = Promise.resolve()

  private constructor(handle: FileHandle, path: string) {
    this.handle = handle
    this.path = path
  }

  /** Creates a file that is removed with the scope. */
  static readonly make = (
    directory: string,
    name: string
  ): Effect.Effect<SnapshotFile, SnapshotUnwritten, Scope.Scope> =>
    Effect.acquireRelease(
      onFile("the file of a snapshot cannot be created", async () => {
        const path = join(directory, name + suffix)
        return new SnapshotFile(await open(path, "w+", ownerOnly), path)
      }),
      (file) => Effect.ignore(Effect.tryPromise(() => file.remove()))
    )

  get bytes(): number {
    return this.written
  }

  /** Appends bytes, which must not change until this settles. */
  async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const { bytesWritten } = await this.handle.write(bytes, at, bytes.length - at, this.written)
      this.written += bytesWritten
      at += bytesWritten
    }
    await this.sync()
  }

  /** The same for several pieces, in one call if the system takes them all. */
  async appendAll(pieces: ReadonlyArray<Uint8Array>): Promise<void> {
    if (pieces.length === 0) return
    let { bytesWritten } = await this.handle.writev([...pieces], this.written)
    this.written += bytesWritten
    for (const piece of pieces) {
      if (bytesWritten < piece.length) await this.append(piece.subarray(bytesWritten))
      bytesWritten = Math.max(0, bytesWritten - piece.length)
    }
    await this.sync()
  }

  /** Waits for the last step, and begins the next one. If a step fails, so does a later append or read. */
  private async sync(): Promise<void> {
    if (this.written < this.syncAt) return
    this.syncAt = this.written + syncBytes
    await this.syncing
    this.syncing = this.handle.datasync()
    this.syncing.catch((cause: unknown) => this.failure = { cause })
  }

  /** Reads bytes at an offset; fewer than requested only at the end of the file. */
  async read(offset: number, length: number): Promise<Uint8Array> {
    if (this.failure !== null) throw this.failure.cause
    const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, this.written - offset)))
    const { bytesRead } = await this.handle.read(bytes, 0, bytes.length, offset)
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytesRead)
  }

  private async remove(): Promise<void> {
    if (this.written <= unsyncedBytes) {
      await this.handle.close()
      return await unlink(this.path)
    }
    await unlink(this.path).finally(() => void Promise.allSettled([this.shrink()]))
  }

  /** Frees the space in steps too, since a disk may discard it at once. If a step fails, closing frees the rest. */
  private async shrink(): Promise<void> {
    try {
      for (let bytes = this.written - shrinkBytes; bytes > 0; bytes -= shrinkBytes) {
        const began = performance.now()
        await this.handle.truncate(bytes)
        await sleep((performance.now() - began) * shrinkPauses, undefined, { ref: false })
      }
    } finally {
      await this.handle.close()
    }
  }
}
