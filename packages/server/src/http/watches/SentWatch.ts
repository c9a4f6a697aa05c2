/**
 * One watch of a stream. It begins in a fiber, and then goes on with callbacks, because a waiting fiber with its
 * `Stream` takes several times the memory of the watch itself.
 */
import { InvalidRequest, type ServiceError, type WatchMessage } from "@distkv/core"
import type { Backend, ServedWatch, WatchFeed } from "@distkv/core/internal"
import { Effect, Exit, Scope, Stream } from "effect"
import type { Account } from "../../access/admission/Account.ts"
import type { ReadAhead } from "../../access/admission/ReadAhead.ts"
import type { OpenAnswer, Sent } from "../serving/OpenAnswer.ts"
import type { Asked, Writer } from "./Writers.ts"

export interface Served extends ServedWatch {
  /** Stands for a shared stream. */
  readonly stream?: ReadAhead | undefined
}

/** The stream, as its watches see it. */
export interface Carrier {
  readonly account: Account
  readonly answer: OpenAnswer
  readonly writer: Writer
  /** A watch has sent its last message. */
  leave(): void
  /** Ends all watches, and the answer. */
  end(exit: Exit.Exit<unknown, ServiceError>): void
}

/** Holds permits until the present entries are delivered. */
const inTurn = <E>(stream: ReadAhead, asked: Asked, messages: Stream.Stream<WatchMessage, E>) =>
  Stream.unwrap(Effect.gen(function*() {
    const scope = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.addFinalizer(scope, Effect.sync(yield* stream.await(asked.range)))
    return Stream.mapArrayEffect(
      messages,
      (some) => some[0]._tag === "Started" ? Effect.as(Scope.close(scope, Exit.void), some) : Effect.succeed(some)
    )
  }))

export class SentWatch {
  readonly asked: Asked
  readonly #carrier: Carrier
  /** Null before the beginning and after the end. */
  #feed: WatchFeed | null = null
  /** The timer for progress. It does nothing unless the watch waits for changes. */
  #timer: NodeJS.Timeout | null = null
  #timerMs = 0
  #isWaiting = false

  constructor(carrier: Carrier, asked: Asked) {
    this.#carrier = carrier
    this.asked = asked
  }

  /** The texts that a fiber must send. After the first, a failure is a text too, so that the client learns of it. */
  beginning(backend: Backend, served: Served): Stream.Stream<string, ServiceError> {
    const { id, options, range, resumedAt } = this.asked
    const feed = backend.feed(range, options, resumedAt === undefined ? served : { ...served, resumedAt })
    if (!(feed instanceof InvalidRequest)) this.#feed = feed
    if (this.#hasProgress) this.#carrier.account.progressWatches++
    const all = feed instanceof InvalidRequest ? Stream.fail(feed) : feed.begin()
    const { stream } = served
    let hasBegun = id !== null
    return (stream !== undefined && options.initial === true ? inTurn(stream, this.asked, all) : all).pipe(
      Stream.mapArray((messages): readonly [string] => {
        hasBegun = true
        return [this.#textOf(messages)]
      }),
      Stream.catch((error) => {
        this.close()
        return hasBegun ? Stream.make(this.#carrier.writer.failed(error, id)) : Stream.fail(error)
      })
    )
  }

  /** Called each time the client has room for more, from the end of the beginning on. */
  readonly goOn: Sent = (refusal) => {
    if (refusal !== null) return this.#carrier.end(Exit.fail(refusal))
    const feed = this.#feed
    if (feed === null) return this.#carrier.leave()
    this.#isWaiting = true
    if (feed.progressMs !== null) this.#startTimer(this.#carrier.account.paceProgress(feed.progressMs))
    feed.ask(this.#onNews)
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    if (this.#hasProgress) this.#carrier.account.progressWatches--
    this.#feed?.close()
    this.#feed = null
  }

  get #hasProgress(): boolean {
    return this.#feed !== null && this.#feed.progressMs !== null
  }

  #startTimer(ms: number): void {
    if (this.#timer !== null && ms === this.#timerMs) return void this.#timer.refresh()
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timerMs = ms
    this.#timer = setTimeout(() => this.#onQuiet(), ms).unref()
  }

  readonly #onNews = (): void => {
    this.#isWaiting = false
    const { answer, writer } = this.#carrier
    try {
      const taken = this.#feed!.take()
      if (!("_tag" in taken)) return answer.send(this.#textOf(taken), this.goOn)
      this.close()
      answer.send(writer.failed(taken, this.asked.id), this.goOn)
    } catch (defect) {
      // The node is in the middle of a turn, which must go on.
      this.#carrier.end(Exit.die(defect))
    }
  }

  #onQuiet(): void {
    if (!this.#isWaiting) return
    const progress = this.#feed!.progress()
    if (progress === null) return void this.#timer!.refresh()
    this.#isWaiting = false
    this.#feed!.withdraw()
    this.#carrier.answer.send(this.#textOf([progress]), this.goOn)
  }

  #textOf(messages: ReadonlyArray<WatchMessage>): string {
    return messages.map((message) => this.#carrier.writer.message(message, this.asked)).join("")
  }
}
