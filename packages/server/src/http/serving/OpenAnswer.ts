/**
 * An answer whose length is not known before it ends. The head is sent with the first piece; until then, a failure gets
 * a normal answer. A later failure closes the connection, so the end of the content must show that it is complete.
 *
 * Pieces count against the caller's share from `send` until the socket has taken them.
 */
import { type Overloaded, type ServiceError, Shutdown } from "@distkv/core"
import { Cause, Context, Effect, type Exit, Option } from "effect"
import type { Account } from "../../access/admission/Account.ts"
import { hangUp, limitWriting } from "../protocol/HangUp.ts"
import { type HeaderLines, pairsOf } from "../protocol/Head.ts"
import { type Exchange, smallBytes } from "./Exchange.ts"

/** The client may pause for this long: a backup's pipe can be full, or its tape be changed. */
const pauseMs = 600_000

/** After this time without data, the operating system checks whether the client is still there. */
const keepAliveMs = 30_000

/** Proxies must pass each piece on at once, and unchanged. */
export const streamHeaders: HeaderLines =
  "Cache-Control: no-store, no-transform\r\nX-Accel-Buffering: no\r\nX-Content-Type-Options: nosniff\r\n"

/** A comment of an event stream. */
export const eventHeartbeat = ":\n\n"

/** The longest silence of an event stream. Some proxies wait no more than 15 s. Tests make it shorter. */
export const HeartbeatMs = Context.Reference<number>("@distkv/server/HeartbeatMs", { defaultValue: () => 12_000 })

export interface Content {
  /** Called when the first piece is sent. */
  headers(): HeaderLines
  /** For an endless stream: its last piece if the server closes or is full, or the caller's token ends. */
  farewell?(reason: ServiceError): string
  /** A piece that clients ignore. It keeps proxies and `fetch` from closing an idle stream. */
  readonly heartbeat?: string | undefined
}

/** The producer of the pieces. */
export interface Source extends Content {
  /** The client has gone, or may get no more. The source must call `end` once it has stopped. */
  stop(): void
}

export type Piece = Uint8Array | string

/** Called when the client has room for the next piece, or with the reason why this one was not sent. */
export type Sent = (refusal: ServiceError | null) => void

const ignore = (): void => undefined

/** The endless streams of each credential whose clients are behind, and since when. The oldest is first. */
const stalled = new WeakMap<Account, Map<Exchange, number>>()

export class OpenAnswer {
  readonly #exchange: Exchange
  readonly #source: Source
  /** The reason why the server ends the answer. */
  #closing: ServiceError | null = null
  #isOver = false
  /** Disconnects a client that pauses for too long; null unless the client is behind. */
  #pause: NodeJS.Timeout | null = null
  #heartbeat: NodeJS.Timeout | null = null
  /** The pieces that came while the client was behind, one at most for each sender. */
  readonly #waiting: Array<readonly [Piece, Sent]> = []
  /** The bytes that were written and still count. */
  #written = 0

  constructor(exchange: Exchange, source: Source) {
    this.#exchange = exchange
    this.#source = source
    const { request, response, shared, ticket } = exchange
    // The first piece can take longer than the time limit for silent connections. With a listener, the time-out does
    // not close the connection. Keep-alive packets detect a client that is gone.
    response.on("timeout", ignore)
    request.socket.setKeepAlive(true, keepAliveMs)
    ticket.whenRevoked(this.#close)
    if (source.farewell !== undefined) shared.endless.add(this.#close)
    exchange.watch()
    response.on("close", () => this.#isOver || source.stop())
  }

  /** Pieces are written whole and in order. After `end`, they are dropped, and `sent` is not called. */
  send(piece: Piece, sent: Sent): void {
    if (this.#isOver) return
    const full = this.#hold(piece.length)
    if (full !== null) sent(this.#closing = full)
    else if (this.#pause === null && this.#waiting.length === 0) this.#write(piece, sent)
    else this.#waiting.push([piece, sent])
  }

  /** Ends the answer with the outcome of its source. Only the first call counts. */
  end(exit: Exit.Exit<unknown, ServiceError>): void {
    if (this.#isOver) return
    this.#isOver = true
    const { serving: { caller, endless, run }, ticket } = this.#exchange
    for (const [piece] of this.#waiting.splice(0)) ticket.give("streamBytes", piece.length)
    this.#endPause()
    if (this.#heartbeat !== null) clearTimeout(this.#heartbeat)
    endless.delete(this.#close)
    if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) {
      run(Effect.logError("unexpected error while sending a stream", exit.cause))
    }
    this.#finish(exit, this.#closing ?? (exit._tag === "Failure" ? caller.ended() : null))
  }

  readonly #close = (reason: ServiceError = new Shutdown()): void => {
    if (this.#isOver) return
    this.#closing = reason
    this.#source.stop()
  }

  /** Counts a piece. If there is no room, it first disconnects the caller's streams that have long been stalled. */
  #hold(bytes: number): Overloaded | null {
    const { response, shared, ticket } = this.#exchange
    // An endless stream can be resumed, a download cannot.
    const isLenient = bytes <= smallBytes || (response.headersSent && this.#source.farewell === undefined)
    let full = ticket.take("streamBytes", bytes, isLenient)
    if (full === null) return null
    const others = stalled.get(ticket.account)
    for (const [other, sinceMs] of others ?? []) {
      if (full === null || performance.now() - sinceMs < shared.writeTimeoutMs) break
      if (other === this.#exchange) continue
      others?.delete(other)
      other.abort()
      hangUp(other.response)
      full = ticket.take("streamBytes", bytes, isLenient)
    }
    return full
  }

  #write(piece: Piece, sent: Sent): void {
    const { request, response, serving, ticket } = this.#exchange
    this.#written += piece.length
    const invalid = serving.caller.ended()
    if (invalid !== null) return sent(invalid)
    if (!response.headersSent) this.#begin()
    this.#heartbeat?.refresh()
    if (request.method === "HEAD" || response.write(piece, this.#flushed)) return sent(null)
    this.#pause = setTimeout(() => hangUp(response), pauseMs)
    if (this.#source.farewell !== undefined) {
      const others = stalled.get(ticket.account) ?? new Map<Exchange, number>()
      stalled.set(ticket.account, others.set(this.#exchange, performance.now()))
    }
    response.once("drain", () => this.#drained(sent))
  }

  #begin(): void {
    const { response, shared } = this.#exchange
    // Node keeps the head for as long as the answer lasts: as one string if it was written alone, else as dozens.
    response.writeHead(200, pairsOf(this.#source.headers())).flushHeaders()
    const { heartbeat } = this.#source
    if (heartbeat === undefined) return
    this.#heartbeat = setInterval(() => response.writableLength > 0 || response.write(heartbeat), shared.heartbeatMs)
      .unref()
  }

  readonly #flushed = (): void => {
    const { response, ticket } = this.#exchange
    const taken = Math.max(0, this.#written - response.writableLength)
    this.#written -= taken
    ticket.give("streamBytes", taken)
  }

  #drained(sent: Sent): void {
    if (this.#isOver) return
    this.#endPause()
    this.#flushed()
    sent(null)
    while (this.#pause === null && this.#waiting.length > 0) this.#write(...this.#waiting.shift()!)
  }

  #endPause(): void {
    if (this.#pause === null) return
    clearTimeout(this.#pause)
    this.#pause = null
    stalled.get(this.#exchange.ticket.account)?.delete(this.#exchange)
  }

  #finish(exit: Exit.Exit<unknown, ServiceError>, closing: ServiceError | null): void {
    const exchange = this.#exchange
    const { response, shared } = exchange
    const failure = exit._tag === "Failure" ? Option.getOrNull(Cause.findErrorOption(exit.cause)) : null
    const refusal = closing ?? failure
    if (refusal !== null && !response.headersSent && !response.destroyed) return exchange.fail(refusal)
    const farewell = closing === null || response.destroyed ? undefined : this.#source.farewell?.(closing)
    if (farewell === undefined && exit._tag === "Failure") {
      exchange.finish(failure?._tag ?? "aborted")
      // The client notices that the end is missing.
      return hangUp(response)
    }
    exchange.finish(closing?._tag ?? "ok")
    response.end(farewell)
    // The ticket stays open until the client has read the rest.
    if (!response.destroyed) limitWriting(response, closing === null ? pauseMs : shared.writeTimeoutMs)
  }
}
