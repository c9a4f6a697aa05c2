/**
 * Temporary files in the data directory, for slow readers of a snapshot or of a range. Each is a loan from the volume:
 * it never grows into the reserve, and is emptied if writes need its space. After a crash, the next start removes it.
 */
import { SnapshotUnwritten } from "@distkv/core"
import { fileSystem, type ThreadFile } from "@distkv/files/internal"
import { Effect } from "effect"
import { randomUUID } from "node:crypto"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { describeCause } from "../io/Failure.ts"
import { belowReserve, type Pressure, type Volume } from "../space/Volume.ts"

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

/** Removes the files of snapshots that a crash has left, and those of `Defragment.ts`. */
export const removeSnapshotFiles = async (directory: string): Promise<void> => {
  for (const name of await fileSystem.readdir(directory)) {
    if (name.endsWith(suffix) || name.endsWith(`${suffix}-lock`)) await fileSystem.unlink(join(directory, name))
  }
}

/** Runs an operation on a snapshot file. Its errors do not stop the node. */
export const onFile = <A>(doing: string, run: () => Promise<A>): Effect.Effect<A, SnapshotUnwritten> =>
  Effect.tryPromise({
    try: run,
    catch: (cause) =>
      cause instanceof SnapshotUnwritten
        ? cause
        : new SnapshotUnwritten({ message: `${doing}: ${describeCause(cause)}`, cause })
  })

export class SnapshotFile {
  private readonly handle: ThreadFile
  private readonly path: string
  private readonly volume: Volume
  private readonly endLoan: () => void
  private written = 0
  private syncAt = unsyncedBytes
  private failure: { readonly cause: unknown } | null = null
  private syncing: Promise<void> = Promise.resolve()

  private constructor(handle: ThreadFile, path: string, volume: Volume) {
    this.handle = handle
    this.path = path
    this.volume = volume
    this.endLoan = volume.lend(this)
  }

  static async create(volume: Volume): Promise<SnapshotFile> {
    const path = join(volume.directory, `outgoing-${randomUUID()}${suffix}`)
    return new SnapshotFile(await fileSystem.open(path, "w+", ownerOnly), path, volume)
  }

  /** Gives the file's space back if the disk is short of it. Its readers then fail. */
  review(pressure: Pressure): Promise<void> | undefined {
    if (pressure === "none" || this.written === 0) return undefined
    this.endLoan()
    this.written = 0
    this.failure = { cause: new Error(`${belowReserve}, and writes needed the space of this copy; read it faster`) }
    return this.handle.truncate(0).catch((cause: unknown) => void (this.failure = { cause }))
  }

  get bytes(): number {
    return this.written
  }

  private async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const { bytesWritten } = await this.handle.write(bytes, at, bytes.length - at, this.written)
      this.written += bytesWritten
      at += bytesWritten
    }
  }

  /** Appends pieces, which must not change until this settles. Rejects if the disk has no room above its reserve. */
  async appendAll(pieces: ReadonlyArray<Uint8Array>): Promise<void> {
    if (pieces.length === 0) return
    await this.volume.admitFile(pieces.reduce((sum, { length }) => sum + length, 0))
    this.check()
    let { bytesWritten } = await this.handle.writev([...pieces], this.written)
    this.written += bytesWritten
    for (const piece of pieces) {
      if (bytesWritten < piece.length) await this.append(piece.subarray(bytesWritten))
      bytesWritten = Math.max(0, bytesWritten - piece.length)
    }
    this.check()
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
    const bytes = await this.handle.readAt(offset, Math.max(0, Math.min(length, this.written - offset)))
    this.check()
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  private check(): void {
    if (this.failure !== null) throw this.failure.cause
  }

  async remove(): Promise<void> {
    if (this.written <= unsyncedBytes) {
      this.endLoan()
      await this.handle.close()
      return await fileSystem.unlink(this.path)
    }
    await fileSystem.unlink(this.path).finally(() => void Promise.allSettled([this.shrink()]))
  }

  /** Frees the space in steps too, since a disk may discard it at once. If a step fails, closing frees the rest. */
  private async shrink(): Promise<void> {
    try {
      while (this.written > shrinkBytes) {
        this.written -= shrinkBytes
        const began = performance.now()
        await this.handle.truncate(this.written)
        await sleep((performance.now() - began) * shrinkPauses, undefined, { ref: false })
      }
    } finally {
      this.endLoan()
      await this.handle.close()
    }
  }
}
