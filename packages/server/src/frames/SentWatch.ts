/**
 * One watch of a session. It begins in a fiber, and then goes on with callbacks, because a waiting fiber takes several
 * times the memory of the watch itself.
 */
import type { ServiceError, WatchRange } from "@distkv/core"
import type { WatchFeed } from "@distkv/core/internal"
import { Effect, Exit, type Fiber, Stream } from "effect"
import type { ReadAhead } from "../access/admission/ReadAhead.ts"
import type { Ticket } from "../access/admission/Ticket.ts"
import type { Context } from "./CallTable.ts"
import type { SentStream, Source } from "./SentStream.ts"

const ignore = (): void => undefined

export class SentWatch implements Source {
  readonly isEndless = true
  readonly stream: SentStream
  readonly #feed: WatchFeed
  readonly #ticket: Ticket
  #beginning: Fiber.Fiber<void, ServiceError> | null = null
  /** Gives back what the watch holds for reading the present entries. */
  #release: (() => void) | null = null
  #countsAsList = false
  /** The timer for progress. It does nothing unless the watch waits for changes. */
  #timer: NodeJS.Timeout | null = null
  #timerMs = 0
  #isStarted = false
  #isWaiting = false

  constructor(feed: WatchFeed, ticket: Ticket, makeStream: (source: Source) => SentStream) {
    this.#feed = feed
    this.#ticket = ticket
    this.stream = makeStream(this)
    if (feed.progressMs !== null) ticket.account.progressWatches++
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

  /** The revision up to which everything is sent, if the watch waits for changes and the node can tell. */
  findReached(): number | undefined {
    return this.#isWaiting ? this.#feed.progress()?.revision : undefined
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
    this.#isWaiting = false
    if (this.#timer !== null) clearTimeout(this.#timer)
    if (this.#feed.progressMs !== null) this.#ticket.account.progressWatches--
    this.#feed.close()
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
    const { progressMs } = this.#feed
    this.#isStarted = this.#isWaiting = true
    if (progressMs !== null) this.#startTimer(this.#ticket.account.paceProgress(progressMs))
    this.#feed.ask(this.#onNews)
  }

  readonly #onNews = (): void => {
    this.#isWaiting = false
    try {
      const taken = this.#feed.take()
      if ("_tag" in taken) this.stream.end(Exit.fail(taken))
      else this.stream.send(taken, this.#ask)
    } catch (defect) {
      // The node is in the middle of a turn, which must go on.
      this.stream.end(Exit.die(defect))
    }
  }

  #startTimer(ms: number): void {
    if (this.#timer !== null && ms === this.#timerMs) return void this.#timer.refresh()
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timerMs = ms
    this.#timer = setTimeout(() => this.#onQuiet(), ms).unref()
  }

  #onQuiet(): void {
    if (!this.#isWaiting) return
    const progress = this.#feed.progress()
    if (progress === null) return void this.#timer!.refresh()
    this.#isWaiting = false
    this.#feed.withdraw()
    this.stream.send([progress], this.#ask)
  }
}
