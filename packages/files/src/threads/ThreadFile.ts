/** An open file, like Node's `FileHandle`, whose calls do not wait in libuv's pool. It must be closed. */
import { callOnThread, type FileStats, readOnThread, statOnThread, submitJob, writeOnThread } from "./Calls.ts"

/**
 * A file is filled in writes of this size. Linux caches a larger write in larger pages, up to 2 MiB, and later walks
 * and books such a page in full for every small write to it.
 */
const fillBytes = 8 * 1024

const makeClosedError = (): Error => Object.assign(new Error("file closed"), { code: "EBADF" })

/** What is left of the pieces without their first bytes. */
const dropBytes = (pieces: ReadonlyArray<Uint8Array>, bytes: number): ReadonlyArray<Uint8Array> => {
  for (let i = 0; i < pieces.length; bytes -= pieces[i++]!.length) {
    if (bytes < pieces[i]!.length) return [pieces[i]!.subarray(bytes), ...pieces.slice(i + 1)]
  }
  return []
}

export class ThreadFile {
  readonly #descriptor: number
  #calls = 0
  #closed: Promise<void> | null = null
  #onIdle: (() => void) | null = null

  constructor(descriptor: number) {
    this.#descriptor = descriptor
  }

  /** May write only a part. The bytes must not change until this settles. */
  write(bytes: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesWritten: number }> {
    return this.writev([length === bytes.length ? bytes : bytes.subarray(offset, offset + length)], position)
  }

  /** The same for several pieces. */
  async writev(pieces: ReadonlyArray<Uint8Array>, position: number): Promise<{ bytesWritten: number }> {
    return { bytesWritten: await this.#use((descriptor) => writeOnThread(descriptor, pieces, position)) }
  }

  /**
   * Writes all the pieces, which must not change until `done` is called. It makes no promise, because each commit of a
   * log waits for it.
   */
  writeAll(pieces: ReadonlyArray<Uint8Array>, position: number, done: (failure: Error | null) => void): void {
    if (this.#closed !== null) return done(makeClosedError())
    this.#calls++
    const end = (failure: Error | null): void => {
      this.#endCall()
      done(failure)
    }
    const resolve = (answer: unknown): void => {
      const written = answer as number
      const rest = dropBytes(pieces, written)
      if (rest.length === 0) end(null)
      else this.writeAll(rest, position + written, end)
    }
    submitJob({ request: { descriptor: this.#descriptor, pieces, position }, resolve, reject: end })
  }

  /** Writes this many zeros at the start of the file. */
  fill(bytes: number): Promise<void> {
    return this.#call("fill", bytes, fillBytes)
  }

  /** Up to `length` bytes, in a new buffer. Reads at the file's own position if `position` is null. */
  readAt(position: number | null, length: number): Promise<Buffer> {
    return this.#use((descriptor) => readOnThread("read", descriptor, length, position))
  }

  /** Takes one copy more than `readAt`. */
  async read(into: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }> {
    return { bytesRead: (await this.readAt(position, length)).copy(into, offset) }
  }

  stat(): Promise<FileStats> {
    return this.#use((descriptor) => statOnThread("fstat", descriptor))
  }

  truncate(bytes: number): Promise<void> {
    return this.#call("ftruncate", bytes)
  }

  datasync(): Promise<void> {
    return this.#call("fdatasync")
  }

  sync(): Promise<void> {
    return this.#call("fsync")
  }

  /** Waits for calls in progress and refuses later ones, because the system gives the descriptor to another file. */
  close(): Promise<void> {
    return this.#closed ??= new Promise<void>((resolve) => {
      if (this.#calls === 0) resolve()
      else this.#onIdle = resolve
    }).then(() => callOnThread("close", this.#descriptor))
  }

  #call<A = void>(name: string, ...args: ReadonlyArray<unknown>): Promise<A> {
    return this.#use((descriptor) => callOnThread<A>(name, descriptor, ...args))
  }

  async #use<A>(call: (descriptor: number) => Promise<A>): Promise<A> {
    if (this.#closed !== null) throw makeClosedError()
    this.#calls++
    try {
      return await call(this.#descriptor)
    } finally {
      this.#endCall()
    }
  }

  #endCall(): void {
    if (--this.#calls === 0) this.#onIdle?.()
  }
}
