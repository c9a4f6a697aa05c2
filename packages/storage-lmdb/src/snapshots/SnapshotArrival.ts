/**
 * A snapshot that is being received. Its rows are written to the inactive tables while the rest arrives, so the disk
 * needs room for the new state alone. A bounded buffer lies between both, so that a commit does not hold up the leader.
 */
import { SnapshotUnwritten } from "@distkv/core"
import { freeBuffer } from "../io/freeBuffer.ts"

/** Returns the next bytes of a snapshot, or null at its end. They are valid until the next call. */
export type NextBytes = () => Promise<Uint8Array | null>

/** Number of bytes that are decoded at a time. */
const pieceBytes = 128 * 1024
const bufferBytes = 4 * 1024 * 1024

export class SnapshotArrival<Result> {
  readonly #filled: Promise<Result>
  readonly #pieces: Array<Uint8Array> = []
  #lent: Uint8Array | null = null
  #bytes = 0
  #failure: { readonly cause: unknown } | null = null
  #isComplete = false
  #isCancelled: () => boolean = () => false
  #change = Promise.withResolvers<void>()

  constructor(fill: (next: NextBytes) => Promise<Result>) {
    this.#filled = fill(() => this.#next())
    this.#filled.catch((cause: unknown) => {
      this.#failure = { cause }
      this.#wake()
    })
  }

  /** Rejects if the disk has no room. Other failures of the filling are reported by `complete`. */
  async append(bytes: Uint8Array): Promise<void> {
    while (this.#failure === null && this.#bytes >= bufferBytes) await this.#change.promise
    if (this.#failure?.cause instanceof SnapshotUnwritten) throw this.#failure.cause
    if (this.#failure !== null) return
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      this.#pieces.push(new Uint8Array(bytes.subarray(at, at + pieceBytes)))
    }
    this.#bytes += bytes.length
    this.#wake()
  }

  /** All bytes were appended. */
  complete(isCancelled: () => boolean): Promise<Result> {
    this.#isComplete = true
    this.#isCancelled = isCancelled
    this.#wake()
    return this.#filled
  }

  /** Resolves when the tables are no longer used. */
  async cancel(): Promise<void> {
    await Promise.allSettled([this.complete(() => true)])
  }

  #wake(): void {
    this.#change.resolve()
    this.#change = Promise.withResolvers()
  }

  async #next(): Promise<Uint8Array | null> {
    if (this.#lent !== null) freeBuffer(this.#lent)
    this.#lent = null
    while (!this.#isComplete && this.#pieces.length === 0) await this.#change.promise
    if (this.#isCancelled()) throw new Error("it is no longer needed")
    const piece = this.#lent = this.#pieces.shift() ?? null
    this.#bytes -= piece?.length ?? 0
    this.#wake()
    return piece
  }
}
