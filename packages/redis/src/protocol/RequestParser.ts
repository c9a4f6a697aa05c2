import { type Bytes, readBytes } from "./Bytes.ts"
import { splitInline } from "./Inline.ts"
import { joinBytes } from "./joinBytes.ts"
import { largeBytes, release } from "./LargeBuffers.ts"
import { formatSize, maxLineBytes, type RequestLimits, requestLimits } from "./Limits.ts"
import type { RawRequest } from "./RawRequest.ts"

/** The input is not Redis' protocol. Send `reply`, which may be empty, after all earlier replies, and close. */
export class ProtocolError {
  readonly reply: Bytes
  /** Describes the limit, if the request is only too large. */
  readonly excess: string | undefined

  constructor(problem?: string, excess?: string) {
    this.excess = excess
    this.reply = problem === undefined ? "" : `-ERR Protocol error: ${problem.replace(/[\r\n]/g, " ")}\r\n`
  }
}

const [asterisk, dollar, minus, zero, carriageReturn, lineFeed] = [42, 36, 45, 48, 13, 10]
/** What a chunk and an argument take in memory beside their bytes. */
const [chunkOverheadBytes, argumentOverheadBytes] = [256, 24]
const noBytes: Buffer = Buffer.alloc(0)

/** A web page can make a browser send a request to a local port, with commands in its body. */
const httpLine = /^(post\s|host:|[a-z]+ \S+ HTTP\/\d\.\d\r?$)/i

/** Splits the input of one connection into requests. `push` each chunk, and call `next` until it has nothing more. */
export class RequestParser {
  /** May be changed between two requests. */
  limits: RequestLimits
  private buffer: Buffer = noBytes
  private offset = 0
  /** Chunks are joined only when `neededBytes` are there, so that a large value is copied once. */
  private chunks: Array<Buffer> = []
  private chunkBytes = 0
  private neededBytes = 1
  private request: Array<Bytes | Buffer> = []
  private requestBytes = 0
  private missingArguments = 0
  private failure: ProtocolError | undefined

  constructor(limits: RequestLimits = requestLimits) {
    this.limits = limits
  }

  /** The memory of the input that has not been returned yet. */
  get bytes(): number {
    const overhead = this.chunks.length * chunkOverheadBytes + this.request.length * argumentOverheadBytes
    return this.buffer.length - this.offset + this.chunkBytes + this.requestBytes + overhead
  }

  /** The parser keeps the chunk, which must not change afterwards, and frees a large one when it has read it. */
  push(chunk: Buffer): void {
    if (this.buffer === noBytes && this.chunks.length === 0) this.buffer = chunk
    else {
      this.chunks.push(chunk)
      this.chunkBytes += chunk.length
    }
  }

  /** The next request, or undefined if it is not complete. After an error, it returns that error for good. */
  next(): RawRequest | ProtocolError | undefined {
    while (this.failure === undefined && this.fill()) {
      this.neededBytes = 1
      if (this.missingArguments > 0) this.readArgument()
      else if (this.buffer[this.offset] === asterisk) this.readCount()
      else this.readInline()
      if (this.missingArguments === 0 && this.request.length > 0) {
        const { request } = this
        this.request = []
        this.requestBytes = 0
        return request
      }
    }
    return this.failure
  }

  /** Forgets the input. */
  clear(): void {
    this.buffer = noBytes
    this.chunks = []
    this.request = []
    this.offset =
      this.chunkBytes =
      this.requestBytes =
      this.missingArguments =
        0
  }

  /** Returns whether the buffer now has the needed bytes. */
  private fill(): boolean {
    const unread = this.buffer.length - this.offset
    if (unread >= this.neededBytes) return true
    if (unread === 0) this.replaceBuffer(noBytes)
    if (unread + this.chunkBytes < this.neededBytes) return false
    const parts = this.takeChunks(Math.max(this.neededBytes - unread, largeBytes))
    if (unread === 0 && parts.length === 1) this.replaceBuffer(parts[0]!)
    else {
      this.replaceBuffer(Buffer.concat([this.buffer.subarray(this.offset), ...parts]))
      for (const part of parts) release(part)
    }
    return true
  }

  /** Takes chunks until they have these bytes. Joining a long pipeline at once would double its memory. */
  private takeChunks(bytes: number): Array<Buffer> {
    let [count, taken] = [0, 0]
    while (count < this.chunks.length && taken < bytes) taken += this.chunks[count++]!.length
    this.chunkBytes -= taken
    return this.chunks.splice(0, count)
  }

  private replaceBuffer(next: Buffer): void {
    release(this.buffer)
    this.buffer = next
    this.offset = 0
  }

  private readCount(): void {
    const end = this.findLineEnd("too big mbulk count string")
    if (end === undefined) return
    const count = this.parseLength(end)
    if (Number.isNaN(count)) return this.fail("invalid multibulk length")
    if (count > this.limits.arguments) return this.refuse("invalid multibulk length", "arguments")
    this.missingArguments = Math.max(count, 0)
    this.offset = end
  }

  private readArgument(): void {
    const first = this.buffer[this.offset]!
    if (first !== dollar) return this.fail(`expected '$', got '${String.fromCharCode(first)}'`)
    const start = this.findLineEnd("too big bulk count string")
    if (start === undefined) return
    const length = this.parseLength(start)
    if (!(length >= 0)) return this.fail("invalid bulk length")
    if (length > this.limits.argumentBytes) return this.refuse("invalid bulk length", "argumentBytes")
    if (this.requestBytes + length > this.limits.bytes) return this.refuse("too big request", "bytes")
    const end = start + length + 2
    if (end > this.buffer.length) {
      this.neededBytes = end - this.offset
      return
    }
    const { buffer } = this
    const isLarge = length >= largeBytes
    this.request.push(isLarge ? joinBytes([buffer.subarray(start, end - 2)]) : readBytes(buffer, start, end - 2))
    this.requestBytes += length
    this.missingArguments--
    this.offset = end
    // The request may have to wait, and its buffer must not wait with it.
    if (isLarge) this.replaceBuffer(Buffer.from(buffer.subarray(end)))
  }

  private readInline(): void {
    const end = this.findLineEnd("too big inline request")
    if (end === undefined) return
    const line = readBytes(this.buffer, this.offset, end - 1)
    if (httpLine.test(line)) return this.fail()
    const words = splitInline(line)
    if (words === undefined) return this.fail("unbalanced quotes in request")
    if (words.length > this.limits.arguments) return this.fail("too big inline request")
    this.request = words
    this.offset = end
  }

  /** The offset after the current line, if that is complete. */
  private findLineEnd(tooLong: string): number | undefined {
    const { buffer, offset } = this
    const nearby = Math.min(offset + 8, buffer.length)
    for (let i = offset; i < nearby; i++) if (buffer[i] === lineFeed) return i + 1
    const found = buffer.indexOf(lineFeed, nearby)
    if ((found < 0 ? buffer.length : found) - offset > maxLineBytes) this.fail(tooLong)
    else if (found < 0) this.neededBytes = buffer.length - offset + 1
    else return found + 1
    return undefined
  }

  /** The number in a line such as `$12`, or NaN. */
  private parseLength(lineEnd: number): number {
    const { buffer } = this
    const negative = buffer[this.offset + 1] === minus
    const start = this.offset + (negative ? 2 : 1)
    const end = lineEnd - 2
    if (start >= end || buffer[end] !== carriageReturn) return NaN
    if (buffer[start] === zero && end > this.offset + 2) return NaN
    let length = 0
    for (let i = start; i < end; i++) {
      const digit = buffer[i]! - zero
      if (digit < 0 || digit > 9) return NaN
      length = length * 10 + digit
    }
    return negative ? -length : length
  }

  /** The reply is that of Redis, and also names a limit that is lower than usual. */
  private refuse(problem: string, limit: keyof RequestLimits): void {
    const most = this.limits[limit]
    const amount = limit === "arguments" ? `${most} arguments` : formatSize(most)
    const excess = `${limit === "argumentBytes" ? "an argument" : "a request"} may have at most ${amount}`
    this.failure = new ProtocolError(most < requestLimits[limit] ? `${problem}: ${excess}` : problem, excess)
  }

  private fail(problem?: string): void {
    this.failure = new ProtocolError(problem)
  }
}
