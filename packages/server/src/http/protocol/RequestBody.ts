/** Reads request bodies, and enforces their limits before buffering. */
import { InvalidRequest, type Overloaded } from "@distkv/core"
import { Result } from "effect"
import type { IncomingMessage } from "node:http"
import type { Ticket } from "../../access/admission/Ticket.ts"
import type { TimeSlices } from "../../access/admission/TimeSlices.ts"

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

/** The bytes that Node reads from sockets in about a millisecond. */
const bytesPerMs = 512 * 1024

/** Charges the time of reading a chunk. One turn of the event loop would otherwise read 2 MiB from every socket. */
const pace = (request: IncomingMessage, chunk: Buffer, slices: TimeSlices): void => {
  slices.charge(chunk.length / bytesPerMs)
  // A paused request keeps each chunk as an object, and those of a chunked body can be tiny.
  if (!slices.isSpent || request.complete || request.headers["transfer-encoding"] !== undefined) return
  request.pause()
  slices.run(() => void request.resume())
}

/** Discards the rest of a body. If it is too long, the connection is closed. */
export const dropBody = (request: IncomingMessage, slices: TimeSlices): void => {
  let dropped = 0
  request.on("data", (chunk: Buffer) => {
    dropped += chunk.length
    if (dropped > maxDroppedBytes) request.destroy()
    else pace(request, chunk, slices)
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
 * Calls `onBody` once with the whole body, or `onFailure` once if the body exceeds a limit. The bytes stay on the
 * ticket. The returned function discards what was read so far. Call it when the exchange ends, because Node emits no
 * event on a request whose answer was sent before its body was complete.
 */
export const readBody = (
  request: IncomingMessage,
  limit: number,
  ticket: Ticket,
  onBody: (body: Buffer) => void,
  onFailure: (failure: InvalidRequest | Overloaded) => void
): () => void => {
  const body = new Gathered()
  const { slices } = ticket.account
  let open = true
  const release = () => {
    open = false
    body.clear()
  }
  const refuse = (failure: InvalidRequest | Overloaded) => {
    release()
    dropBody(request, slices)
    onFailure(failure)
  }
  request.on("data", (chunk: Buffer) => {
    if (!open) return
    if (body.length + chunk.length > limit) return refuse(overLimit(limit))
    // The body counts as one item, so that it may use the whole limit if it is alone.
    if (body.length > 0) ticket.give("bodyBytes")
    const full = ticket.take("bodyBytes", body.length + chunk.length)
    if (full !== null) return refuse(full)
    body.add(chunk)
    pace(request, chunk, slices)
  })
  request.on("end", () => {
    if (!open) return
    const { bytes } = body
    release()
    onBody(bytes)
  })
  return release
}

const strict = new TextDecoder("utf-8", { fatal: true })

/** The text of a JSON body, without a byte order mark. */
export const decodeText = (body: Uint8Array): Result.Result<string, InvalidRequest> =>
  Result.try({
    try: () => strict.decode(body),
    catch: () => new InvalidRequest({ message: "the body must be JSON in UTF-8" })
  })
