/** Writes a snapshot from a node to a file. After a failure, the file is unchanged. */
import { askForCopy, endpointsOf, reasonOf } from "@distkv/client/internal"
import { MalformedSnapshot, SnapshotReader } from "@distkv/core"
import { openPending, type PendingFile } from "@distkv/files"
import { Duration, Effect } from "effect"
import { clientOptions } from "../Connection.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import type { EndpointFlags } from "../Flags.ts"
import { noteLine, outliveReaders, printLine } from "../Output.ts"
import { openStandardOutput } from "./StandardOutput.ts"

interface Flags {
  readonly endpoints: EndpointFlags
  readonly timeout: Duration.Duration | undefined
  readonly file: string
  readonly json: boolean
}

const defaultTimeout = Duration.seconds(5)

/** A node that answers no health check for this long has failed. */
const silence = Duration.seconds(60)

const ownerOnly = 0o600

/** Copies the body to the file and checks it. Rejects if the body is incomplete or altered. */
const copy = async (
  body: AsyncIterable<Uint8Array>,
  file: PendingFile,
  signal: AbortSignal
): Promise<{ readonly bytes: number; readonly revision: number; readonly keys: number }> => {
  const reader = new SnapshotReader({ header: () => {}, row: () => {} })
  let bytes = 0
  for await (const piece of body) {
    signal.throwIfAborted()
    reader.push(piece)
    await file.write(piece)
    bytes += piece.length
  }
  const { header } = reader.end()
  await file.commit()
  return { bytes, revision: header.revision, keys: header.keys }
}

const wordsFor = (cause: unknown): string => {
  if (cause instanceof MalformedSnapshot) return `the node's response is damaged: ${cause.message}`
  const code = cause instanceof Error && "code" in cause ? cause.code : undefined
  if (code === "EPIPE") return "the program that reads it exited too early"
  return code === "ECONNRESET" ? "the node closed the connection" : reasonOf(cause)
}

export const backup = (flags: Flags) =>
  Effect.scoped(Effect.gen(function*() {
    const { json, timeout } = flags
    const endpoints = yield* Effect.fromResult(endpointsOf(yield* clientOptions(flags.endpoints)))
    const isOutput = flags.file === "-"
    if (isOutput && process.stdout.isTTY) {
      return yield* misused(
        "a backup is binary data, which a terminal cannot show: redirect standard output to a file or a program"
      )
    }
    // If its reader stops early, the backup has failed.
    if (isOutput) yield* outliveReaders
    const name = isOutput ? "on standard output" : flags.file
    const refused = (cause: unknown): CommandFailed => failed(`the backup ${name} failed: ${wordsFor(cause)}`)
    const file = yield* Effect.acquireRelease(
      Effect.tryPromise({
        try: (signal) => isOutput ? openStandardOutput() : openPending(flags.file, { mode: ownerOnly, signal }),
        catch: refused
      }),
      (pending) => Effect.ignore(Effect.tryPromise(() => pending.discard())),
      { interruptible: true }
    )
    const probing = { every: timeout ?? defaultTimeout, patience: timeout ?? defaultTimeout, silence }
    const { body, endpoint, untilDead } = yield* askForCopy(endpoints, timeout, probing)
    const { bytes, keys, revision } = yield* Effect.raceFirst(
      Effect.tryPromise({ try: (signal) => copy(body, file, signal), catch: refused }),
      Effect.mapError(untilDead, refused)
    )
    const say = isOutput ? noteLine : printLine
    if (json) {
      return yield* say(JSON.stringify({ file: flags.file, bytes, keys, revision: String(revision), endpoint }))
    }
    yield* say(`${name}: ${keys} ${keys === 1 ? "key" : "keys"} as of revision ${revision}, ${bytes} bytes`)
    yield* noteLine(`restore it with: distkv restore ${isOutput ? "FILE" : flags.file} --data-dir DIR`)
  }))
