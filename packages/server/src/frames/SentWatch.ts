/** One watch of a session. It begins in a fiber, and then goes on with callbacks. */
import type { ServiceError, WatchMessage, WatchRange } from "@distkv/core"
import type { WatchFeed } from "@distkv/core/internal"
import { Effect, Exit, type Fiber, Stream } from "effect"
import type { ReadAhead } from "../access/admission/ReadAhead.ts"
import type { Ticket } from "../access/admission/Ticket.ts"
import type { Context } from "./CallTable.ts"
import type { SentStream, Source } from "./SentStream.ts"
import { WatchSender } from "./WatchSender.ts"

const ignore = (): void => undefined

export class SentWatch extends WatchSender implements Source {
  readonly isEndless = true
  readonly stream: SentStream
  readonly #feed: WatchFeed
  readonly #ticket: Ticket
  #beginning: Fiber.Fiber<void, ServiceError> | null = null
  /** Gives back what the watch holds for reading the present entries. */
  #release: (() => void) | null = null
  #countsAsList = false
  #isStarted = false

  constructor(feed: WatchFeed, ticket: Ticket, makeStream: (source: Source) => SentStream) {
    super(ticket.account)
    this.#feed = feed
    this.#ticket = ticket
    this.stream = makeStream(this)
    this.open(feed)
  }

  /** A watch of the present entries of a `range` waits for its turn in `readAhead`. */
  begin({ backend, run }: Context, range: WatchRange, readAhead: ReadAhead | null): void {
    const { stream } = this
    let isOpen = false
    const turn = readAhead === null ? Effect.void : Effect.map(readAhead.await(range), (release) => {
      this.#release = release
    })
    const messages = Stream.runForEachArray(Stream.suspend(() => this.#feed.begin()), (some) => {
      const summary = backend.summary()
      if (!isOpen) stream.open(summary?.revision ?? some[0].revision, summary?.clusterId)
      isOpen = true
      if (some.at(-1)?._tag === "Started") this.#endTurn()
      return stream.sendAndWait(some)
    })
    const fiber = this.#beginning = run(Effect.andThen(turn, messages))
    if (stream.isOver) fiber.interruptUnsafe()
    fiber.addObserver((exit) => {
      this.#beginning = null
      this.#endTurn()
      if (Exit.isFailure(exit)) stream.end(exit)
      else if (!stream.isOver) this.#ask()
    })
  }

  /** A slow consumer must not keep the turns that the watches of a session share. */
  pause(): void {
    if (this.#release !== null) return this.#countAsList()
    if (this.#isStarted) {
      this.#feed.ask(ignore)
      this.#feed.withdraw()
    }
  }

  stop(): void {
    this.close()
    this.#beginning?.interruptUnsafe()
  }

  #countAsList(): void {
    if (this.#countsAsList || this.#ticket.take("lists", 1) !== null) return
    this.#endTurn()
    this.#countsAsList = true
    this.#release = () => this.#ticket.give("lists", 1)
  }

  #endTurn(): void {
    const release = this.#release
    this.#release = null
    release?.()
  }

  readonly #ask = (): void => {
    this.#isStarted = true
    this.awaitChanges()
  }

  protected send(messages: ReadonlyArray<WatchMessage>): void {
    this.stream.send(messages, this.#ask)
  }

  protected fail(error: ServiceError): void {
    this.stream.end(Exit.fail(error))
  }

  protected die(defect: unknown): void {
    this.stream.end(Exit.die(defect))
  }
}
