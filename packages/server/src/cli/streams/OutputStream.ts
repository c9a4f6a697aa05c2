/** Standard output and standard error, with every write checked. */
import { Context, Deferred, Effect } from "effect"
import { writeSync } from "node:fs"
import { Socket } from "node:net"

/** The destination of an output stream. */
export interface Sink {
  /** The file descriptor; undefined if the bytes stay in this process. */
  readonly descriptor: number | undefined
  readonly isTerminal: boolean
  /** Writes the whole chunk, or reports the error. */
  readonly send: (chunk: string | Uint8Array, done: (error?: Error | null) => void) => void
}

/** Remembers the first failed write, and drops later ones. The program reports the failure when the command ends. */
export class OutputStream {
  readonly sink: Sink
  /** Completes when a write fails, or when the reader has exited. */
  readonly closed: Deferred.Deferred<void> = Deferred.makeUnsafe()
  /** The first error. A reader that exits early, as `head` does, is not an error. */
  failure: Error | undefined

  constructor(sink: Sink) {
    this.sink = sink
  }

  write(chunk: string | Uint8Array): Effect.Effect<void> {
    return Effect.callback((resume) => {
      if (Deferred.isDoneUnsafe(this.closed)) return resume(Effect.void)
      this.sink.send(chunk, (error) => {
        if (error != null) this.#close(error)
        resume(Effect.void)
      })
    })
  }

  #close(error: NodeJS.ErrnoException): void {
    if (error.code !== "EPIPE") this.failure ??= error
    Deferred.doneUnsafe(this.closed, Effect.void)
  }
}

/** On a nearly full disk, the system writes a part. The next call then reports the cause. */
const sendToFile = (descriptor: number): Sink["send"] => (chunk, done) => {
  const bytes = typeof chunk === "string" ? Buffer.from(chunk) : chunk
  try {
    for (let at = 0; at < bytes.length;) {
      const written = writeSync(descriptor, bytes, at)
      if (written === 0) throw new Error(`only ${at} of ${bytes.length} bytes could be written`)
      at += written
    }
  } catch (error) {
    return done(error as Error)
  }
  done()
}

/**
 * Node's streams are reliable for terminals, pipes and sockets only. They ignore a short write to a file, and discard
 * everything that goes to a block device.
 */
const openStream = (stream: NodeJS.WriteStream, descriptor: number): OutputStream => {
  // Each write reports its own error.
  stream.on("error", () => undefined)
  const send: Sink["send"] = stream instanceof Socket
    ? (chunk, done) => void stream.write(chunk, done)
    : sendToFile(descriptor)
  return new OutputStream({ descriptor, isTerminal: stream.isTTY === true, send })
}

export interface StandardStreams {
  readonly stdout: OutputStream
  readonly stderr: OutputStream
}

/** The streams of this process, unless a test provides others. */
export const StandardStreams: Context.Reference<StandardStreams> = Context.Reference<StandardStreams>(
  "@distkv/server/StandardStreams",
  { defaultValue: () => ({ stdout: openStream(process.stdout, 1), stderr: openStream(process.stderr, 2) }) }
)
