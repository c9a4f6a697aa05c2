/** Reads standard input. Input that cannot be read is an error, never an empty value. */
import { Effect, Result } from "effect"
import { createReadStream, writeSync } from "node:fs"
import { Socket } from "node:net"
import type { Readable } from "node:stream"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import { isNullDevice } from "./SameFile.ts"

/** No value is this long. Longer input is refused before it fills the memory. */
const maxInputBytes = 64 * 1024 * 1024

/** Node replaces a closed descriptor by the null device, opened for writing too. `< /dev/null` opens it read-only. */
const isClosed = (): boolean => isNullDevice(0) && Result.isSuccess(Result.try(() => writeSync(0, "\n")))

const unreadable = (reason: string): CommandFailed => failed(`cannot read standard input: ${reason}`)

/** For a directory or a block device, `process.stdin` is an empty stream. */
export const openStandardInput: Effect.Effect<Readable, CommandFailed> = Effect.suspend(() =>
  isClosed()
    ? Effect.fail(unreadable("it is closed; redirect it from a file or a pipe"))
    : Effect.succeed(
      process.stdin instanceof Socket ? process.stdin : createReadStream("", { fd: 0, autoClose: false })
    )
)

const readAll = (input: Readable): Effect.Effect<Uint8Array, CommandFailed> =>
  Effect.callback((resume) => {
    const chunks: Array<Buffer> = []
    let length = 0
    input.on("data", (chunk: Buffer) => {
      chunks.push(chunk)
      length += chunk.length
      if (length > maxInputBytes) {
        input.pause()
        resume(Effect.fail(misused(`the value on standard input is larger than ${maxInputBytes} bytes`)))
      }
    })
    input.once("end", () => resume(Effect.succeed(Buffer.concat(chunks, length))))
    input.once("error", (error) => resume(Effect.fail(unreadable(error.message))))
  })

/** All of standard input. */
export const readStandardInput: Effect.Effect<Uint8Array, CommandFailed> = Effect.flatMap(openStandardInput, readAll)
