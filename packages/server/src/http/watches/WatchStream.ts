/** The answer that carries the watches of one request. It ends when the last of them has. */
import type { ServiceError } from "@distkv/core"
import { Effect, Exit, Fiber, Latch, Stream } from "effect"
import type { Account } from "../../access/admission/Account.ts"
import { ReadAhead } from "../../access/admission/ReadAhead.ts"
import type { HeaderLines } from "../protocol/Head.ts"
import type { Exchange } from "../serving/Exchange.ts"
import { OpenAnswer, type Source, streamHeaders } from "../serving/OpenAnswer.ts"
import { awaitConnection, sendPiece } from "../serving/StreamedAnswer.ts"
import { type Carrier, SentWatch, type Served } from "./SentWatch.ts"
import type { Asked, Writer } from "./Writers.ts"

/** After so many watches have begun, the node gets a turn. */
const beginsOfTurn = 64

export interface WatchRequest {
  readonly watches: ReadonlyArray<Asked>
  readonly writer: Writer
  /** The time limit for each beginning, in milliseconds. */
  readonly timeout: number | undefined
}

export const sendWatches = (exchange: Exchange, asked: WatchRequest): void =>
  new WatchStream(exchange, asked).begin(asked.timeout)

class WatchStream implements Carrier, Source {
  readonly writer: Writer
  readonly heartbeat: string | undefined
  readonly account: Account
  readonly answer: OpenAnswer
  readonly #exchange: Exchange
  readonly #watches: ReadonlyArray<SentWatch>
  /** The number of watches that have not sent their last message. */
  #running: number
  /** Null once all watches have begun. */
  #beginning: Fiber.Fiber<void, ServiceError> | null = null
  /** The number of watches that are in their beginning. All but one hold a permit of the caller. */
  #beginningCount = 0
  readonly #oneHasBegun = Latch.makeUnsafe()
  #isOver = false

  constructor(exchange: Exchange, asked: WatchRequest) {
    this.writer = asked.writer
    this.heartbeat = asked.writer.heartbeat
    this.account = exchange.ticket.account
    this.#exchange = exchange
    this.#watches = asked.watches.map((one) => new SentWatch(this, one))
    this.#running = this.#watches.length
    this.answer = new OpenAnswer(exchange, this)
  }

  begin(timeout: number | undefined): void {
    const { fork, request, ticket } = this.#exchange
    const stream = this.#watches.length > 1 ? new ReadAhead(ticket) : undefined
    const fiber = fork(this.#beginAll({ timeout, stream }, request.method === "HEAD"))
    this.#beginning = fiber
    fiber.addObserver(() => {
      this.#beginning = null
    })
  }

  headers(): HeaderLines {
    return `Content-Type: ${this.writer.contentType}\r\n${streamHeaders}${this.#exchange.shared.view.headers()}`
  }

  farewell(reason: ServiceError): string {
    return this.#watches.map(({ asked }) => this.writer.failed(reason, asked.id)).join("")
  }

  stop(): void {
    this.end(Exit.interrupt())
  }

  leave(): void {
    if (--this.#running === 0) this.end(Exit.void)
  }

  end(exit: Exit.Exit<unknown, ServiceError>): void {
    if (this.#isOver) return
    this.#isOver = true
    for (const watch of this.#watches) watch.close()
    this.answer.end(exit)
    this.#beginning?.interruptUnsafe()
  }

  #beginAll(served: Served, isHead: boolean): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      yield* awaitConnection(this.#exchange)
      const fibers: Array<Fiber.Fiber<void, ServiceError>> = []
      for (const watch of this.#watches) {
        while (!this.#takePermit()) yield* this.#oneHasBegun.await
        if (this.#isOver) return
        const texts = Stream.suspend(() => watch.beginning(this.#exchange.serving.backend, served))
        const sent = Stream.runForEach(isHead ? Stream.take(texts, 1) : texts, (text) => sendPiece(this.answer, text))
        const begun = Effect.onExit(sent, (exit) =>
          Effect.sync(() => {
            if (Exit.isSuccess(exit) && !isHead) watch.goOn(null)
            else this.end(exit)
            this.#givePermit()
          }))
        fibers.push(yield* Effect.forkChild(begun, { startImmediately: true }))
        if (fibers.length % beginsOfTurn === 0) yield* Effect.yieldNow
      }
      yield* Fiber.awaitAll(fibers)
    })
  }

  /** A beginning lasts as long as the client does not read. After a refusal, one of this stream has to end first. */
  #takePermit(): boolean {
    const isGranted = this.#beginningCount === 0 || this.#exchange.ticket.take("beginnings", 1) === null
    if (isGranted) this.#beginningCount++
    else this.#oneHasBegun.closeUnsafe()
    return isGranted
  }

  #givePermit(): void {
    if (--this.#beginningCount > 0) this.#exchange.ticket.give("beginnings", 1)
    this.#oneHasBegun.openUnsafe()
  }
}
