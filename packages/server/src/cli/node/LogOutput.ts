/**
 * Writes the log to standard error without ever waiting for its reader, which would stop the node's thread.
 *
 * Whether a write blocks is a flag that all processes on the stream share, so it cannot be changed for the log alone. A
 * thread is no way out either: a process cannot exit while one of Node's threads is blocked.
 */
import { loadInstalled } from "@distkv/files/internal"
import { Result } from "effect"
import type Koffi from "koffi"
import { constants, fstatSync, openSync, writeSync } from "node:fs"
import { isatty } from "node:tty"

/** Returns how many bytes the stream has taken. It may throw, as `writeSync` does. */
type Write = (bytes: Buffer) => number

const maxQueuedBytes = 1024 * 1024
const retryMs = 50
/** The time that a slow reader gets for the last lines. */
const lastMs = 1000
/** `POLLOUT`, and the room that a pipe then has at least. */
const writable = 4
const roomBytes = process.platform === "linux" ? 4096 : 512

/** Linux can open a pipe or terminal again, with flags of its own. It refuses a socket, and another user's pipe. */
const reopen = (): Write => {
  const descriptor = openSync("/proc/self/fd/2", constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
  return (bytes) => writeSync(descriptor, bytes)
}

/** Asks for room before each write. It needs the optional package `koffi`. */
const pollFirst = (): Write => {
  const poll = (loadInstalled("koffi") as typeof Koffi).load(null).func("int poll(void *, unsigned long, int)")
  return (bytes) => poll(Int32Array.of(2, writable), 1, 0) > 0 ? writeSync(2, bytes.subarray(0, roomBytes)) : 0
}

/** Keeps lines until the stream takes them, and drops those beyond a limit. */
export class LogOutput {
  readonly #write: Write
  readonly #queue: Array<Buffer> = []
  #queuedBytes = 0
  #loss: { lines: number; readonly describe: (lines: number) => string } | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(write: Write) {
    this.#write = write
  }

  /** `describeLoss` makes the line that stands for dropped ones. */
  print(line: string, describeLoss: (lines: number) => string): void {
    if (this.#queuedBytes >= maxQueuedBytes) this.#loss ??= { lines: 0, describe: describeLoss }
    if (this.#loss === undefined) this.#add(line)
    else this.#loss.lines++
    this.#flush()
  }

  /** Blocks for a moment if lines are left. False if the reader has not taken them all. */
  finish(): boolean {
    for (let waitedMs = 0; !this.#flush(); waitedMs += retryMs) {
      if (waitedMs >= lastMs) return false
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs)
    }
    return true
  }

  #add(line: string): void {
    const bytes = Buffer.from(`${line}\n`)
    this.#queue.push(bytes)
    this.#queuedBytes += bytes.length
  }

  /** True if nothing is left. */
  #flush(): boolean {
    clearTimeout(this.#timer)
    while (this.#queue.length > 0) {
      const bytes = this.#queue[0]!
      // After another error, as when the reader has ended, the line is lost, and there is no place to say so.
      const taken = Result.getOrElse(
        Result.try(() => this.#write(bytes)),
        (error) => (error as NodeJS.ErrnoException).code === "EAGAIN" ? 0 : bytes.length
      )
      if (taken === 0) {
        this.#timer = setTimeout(() => this.#flush(), retryMs).unref()
        return false
      }
      this.#queuedBytes -= taken
      if (taken < bytes.length) this.#queue[0] = bytes.subarray(taken)
      else this.#queue.shift()
      if (this.#queue.length === 0 && this.#loss !== undefined) {
        this.#add(this.#loss.describe(this.#loss.lines))
        this.#loss = undefined
      }
    }
    return true
  }
}

/**
 * Undefined for a file, which has no reader, and on Windows. Node makes a pipe or socket non-blocking, but undoes that
 * when it starts a child on it. `hasChild` says whether it will.
 */
export const openLogOutput = (hasChild: boolean): LogOutput | undefined => {
  if (process.platform === "win32" || !(isatty(2) || fstatSync(2).isFIFO() || fstatSync(2).isSocket())) return undefined
  const writePlainly: Write = (bytes) => writeSync(2, bytes)
  const output = new LogOutput(
    Result.try(reopen).pipe(
      Result.orElse(() => Result.try(() => hasChild || isatty(2) ? pollFirst() : writePlainly)),
      Result.getOrElse(() => writePlainly)
    )
  )
  process.once("exit", () => output.finish())
  return output
}
