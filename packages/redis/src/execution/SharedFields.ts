/** Writes and reads numbers, buffers and texts in memory that two threads share. Only one may use it at a time. */
import { allocate } from "../protocol/joinBytes.ts"
import { largeBytes } from "../protocol/LargeBuffers.ts"

const mostNumbers = 1024
const mostBytes = 128 * 1024
const absent = -1

export const sharedFieldBytes: number = 8 * mostNumbers + mostBytes

export class SharedFields {
  /** The size of the buffers and texts since the last `rewind`. */
  passedBytes = 0
  readonly #numbers: Float64Array
  readonly #bytes: Buffer
  #index = 0

  constructor(memory: SharedArrayBuffer, offset: number) {
    this.#numbers = new Float64Array(memory, offset, mostNumbers)
    this.#bytes = Buffer.from(memory, offset + 8 * mostNumbers, mostBytes)
  }

  /** False if something was left out since the last `rewind`. */
  get hasAll(): boolean {
    return this.#index <= mostNumbers && this.passedBytes <= mostBytes
  }

  rewind(): void {
    this.#index = this.passedBytes = 0
  }

  /** A typed array ignores what is written beyond its end. */
  put(number: number): void {
    this.#numbers[this.#index++] = number
  }

  take(): number {
    return this.#numbers[this.#index++]!
  }

  /** Sizes and numbers of channels stay small integers, for which V8 needs no objects. */
  takeInteger(): number {
    return this.#numbers[this.#index++]! | 0
  }

  /** A large buffer is left out, since it is cheaper to move than to copy. */
  putBuffer(bytes: Uint8Array | null | undefined): void {
    this.put(bytes?.length ?? absent)
    if (bytes == null) return
    const start = this.#skip(bytes.length < largeBytes ? bytes.length : mostBytes + 1)
    if (this.hasAll) this.#bytes.set(bytes, start)
  }

  /** The result is valid until the next `put`. */
  takeView(): Buffer | null {
    const length = this.takeInteger()
    if (length === absent) return null
    const start = this.#skip(length)
    return this.#bytes.subarray(start, start + length)
  }

  takeCopy(): Buffer | null {
    const view = this.takeView()
    if (view === null) return null
    const copy = allocate(view.length)
    copy.set(view)
    return copy
  }

  putTexts(texts: ReadonlyArray<string>): void {
    this.put(texts.length)
    for (const text of texts) this.putBuffer(Buffer.from(text, "utf16le"))
  }

  takeTexts(): Array<string> {
    const texts: Array<string> = []
    for (let left = this.takeInteger(); left > 0; left--) texts.push(this.takeView()!.toString("utf16le"))
    return texts
  }

  /** V8 copies shared memory by words only if it is aligned. */
  #skip(bytes: number): number {
    const start = this.passedBytes
    this.passedBytes += bytes + 7 & ~7
    return start
  }
}
