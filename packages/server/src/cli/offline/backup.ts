/** Writes a snapshot from a node to a file. After a failure, the file is unchanged. */
import { askForCopy, orderEndpoints, reasonOf } from "@distkv/client/internal"
import { MalformedSnapshot, SnapshotReader } from "@distkv/core"
import { openPending, type PendingFile } from "@distkv/files"
import { Duration, Effect } from "effect"
import { fsync } from "node:fs"
import { promisify } from "node:util"
import { clientOptions } from "../Connection.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import type { EndpointFlags } from "../Flags.ts"
import { noteLine, printLine, shellWord } from "../Output.ts"
import { type OutputStream, StandardStreams } from "../streams/OutputStream.ts"
import { leadsTo, statFile } from "../streams/SameFile.ts"
import { removePartialBackups } from "./removePartialBackups.ts"
import { redisOwnerKey } from "./restoredRedis.ts"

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
): Promise<{ readonly bytes: number; readonly revision: number; readonly keys: number; hasRedis: boolean }> => {
  let hasRedis = false
  const reader = new SnapshotReader({
    header: () => {},
    row: (row) => void (hasRedis ||= row._tag === "Entry" && row.entry.key === redisOwnerKey)
  })
  let bytes = 0
  for await (const piece of body) {
    signal.throwIfAborted()
    reader.push(piece)
    await file.write(piece)
    bytes += piece.length
  }
  const { header } = reader.end()
  await file.commit()
  return { bytes, revision: header.revision, keys: header.keys, hasRedis }
}

/** Writes to a standard stream. Its file is not replaced, since the shell may have opened it for appending. */
const openStream = ({ sink: { descriptor, send } }: OutputStream): PendingFile => ({
  write: (bytes) => new Promise((resolve, reject) => send(bytes, (error) => error == null ? resolve() : reject(error))),
  commit: async () => {
    const stats = statFile(descriptor)
    if (stats?.isFile() === true || stats?.isBlockDevice() === true) await promisify(fsync)(descriptor!)
  },
  discard: async () => {}
})

/** The standard stream that receives the backup, if any, and the ways to print that do not write into the backup. */
const chooseStreams = Effect.fnUntraced(function*(file: string) {
  const { stderr, stdout } = yield* StandardStreams
  const stream = file === "-" ? stdout : [stdout, stderr].find((one) => leadsTo(file, one))
  const note = leadsTo(stream?.sink.descriptor, stderr) ? () => Effect.void : noteLine
  const name = stream === undefined ? file : stream === stdout ? "on standard output" : "on standard error"
  return { stream, name, note, report: stream === stdout ? note : printLine }
})

const describeFailure = (cause: unknown): string => {
  if (cause instanceof MalformedSnapshot) return `the node's response is damaged: ${cause.message}`
  const code = cause instanceof Error && "code" in cause ? cause.code : undefined
  if (code === "EPIPE") return "the program that reads it exited too early"
  return code === "ECONNRESET" ? "the node closed the connection" : reasonOf(cause)
}

export const backup = (flags: Flags) =>
  Effect.scoped(Effect.gen(function*() {
    const { json, timeout } = flags
    const options = yield* clientOptions(flags.endpoints)
    const { name, note, report, stream } = yield* chooseStreams(flags.file)
    if (stream?.sink.isTerminal === true) {
      return yield* misused(
        "a backup is binary data, which a terminal cannot show: redirect standard output to a file or a program"
      )
    }
    const refused = (cause: unknown): CommandFailed => failed(`the backup ${name} failed: ${describeFailure(cause)}`)
    const removed = stream === undefined ? yield* Effect.promise(() => removePartialBackups(flags.file)) : []
    if (!json) { for (const path of removed) yield* note(`removed ${path}, which an interrupted backup had left`) }
    const file = yield* Effect.acquireRelease(
      Effect.tryPromise({
        try: async (signal) =>
          stream === undefined ? await openPending(flags.file, { mode: ownerOnly, signal }) : openStream(stream),
        catch: refused
      }),
      (pending) => Effect.ignore(Effect.tryPromise(() => pending.discard())),
      { interruptible: true }
    )
    const probing = { every: timeout ?? defaultTimeout, patience: timeout ?? defaultTimeout, silence }
    const endpoints = yield* orderEndpoints(options, Duration.toMillis(timeout ?? defaultTimeout))
    const { body, endpoint, untilDead } = yield* askForCopy(endpoints, timeout, probing)
    const { bytes, hasRedis, keys, revision } = yield* Effect.raceFirst(
      Effect.tryPromise({ try: (signal) => copy(body, file, signal), catch: refused }),
      Effect.mapError(untilDead, refused)
    )
    if (json) {
      return yield* report(JSON.stringify({ file: flags.file, bytes, keys, revision: String(revision), endpoint }))
    }
    yield* report(`${name}: ${keys} ${keys === 1 ? "key" : "keys"} as of revision ${revision}, ${bytes} bytes`)
    if (hasRedis) yield* note("All Redis keys are packed into those keys. A restore counts them.")
    yield* note(
      `restore it with: distkv restore ${stream === undefined ? shellWord(flags.file) : "FILE"} --data-dir DIR`
    )
  }))
