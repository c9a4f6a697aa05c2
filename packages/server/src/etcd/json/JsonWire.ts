/**
 * The response of a call as JSON: one object, or a line for each message of a stream. Each line is one chunk of HTTP,
 * because clients such as etcd3gw parse chunk by chunk.
 */
import { Effect, Result } from "effect"
import { jsonAnswer } from "../../http/protocol/Answer.ts"
import { hangUp } from "../../http/protocol/HangUp.ts"
import type { EtcdNode } from "../calls/EtcdNode.ts"
import type { Method } from "../calls/Method.ts"
import type { Status } from "../calls/Status.ts"
import type { Wire } from "../calls/Wire.ts"
import { layouts } from "../wire/Layout.ts"
import { answerError, writeErrorLine } from "./Errors.ts"
import type { JsonRequest } from "./JsonRequest.ts"
import { Transcoder } from "./Transcoder.ts"

/** The last one tells nginx not to hold messages back. */
const streamHeaders = { "Content-Type": "application/json", "Cache-Control": "no-cache", "X-Accel-Buffering": "no" }

/** A client that has not stopped sending by then loses its connection. */
const lingerMs = 1000

/** A longer line is sent in several chunks, so that memory is bounded. */
const maxChunkLength = 8 * 1024 * 1024

export class JsonWire implements Wire {
  /** True while the call takes no requests. */
  isPaused = false
  onResume: (() => void) | null = null
  readonly #node: EtcdNode
  readonly #method: Method
  readonly #http: JsonRequest
  readonly #transcoder: Transcoder
  /** The beginning of a line that is not whole yet. */
  #held = ""

  constructor(node: EtcdNode, method: Method, http: JsonRequest) {
    this.#node = node
    this.#method = method
    this.#http = http
    this.#transcoder = new Transcoder(layouts[method.response], this.#isStream)
  }

  get #isStream(): boolean {
    return this.#method.kind !== "unary"
  }

  write(bytes: Uint8Array, taken: () => void): void {
    const text = this.#transcode(bytes)
    if (text === null) return
    this.#writeChunks(text, taken)
    this.#countSurplus(bytes)
  }

  end(status: Status, last: Uint8Array | null): void {
    const { response } = this.#http
    const text = this.#transcode(last)
    if (text === null) return
    if (this.#method.kind === "duplex") this.#stopRequest()
    const isOk = status.code === 0
    if (!response.headersSent && (isOk || text === "" || !this.#isStream)) {
      this.#http.answer(isOk ? jsonAnswer(text, "") : answerError(status, this.#isStream))
    } else if (isOk || this.#isStream) {
      this.#begin()
      this.#writeChunks(isOk ? text : text + writeErrorLine(status), () => undefined)
      response.end()
    } else return this.reset()
    if (last !== null) this.#countSurplus(last)
  }

  reset(): void {
    hangUp(this.#http.response)
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
    if (this.onResume !== null) queueMicrotask(this.onResume)
  }

  get #pool(): "streamBytes" | "replyBytes" {
    return this.#isStream ? "streamBytes" : "replyBytes"
  }

  /** Null if there is nobody to send it to. */
  #transcode(bytes: Uint8Array | null): string | null {
    if (this.#http.request.socket.destroyed) return null
    const text = Result.try(() => bytes === null ? "" : this.#transcoder.write(bytes))
    if (Result.isSuccess(text)) return text.success
    this.#node.run(Effect.logError(`unexpected error while serving ${this.#method.path}`, text.failure))
    this.reset()
    return null
  }

  #cutChunks(text: string): Array<string> {
    if (!this.#isStream) return text === "" ? [] : [text]
    const chunks: Array<string> = []
    for (let start = 0, end = 0; start < text.length; start = end) {
      end = text.indexOf("\n", start) + 1 || text.length
      this.#held += text.slice(start, end)
      if (text[end - 1] !== "\n" && this.#held.length < maxChunkLength) break
      chunks.push(this.#held)
      this.#held = ""
    }
    return chunks
  }

  #writeChunks(text: string, taken: () => void): void {
    const { response, ticket } = this.#http
    const chunks = this.#cutChunks(text)
    const last = chunks.pop()
    if (text !== "") this.#begin()
    // Other work runs between the pieces of a long line.
    if (last === undefined) return void setImmediate(taken)
    for (const chunk of chunks) response.write(chunk)
    response.write(last, (error) => {
      ticket.give(this.#pool)
      if (error == null) taken()
    })
  }

  #begin(): void {
    const { response } = this.#http
    if (!response.headersSent) response.writeHead(200, streamHeaders)
  }

  /** The call counts its protobuf, but the JSON of small entries is several times as long. */
  #countSurplus(bytes: Uint8Array): void {
    const { response, ticket } = this.#http
    const surplus = response.writableLength + this.#held.length - bytes.length
    ticket.give(this.#pool)
    if (surplus > 0 && ticket.take(this.#pool, surplus, true) !== null) this.reset()
  }

  /** No time limit ends a stream of requests, so its connection must not outlast the call. */
  #stopRequest(): void {
    const { request, response } = this.#http
    response.once("finish", () => {
      if (!request.complete) setTimeout(() => request.complete || request.socket.destroy(), lingerMs).unref()
    })
  }
}
