/** Reads a backup file in pieces. The error for any other file names its apparent format. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { type FileHandle, open } from "node:fs/promises"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { onFiles } from "./directories.ts"
import { beginningBytes, beginsAsBolt, guessFormat } from "./FileFormats.ts"

const pieceBytes = 256 * 1024

/** Reads at least `least` bytes into `buffer`, unless the file ends, and returns them. */
const fill = async (handle: FileHandle, buffer: Uint8Array, least: number): Promise<Uint8Array> => {
  let length = 0
  while (length < least) {
    const { bytesRead } = await handle.read(buffer, length, buffer.length - length)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return buffer.subarray(0, length)
}

/** The pieces of a backup, then null. The first piece fails if the file is not a backup. */
export const openBackup = (
  file: string
): Effect.Effect<Effect.Effect<Uint8Array | null, CommandFailed>, CommandFailed, Scope.Scope> =>
  Effect.gen(function*() {
    const unread = `${file} cannot be read`
    const handle = yield* Effect.acquireRelease(
      onFiles(unread, () => open(file, "r")),
      (opened) => Effect.promise(() => opened.close())
    )
    if ((yield* onFiles(unread, () => handle.stat())).isDirectory()) {
      return yield* failed(`${file} is a directory: give the file that distkv backup has written`)
    }
    let isBegun = false
    return Effect.gen(function*() {
      // A pipe can deliver a file in small parts.
      const least = isBegun ? 1 : beginningBytes
      const piece = yield* onFiles(unread, () => fill(handle, new Uint8Array(pieceBytes), least))
      if (!isBegun && !beginsAsSnapshot(piece)) {
        const guess = beginsAsBolt(piece)
          ? ": it is a bbolt database. For a snapshot of etcd, add --from-etcd"
          : guessFormat(piece.subarray(0, beginningBytes))
        return yield* failed(`${file} is not a backup made by distkv${guess}`)
      }
      isBegun = true
      return piece.length === 0 ? null : piece
    })
  })
