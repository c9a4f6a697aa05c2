/**
 * Writes answers, and limits how many bytes of them clients leave unread.
 *
 * A request of 70 bytes can ask for 1 MiB, and a client can send a thousand of them before it reads the first answer.
 * So unread answers are counted, and have a size limit and a time limit.
 */
import type { ServerResponse } from "node:http"
import { type Answer, writeAnswer } from "./Answer.ts"
import { Heads } from "./Head.ts"

/** Answers above this size are refused first, so that there is room for small ones, such as those of writes. */
const smallBytes = 64 * 1024

/** Closes the connection of a response. `destroy` would wait for the responses before it. */
export const hangUp = (response: ServerResponse): void => {
  response.req.socket.destroy()
}

/** Closes the connection if the client has not read the response in time. The time starts when the response is next. */
export const limitWriting = (response: ServerResponse, timeoutMs: number): void => {
  let timer: NodeJS.Timeout | undefined
  const begin = () => {
    timer = setTimeout(() => hangUp(response), timeoutMs)
  }
  if (response.socket === null) response.once("socket", begin)
  else begin()
  response.on("close", () => clearTimeout(timer))
}

export class Replies {
  readonly #heads = new Heads()
  readonly #limit: number
  readonly #timeoutMs: number
  #untaken = 0

  /** `limit` is the size of all unread replies in bytes, `timeoutMs` the time to read one. */
  constructor(limit: number, timeoutMs: number) {
    this.#limit = limit
    this.#timeoutMs = timeoutMs
  }

  /** The number of unread bytes. */
  get untaken(): number {
    return this.#untaken
  }

  /** True if an answer with a body of this size can be sent. */
  hasRoomFor(bytes: number): boolean {
    return bytes <= smallBytes || 2 * (this.#untaken + bytes) <= this.#limit
  }

  /** Writes an answer, and closes the connection after it if `close` is true. */
  write(response: ServerResponse, answer: Answer, close: boolean): void {
    writeAnswer(response, answer, close, this.#heads)
    const left = response.writableLength
    if (left > 0) this.hold(response, left)
  }

  /** Counts bytes of an answer until the client has read them. Over the limits, the connection is closed. */
  hold(response: ServerResponse, bytes: number): void {
    if (response.destroyed) return
    if (this.#untaken + bytes > this.#limit) return hangUp(response)
    this.#untaken += bytes
    limitWriting(response, this.#timeoutMs)
    response.on("close", () => {
      this.#untaken -= bytes
    })
  }
}
