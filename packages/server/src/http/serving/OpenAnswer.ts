/**
 * An answer whose length is not known before it ends. The head is sent with the first piece; until then, a failure gets
 * a normal answer. A later failure closes the connection, so the end of the content must show that it is complete.
 */
import { codeOf, problemOf } from "@distkv/client/internal"
import { type ServiceError, Shutdown } from "@distkv/core"
import { Cause, Effect, type Exit, Option } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { problemAnswer } from "../protocol/Answer.ts"
import { type HeaderLines, pairsOf } from "../protocol/Head.ts"
import { tooManyReplies } from "./Exchange.ts"
import type { Serving } from "./Serving.ts"

/** The client may pause for this long: a backup's pipe can be full, or its tape be changed. */
const pauseMs = 600_000

/** After this time without data, the operating system checks whether the client is still there. */
const keepAliveMs = 30_000

export interface Content {
  /** The operation in the metrics. */
  readonly operation: string | null
  /** Called when the first piece is sent. */
  headers(): HeaderLines
  /** Called once, at the end. */
  ended(): void
  /** For an endless stream: its last piece if the server closes or is full, or the caller's token ends. */
  farewell?(reason: ServiceError): string
}

/** What produces the pieces. */
export interface Source extends Content {
  /** The client has gone, or may get no more. The source must call `end` once it has stopped. */
  stop(): void
}

export type Piece = Uint8Array | string

/** Called when the client has room for the next piece, or with the reason why this one was not sent. */
export type Sent = (refusal: ServiceError | null) => void

/** Answers with a failure instead of a stream. */
export const refuseStream = (
  { metrics, replies, state: { draining }, view }: Serving,
  response: ServerResponse,
  operation: string | null,
  error: ServiceError,
  startedMs = metrics.begin()
): void => {
  metrics.end(operation, codeOf(error), startedMs)
  replies.write(response, problemAnswer(problemOf(error), view.failureHeaders(error)), draining)
}

const ignore = (): void => undefined

export class OpenAnswer {
  readonly #serving: Serving
  readonly #response: ServerResponse
  readonly #source: Source
  readonly #startedMs: number
  /** Why the server ends the answer. */
  #closing: ServiceError | null = null
  #isOver = false
  /** Disconnects a client that pauses for too long; null unless the client is behind. */
  #pause: NodeJS.Timeout | null = null
  /** The pieces that came while the client was behind, one at most for each sender. */
  readonly #waiting: Array<readonly [Piece, Sent]> = []

  constructor(serving: Serving, request: IncomingMessage, response: ServerResponse, source: Source) {
    this.#serving = serving
    this.#response = response
    this.#source = source
    this.#startedMs = serving.metrics.begin()
    // The first piece can take longer than the time limit for silent connections. With a listener, the time-out does
    // not close the connection. Keep-alive packets detect a client that is gone.
    response.on("timeout", ignore)
    request.socket.setKeepAlive(true, keepAliveMs)
    serving.caller.streams.add(this.#close)
    if (source.farewell !== undefined) serving.endless.add(this.#close)
    response.on("close", () => this.#isOver || source.stop())
  }

  /** Pieces are written whole and in order. After `end`, they are dropped, and `sent` is not called. */
  send(piece: Piece, sent: Sent): void {
    if (this.#isOver) return
    if (this.#pause === null && this.#waiting.length === 0) this.#write(piece, sent)
    else this.#waiting.push([piece, sent])
  }

  /** Ends the answer with the outcome of its source. Only the first call counts. */
  end(exit: Exit.Exit<unknown, ServiceError>): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#waiting.length = 0
    if (this.#pause !== null) clearTimeout(this.#pause)
    const { caller, endless, unread } = this.#serving
    unread.release(this.#response)
    endless.delete(this.#close)
    caller.streams.delete(this.#close)
    this.#source.ended()
    if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) {
      this.#serving.run(Effect.logError("unexpected error while sending a stream", exit.cause))
    }
    this.#finish(exit, this.#closing ?? (exit._tag === "Failure" ? caller.ended() : null))
  }

  readonly #close = (reason: ServiceError = new Shutdown()): void => {
    if (this.#isOver) return
    this.#closing = reason
    this.#source.stop()
  }

  #write(piece: Piece, sent: Sent): void {
    const response = this.#response
    const { caller, unread } = this.#serving
    const invalid = caller.ended()
    if (invalid !== null) return sent(invalid)
    if (this.#source.farewell !== undefined && !unread.hold(response, piece.length)) {
      this.#closing = tooManyReplies()
      return sent(this.#closing)
    }
    // Node keeps the head for as long as the answer lasts: as one string if it was written alone, else as dozens.
    if (!response.headersSent) response.writeHead(200, pairsOf(this.#source.headers())).flushHeaders()
    if (response.req.method === "HEAD" || response.write(piece)) {
      unread.release(response)
      return sent(null)
    }
    this.#pause = setTimeout(() => response.destroy(), pauseMs)
    response.once("drain", () => this.#drained(sent))
  }

  #drained(sent: Sent): void {
    if (this.#isOver) return
    clearTimeout(this.#pause!)
    this.#pause = null
    this.#serving.unread.release(this.#response)
    sent(null)
    while (this.#pause === null && this.#waiting.length > 0) this.#write(...this.#waiting.shift()!)
  }

  #finish(exit: Exit.Exit<unknown, ServiceError>, closing: ServiceError | null): void {
    const response = this.#response
    const source = this.#source
    const count = (outcome: string) => this.#serving.metrics.end(source.operation, outcome, this.#startedMs)
    const failure = exit._tag === "Failure" ? Option.getOrNull(Cause.findErrorOption(exit.cause)) : null
    const refusal = closing ?? failure
    if (refusal !== null && !response.headersSent && !response.destroyed) {
      return refuseStream(this.#serving, response, source.operation, refusal, this.#startedMs)
    }
    if (closing !== null && source.farewell !== undefined && !response.destroyed) {
      count(closing._tag)
      return void response.end(source.farewell(closing))
    }
    if (exit._tag === "Success") {
      count("ok")
      return void response.end()
    }
    count(failure?._tag ?? "aborted")
    // The client notices that the end is missing.
    response.destroy()
  }
}
