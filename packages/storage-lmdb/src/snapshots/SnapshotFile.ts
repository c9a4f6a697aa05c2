/**
 * Snapshot files in the data directory: outgoing ones are written from the state and sent, incoming ones are received.
 * Each is removed with its scope, or at the next start after a crash.
 */
import { SnapshotUnwritten } from "@distkv/core"
import { Effect, type Scope } from "effect"
import { type FileHandle, open, readdir, unlink } from "node:fs/promises"
import { join } from "node:path"
import { describeCause } from "../io/Failure.ts"

const suffix = ".snapshot"
const ownerOnly = 0o600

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
  }

  /** Reads bytes at an offset; fewer than requested only at the end of the file. */
  async read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, this.written - offset)))
    const { bytesRead } = await this.handle.read(bytes, 0, bytes.length, offset)
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytesRead)
  }

  private async remove(): Promise<void> {
    await this.handle.close()
    await unlink(this.path)
  }
}
