/**
 * A snapshot that is being received. Its rows are written to the inactive tables while the rest arrives. The file is
 * the buffer between both, so that a slow commit does not hold up the leader.
 */
import type { SnapshotFile } from "./SnapshotFile.ts"

/** Returns the next bytes of a snapshot, or null at its end. */
export type NextBytes = () => Promise<Uint8Array | null>

/** Number of bytes read from the file at a time. */
const pieceBytes = 128 * 1024

export class SnapshotArrival<Result> {
  readonly #file: SnapshotFile
  readonly #fill: (next: NextBytes) => Promise<Result>
  #filled: Promise<Result> | null = null
  #read = 0
  #isComplete = false
  #isCancelled: () => boolean = () => false
  #wake: (() => void) | null = null

  constructor(file: SnapshotFile, fill: (next: NextBytes) => Promise<Result>) {
    this.#file = file
    this.#fill = fill
  }

  async append(bytes: Uint8Array): Promise<void> {
    await this.#file.append(bytes)
    this.#goOn()
  }

  /** All bytes were appended. Only now is a failure of the filling reported. */
  complete(isCancelled: () => boolean): Promise<Result> {
    this.#isComplete = true
    this.#isCancelled = isCancelled
    this.#goOn()
    return this.#filled!
  }

  /** Resolves when the file and the tables are no longer used. */
  async cancel(): Promise<void> {
    this.#isCancelled = () => true
    this.#isComplete = true
    this.#wake?.()
    await Promise.allSettled([this.#filled])
  }

  #goOn(): void {
    this.#wake?.()
    if (this.#filled !== null) return
    this.#filled = this.#fill(this.#next)
    void Promise.allSettled([this.#filled])
  }

  readonly #next: NextBytes = async () => {
    while (!this.#isComplete && this.#file.bytes - this.#read < pieceBytes) {
      await new Promise<void>((resolve) => this.#wake = resolve)
    }
    if (this.#isCancelled()) throw new Error("it is no longer needed")
    const piece = await this.#file.read(this.#read, pieceBytes)
    this.#read += piece.length
    return piece.length === 0 ? null : piece
  }
}
