/** Reads a backup file in pieces. The error for any other file names its apparent format. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { type FileHandle, open } from "node:fs/promises"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { onFiles } from "./directories.ts"

const pieceBytes = 256 * 1024
/** The least size of the first piece, since a pipe can deliver a file in small parts. */
const beginningBytes = 512

/** The first bytes of common compressed formats, and the commands that unpack them. */
const packed: ReadonlyArray<readonly [beginning: string, name: string, unpack: string]> = [
  ["\x1f\x8b", "gzip", "gunzip"],
  ["\x28\xb5\x2f\xfd", "zstd", "unzstd"],
  ["\xfd7zXZ", "xz", "unxz"],
  ["BZh", "bzip2", "bunzip2"],
  ["PK\x03\x04", "zip", "unzip"]
]

/** True if the bytes have no control characters except white space. */
const isText = (bytes: Uint8Array): boolean => bytes.every((byte) => byte >= 32 || (byte >= 9 && byte <= 13))

/** The apparent kind of a file that is not a backup, with the remedy; empty if unknown. */
const guessFormat = (beginning: Uint8Array): string => {
  if (beginning.length === 0) return ": it is empty"
  const text = Buffer.from(beginning).toString("latin1")
  const found = packed.find(([start]) => text.startsWith(start))
  if (found !== undefined) return `: it is compressed with ${found[1]}. Decompress it first, with ${found[2]}`
  if (text.slice(257, 262) === "ustar") return ": it is a tar archive. Extract the backup first, with tar -x"
  return isText(beginning) || /^(\xff\xfe|\xfe\xff)/u.test(text) ? ": it is a text file" : ""
}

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
      const least = isBegun ? 1 : beginningBytes
      const piece = yield* onFiles(unread, () => fill(handle, new Uint8Array(pieceBytes), least))
      if (!isBegun && !beginsAsSnapshot(piece)) {
        return yield* failed(`${file} is not a backup made by distkv${guessFormat(piece.subarray(0, beginningBytes))}`)
      }
      isBegun = true
      return piece.length === 0 ? null : piece
    })
  })
