/** Cuts the bytes of a request into JSON objects. It bounds the work of parsing one before that begins. */
import { beyondLimit, Status } from "../calls/Status.ts"

/** A txn may nest 128 times, and each level is two objects and an array. */
const maxDepth = 400
/** Several times those of the largest txn. */
const maxValues = 16_384

export const invalidJson = (message: string): Status => new Status("InvalidArgument", `invalid JSON: ${message}`)

const notAnObject = invalidJson("a request must be an object")
const tooDeep = beyondLimit(`the JSON is nested deeper than ${maxDepth} levels`)
const tooMany = beyondLimit(`the JSON has more than ${maxValues} values`)
export const cutShort: Status = invalidJson("the request ends within an object")

const [quote, backslash, comma, openObject, closeObject, openArray, closeArray] = Buffer.from('"\\,{}[]')

const noBytes = Buffer.alloc(0)

export class JsonObjects {
  /** One buffer, because chunks of one byte would take hundreds of bytes each. */
  #buffer: Buffer = noBytes
  #start = 0
  #end = 0
  /** The state of the scan of the object at `#start`. */
  #at = 0
  #depth = 0
  #values = 0
  #isInString = false

  /** The bytes that were added and not taken. */
  get size(): number {
    return this.#end - this.#start
  }

  /** The memory that it holds, in bytes. */
  get held(): number {
    return this.#buffer.length
  }

  add(chunk: Buffer): void {
    const { size } = this
    if (size > 0 && this.#end + chunk.length <= this.#buffer.length) {
      this.#end += chunk.copy(this.#buffer, this.#end)
      return
    }
    const next = size === 0 ? chunk : Buffer.allocUnsafeSlow(size + Math.max(size, chunk.length))
    if (size > 0) chunk.copy(next, this.#buffer.copy(next, 0, this.#start, this.#end))
    this.#buffer = next
    this.#at -= this.#start
    this.#start = 0
    this.#end = size + chunk.length
  }

  /** The text of the next object, or null if it is not complete. Only its brackets are checked. */
  take(): string | Status | null {
    const found = this.#scan()
    if (this.size === 0) this.clear()
    return found
  }

  clear(): void {
    this.#buffer = noBytes
    this.#start = this.#end = this.#at = 0
  }

  #scan(): string | Status | null {
    const bytes = this.#buffer
    while (this.#at < this.#end) {
      const byte = bytes[this.#at++]!
      if (this.#isInString) {
        if (byte === backslash) this.#at++
        else if (byte === quote) this.#isInString = false
      } else if (this.#depth === 0 && byte !== openObject) {
        if (byte > 32) return notAnObject
        this.#start = this.#at
      } else if (byte === quote) this.#isInString = true
      else if (byte === comma || byte === openObject || byte === openArray) {
        if (++this.#values > maxValues) return tooMany
        if (byte !== comma && ++this.#depth > maxDepth) return tooDeep
      } else if ((byte === closeObject || byte === closeArray) && --this.#depth === 0) {
        this.#values = 0
        return bytes.toString("utf8", this.#start, this.#start = this.#at)
      }
    }
    return null
  }
}
