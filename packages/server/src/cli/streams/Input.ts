/** Reads a file or standard input in pieces, so that its size does not matter. */
import { Effect, type Scope } from "effect"
import { once } from "node:events"
import { createReadStream } from "node:fs"
import type { Readable } from "node:stream"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { statFile } from "./SameFile.ts"
import { openStandardInput } from "./StandardInput.ts"

/** Returns the next piece, or null at the end. */
export type Pieces = Effect.Effect<Uint8Array | null, CommandFailed>

const pieceBytes = 256 * 1024

/** The name of a command's argument in messages. */
export const nameInput = (file: string): string => file === "-" ? "standard input" : file

/** False for standard input, and for pipes such as `<(…)`. */
export const canReadTwice = (file: string): boolean => file !== "-" && statFile(file)?.isFile() === true

const unreadable = (file: string) => (cause: unknown): CommandFailed =>
  failed(`${nameInput(file)} cannot be read: ${(cause as Error).message}`)

const openFile = (file: string): Effect.Effect<Readable, CommandFailed> =>
  Effect.tryPromise({
    try: async () => {
      // Without `start`, a second opening of `/dev/stdin` would continue at the end on macOS.
      const stream = createReadStream(file, { highWaterMark: pieceBytes, ...(canReadTwice(file) && { start: 0 }) })
      await once(stream, "ready")
      return stream
    },
    catch: unreadable(file)
  })

export interface Input {
  /** The first piece, which `next` returns too. */
  readonly beginning: Effect.Effect<Uint8Array, CommandFailed>
  readonly next: Pieces
}

/** `-` is standard input. The first piece has at least `leastBytes`, unless the input is shorter. */
export const openInput = Effect.fnUntraced(function*(
  file: string,
  leastBytes: number
): Effect.fn.Return<Input, CommandFailed, Scope.Scope> {
  const stream = yield* Effect.acquireRelease(
    file === "-" ? openStandardInput : openFile(file),
    (opened) => Effect.sync(() => opened.destroy())
  )
  const chunks: AsyncIterator<Buffer> = stream[Symbol.asyncIterator]()
  const read: Pieces = Effect.map(
    Effect.tryPromise({ try: () => chunks.next(), catch: unreadable(file) }),
    (chunk) => chunk.done === true ? null : chunk.value
  )
  // A pipe can deliver a file in small parts.
  const readOn = (bytes: Uint8Array): Input["beginning"] =>
    bytes.length >= leastBytes ? Effect.succeed(bytes) : Effect.flatMap(
      read,
      (piece) => piece === null ? Effect.succeed(bytes) : readOn(Buffer.concat([bytes, piece]))
    )
  const beginning = yield* Effect.cached(readOn(new Uint8Array(0)))
  let isBegun = false
  const next = Effect.suspend(() => {
    if (isBegun) return read
    isBegun = true
    return beginning
  })
  return { beginning, next }
})
