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

/** For a directory or a block device, `process.stdin` is an empty stream. */
const openInput = (): Readable =>
  process.stdin instanceof Socket ? process.stdin : createReadStream("", { fd: 0, autoClose: false })

/** All of standard input. */
export const readStandardInput: Effect.Effect<Uint8Array, CommandFailed> = Effect.callback((resume) => {
  const fail = (reason: string) => resume(Effect.fail(failed(`cannot read standard input: ${reason}`)))
  if (isClosed()) return fail("it is closed; redirect it from a file or a pipe")
  const chunks: Array<Buffer> = []
  let length = 0
  const input = openInput()
  input.on("data", (chunk: Buffer) => {
    chunks.push(chunk)
    length += chunk.length
    if (length > maxInputBytes) {
      input.pause()
      resume(Effect.fail(misused(`the value on standard input is larger than ${maxInputBytes} bytes`)))
    }
  })
  input.once("end", () => resume(Effect.succeed(Buffer.concat(chunks, length))))
  input.once("error", (error) => fail(error.message))
})
