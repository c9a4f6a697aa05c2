/**
 * A thread that makes one blocking call of `node:fs` at a time.
 *
 * It sleeps on a word of shared memory. A write, which each commit of a log waits for, is passed in that memory too,
 * and so costs no more than one through libuv's pool. Other calls and all answers are messages.
 */
import type { Worker } from "node:worker_threads"
import { startThread } from "./startThread.ts"

export type Request =
  /** A function of `node:fs`, without its `Sync`. A buffer among the arguments is copied with all its memory. */
  | { readonly name: string; readonly args: ReadonlyArray<unknown> }
  /** A write, at the file's own position if that is null. The answer is the number of bytes that were written. */
  | { readonly descriptor: number; readonly pieces: ReadonlyArray<Uint8Array>; readonly position: number | null }

export type Answer = number | { readonly value: unknown } | { readonly failure: { readonly message: string } }

const [idle, write, call, end] = [0, 1, 2, 3]

/** A longer write is a partial one. Only the pages that have been used take memory. */
const maxWriteBytes = 16 * 1024 * 1024
const maxSetBytes = 2048
/** The pieces of a read that begins at the start of a file. */
const readBytes = 1024 * 1024

const source = `
const fs = require("node:fs")
const { parentPort, receiveMessageOnPort, workerData: { bytes, numbers, order } } = require("node:worker_threads")

const copyNumbers = (stats) => {
  const copy = {}
  for (const name in stats) if (typeof stats[name] === "number") copy[name] = stats[name]
  return copy
}

// A read from a file's start makes Linux read ahead into large pages, which make later small writes costly.
const readBackwards = (descriptor, into) => {
  let end = into.length
  for (let to = end; to > 0; to -= ${readBytes}) {
    const from = Math.max(0, to - ${readBytes})
    const reached = from + fs.readSync(descriptor, into, from, to - from, from)
    if (reached < to) end = reached
  }
  return end
}

const answerCall = ({ args, name }) => {
  if (name === "fill") {
    const [descriptor, length, piece] = args
    const zeros = Buffer.alloc(piece)
    for (let at = 0; at < length;) at += fs.writeSync(descriptor, zeros, 0, Math.min(piece, length - at), at)
    return parentPort.postMessage({ value: undefined })
  }
  if (name === "read") {
    const [descriptor, length, position] = args
    const into = Buffer.allocUnsafeSlow(length)
    const end = position === 0 ? readBackwards(descriptor, into) : fs.readSync(descriptor, into, 0, length, position)
    const value = into.subarray(0, end)
    return parentPort.postMessage({ value }, [into.buffer])
  }
  if (name === "listFolder") {
    const entries = fs.readdirSync(args[0], { withFileTypes: true })
    return parentPort.postMessage({ value: entries.map((entry) => entry.name + (entry.isDirectory() ? "/" : "")) })
  }
  const value = name === "realpath" ? fs.realpathSync.native(...args) : fs[name + "Sync"](...args)
  parentPort.postMessage({ value: name.includes("stat") ? copyNumbers(value) : value })
}

parentPort.postMessage("ready")
while (true) {
  Atomics.wait(order, 0, ${idle})
  const kind = Atomics.exchange(order, 0, ${idle})
  if (kind === ${end}) break
  try {
    if (kind === ${call}) answerCall(receiveMessageOnPort(parentPort).message)
    if (kind === ${write}) {
      parentPort.postMessage(fs.writeSync(numbers[0], bytes, 0, numbers[1], numbers[2] < 0 ? null : numbers[2]))
    }
  } catch ({ code, errno, message, path, syscall }) {
    parentPort.postMessage({ failure: { code, errno, message, path, syscall } })
  }
}
`

interface SharedMemory {
  /** What the thread is to do next. */
  readonly order: Int32Array
  /** The descriptor, length and position of a write. */
  readonly numbers: Float64Array
  readonly bytes: Buffer
}

/** Copies as much as fits, and returns its length. */
const gather = (pieces: ReadonlyArray<Uint8Array>, into: Buffer): number => {
  let at = 0
  for (let i = 0; i < pieces.length; i++) {
    const piece = pieces[i]!
    const to = Math.min(at + piece.length, into.length)
    // `set` copies to shared memory by words or even bytes, but `fill` takes longer to begin.
    if (piece.length <= maxSetBytes && to - at === piece.length) into.set(piece, at)
    else if (to > at) into.fill(piece, at, to)
    at = to
  }
  return at
}

export class FileThread {
  readonly #worker: Worker
  readonly #memory: SharedMemory
  #settle: ((answer: Answer) => void) | null = null
  #hasEnded = false

  private constructor(worker: Worker, memory: SharedMemory) {
    this.#worker = worker
    this.#memory = memory
    let message = "the thread for files has ended"
    worker.on("message", (answer: Answer) => this.#answer(answer))
    worker.on("error", (error: Error) => message += `: ${error.message}`)
    worker.on("exit", () => {
      this.#hasEnded = true
      this.#answer({ failure: { message } })
    })
    worker.unref()
  }

  static async start(): Promise<FileThread> {
    const memory: SharedMemory = {
      order: new Int32Array(new SharedArrayBuffer(4)),
      numbers: new Float64Array(new SharedArrayBuffer(24)),
      bytes: Buffer.from(new SharedArrayBuffer(maxWriteBytes))
    }
    return new FileThread(await startThread("distkv files", source, memory), memory)
  }

  get isIdle(): boolean {
    return this.#settle === null
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** The thread must be idle. It keeps the process alive until it has answered. */
  run(request: Request, settle: (answer: Answer) => void): void {
    if ("pieces" in request) {
      const { bytes, numbers } = this.#memory
      numbers[0] = request.descriptor
      numbers[1] = gather(request.pieces, bytes)
      numbers[2] = request.position ?? -1
      this.#order(write)
    } else {
      this.#worker.postMessage(request)
      this.#order(call)
    }
    this.#settle = settle
    this.#worker.ref()
  }

  /** The thread must be idle. */
  end(): void {
    this.#hasEnded = true
    this.#order(end)
  }

  #order(kind: number): void {
    Atomics.store(this.#memory.order, 0, kind)
    Atomics.notify(this.#memory.order, 0)
  }

  #answer(answer: Answer): void {
    const settle = this.#settle
    this.#settle = null
    this.#worker.unref()
    settle?.(answer)
  }
}
