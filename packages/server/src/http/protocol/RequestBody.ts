/** Reads request bodies, and enforces their limits before buffering. */
import { InvalidRequest, Overloaded } from "@distkv/core"
import type { IncomingMessage } from "node:http"

/** The bytes of all request bodies that are being received. */
export class BodyBudget {
  readonly limit: number
  #used = 0

  constructor(limit: number) {
    this.limit = limit
  }

  /** Reserves `bytes`. Returns false, and reserves nothing, if they do not fit. */
  take(bytes: number): boolean {
    if (this.#used + bytes > this.limit) return false
    this.#used += bytes
    return true
  }

  give(bytes: number): void {
    this.#used -= bytes
  }

  get used(): number {
    return this.#used
  }
}

/** The declared length, which Node has checked to be a number. Undefined if the body is chunked. */
export const declaredLength = (request: IncomingMessage): number | undefined => {
  const text = request.headers["content-length"]
  return text === undefined ? undefined : Number(text)
}

const overLimit = (limit: number) =>
  new InvalidRequest({ message: `the body is larger than ${limit} bytes`, tooLarge: true })

/** Refuses a body whose declared length is over the limit, before it is read. */
export const refuseDeclared = (request: IncomingMessage, limit: number): InvalidRequest | undefined => {
  const length = declaredLength(request)
  return length !== undefined && length > limit ? overLimit(limit) : undefined
}

/** A refused body is read and discarded up to this size, so that the connection can be reused. */
export const maxDroppedBytes = 8 * 1024 * 1024

/** Discards the rest of a body. If it is too long, the connection is closed. */
export const dropBody = (request: IncomingMessage): void => {
  let dropped = 0
  request.on("data", (chunk: Buffer) => {
    dropped += chunk.length
    if (dropped > maxDroppedBytes) request.destroy()
  })
  request.resume()
}

const noBytes = Buffer.alloc(0)

/**
 * A growing body in a single buffer. Kept as separate objects, chunks of one byte would take hundreds of bytes each. A
 * body that arrives in one piece is not copied.
 */
class Gathered {
  #buffer: Buffer = noBytes
  length = 0

  add(piece: Buffer): void {
    const length = this.length + piece.length
    if (this.length === 0) this.#buffer = piece
    else {
      if (length > this.#buffer.length) {
        const larger = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.#buffer.length))
        this.#buffer.copy(larger, 0, 0, this.length)
        this.#buffer = larger
      }
      piece.copy(this.#buffer, this.length)
    }
    this.length = length
  }

  get bytes(): Buffer {
    return this.length === this.#buffer.length ? this.#buffer : this.#buffer.subarray(0, this.length)
  }

  clear(): void {
    this.#buffer = noBytes
    this.length = 0
  }
}

/**
 * Calls `onBody` once with the whole body, or `onFailure` once if the body exceeds a limit. The returned function
 * discards what was read so far. Call it when the exchange ends, because Node emits no event on a request whose answer
 * was sent before its body was complete.
 */
export const readBody = (
  request: IncomingMessage,
  limit: number,
  budget: BodyBudget,
  onBody: (body: Buffer) => void,
  onFailure: (failure: InvalidRequest | Overloaded) => void
): () => void => {
  const body = new Gathered()
  let open = true
  const release = () => {
    if (!open) return
    open = false
    budget.give(body.length)
    body.clear()
  }
  const refuse = (failure: InvalidRequest | Overloaded) => {
    release()
    dropBody(request)
    onFailure(failure)
  }
  request.on("data", (chunk: Buffer) => {
    if (!open) return
    if (body.length + chunk.length > limit) return refuse(overLimit(limit))
    if (!budget.take(chunk.length)) {
      return refuse(
        new Overloaded({ message: "too many request bodies are being received; try again later", retryAfterMs: 1000 })
      )
    }
    body.add(chunk)
  })
  request.on("end", () => {
    if (!open) return
    const { bytes } = body
    release()
    onBody(bytes)
  })
  return release
}
