/** The answer that carries the watches of one request. It ends when the last of them has. */
import type { ServiceError } from "@distkv/core"
import { Effect, Exit, Fiber, Semaphore, Stream } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { HeaderLines } from "../protocol/Head.ts"
import { OpenAnswer, type Source } from "../serving/OpenAnswer.ts"
import { runnerOf } from "../serving/Runner.ts"
import type { Serving } from "../serving/Serving.ts"
import { sendPiece } from "../serving/StreamedAnswer.ts"
import { type Carrier, permitsOfStream, SentWatch, type Served } from "./SentWatch.ts"
import type { Asked, Writer } from "./Writers.ts"

/** After so many watches have begun, the node gets a turn. */
const beginsOfTurn = 64

export interface WatchRequest {
  readonly operation: string | null
  readonly watches: ReadonlyArray<Asked>
  readonly writer: Writer
  /** The time limit for each beginning, in milliseconds. */
  readonly timeout: number | undefined
}

export const sendWatches = (
  serving: Serving,
  request: IncomingMessage,
  response: ServerResponse,
  asked: WatchRequest
): void => new WatchStream(serving, request, response, asked).begin(request, asked.timeout)

class WatchStream implements Carrier, Source {
  readonly operation: string | null
  readonly writer: Writer
  readonly answer: OpenAnswer
  readonly #serving: Serving
  readonly #watches: ReadonlyArray<SentWatch>
  /** The number of watches that have not sent their last message. */
  #running: number
  /** Null once all watches have begun. */
  #beginning: Fiber.Fiber<void, ServiceError> | null = null
  #isOver = false

  constructor(serving: Serving, request: IncomingMessage, response: ServerResponse, asked: WatchRequest) {
    this.operation = asked.operation
    this.writer = asked.writer
    this.#serving = serving
    this.#watches = asked.watches.map((one) => new SentWatch(this, one))
    this.#running = this.#watches.length
    serving.state.watches += this.#watches.length
    this.answer = new OpenAnswer(serving, request, response, this)
  }

  begin(request: IncomingMessage, timeout: number | undefined): void {
    const stream = this.#watches.length > 1 ? Semaphore.makeUnsafe(permitsOfStream) : undefined
    const fiber = runnerOf(this.#serving, request).run(this.#beginAll({ timeout, stream }, request.method === "HEAD"))
    this.#beginning = fiber
    fiber.addObserver(() => {
      this.#beginning = null
    })
  }

  headers(): HeaderLines {
    return `Content-Type: ${this.writer.contentType}\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n` +
      // Some proxies would otherwise collect the stream before they pass it on.
      `X-Accel-Buffering: no\r\n${this.#serving.view.headers()}`
  }

  farewell(reason: ServiceError): string {
    return this.#watches.map(({ asked }) => this.writer.failed(reason, asked.id)).join("")
  }

  ended(): void {
    this.#serving.state.watches -= this.#watches.length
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
      const fibers: Array<Fiber.Fiber<void, ServiceError>> = []
      for (const watch of this.#watches) {
        if (this.#isOver) return
        const texts = Stream.suspend(() => watch.beginning(this.#serving.kv, served))
        const sent = Stream.runForEach(isHead ? Stream.take(texts, 1) : texts, (text) => sendPiece(this.answer, text))
        const begun = Effect.onExit(
          sent,
          (exit) => Effect.sync(() => Exit.isSuccess(exit) && !isHead ? watch.goOn(null) : this.end(exit))
        )
        fibers.push(yield* Effect.forkChild(begun, { startImmediately: true }))
        if (fibers.length % beginsOfTurn === 0) yield* Effect.yieldNow
      }
      yield* Fiber.awaitAll(fibers)
    })
  }
}
