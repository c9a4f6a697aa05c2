/**
 * One watch of a stream. It begins in a fiber, and then goes on with callbacks, because a waiting fiber with its
 * `Stream` takes several times the memory of the watch itself.
 *
 * A service that wraps a node's has no feeds. Its watches stay in their fibers.
 */
import { InvalidRequest, type ServiceError, type WatchMessage } from "@distkv/core"
import { directCalls, type ServedWatch, type WatchFeed } from "@distkv/core/internal"
import { Effect, Exit, Scope, type Semaphore, Stream } from "effect"
import type { OpenAnswer, Sent } from "../serving/OpenAnswer.ts"
import type { Serving } from "../serving/Serving.ts"
import type { Asked, Writer } from "./Writers.ts"

/** The watches of one stream read the present entries of 64 keys or 8 ranges at once. Each takes memory, or a file. */
export const permitsOfStream = 64
const permitsOf = ({ range }: Asked): number => range.key === undefined ? 8 : 1

export interface Served extends ServedWatch {
  /** Stands for a shared stream, and has its permits for copies. */
  readonly stream?: Semaphore.Semaphore | undefined
}

/** The stream, as its watches see it. */
export interface Carrier {
  readonly answer: OpenAnswer
  readonly writer: Writer
  /** A watch has sent its last message. */
  leave(): void
  /** Ends all watches, and the answer. */
  end(exit: Exit.Exit<unknown, ServiceError>): void
}

/** Holds permits until the present entries are delivered. */
const inTurn = <E>(copies: Semaphore.Semaphore, permits: number, messages: Stream.Stream<WatchMessage, E>) =>
  Stream.unwrap(Effect.gen(function*() {
    const scope = yield* Scope.fork(yield* Effect.scope)
    // Only the end of the whole stream interrupts this, and then the permits do not matter.
    yield* copies.take(permits)
    yield* Scope.addFinalizer(scope, copies.release(permits))
    return Stream.mapArrayEffect(
      messages,
      (some) => some[0]._tag === "Started" ? Effect.as(Scope.close(scope, Exit.void), some) : Effect.succeed(some)
    )
  }))

export class SentWatch {
  readonly asked: Asked
  readonly #carrier: Carrier
  /** Null before the beginning, after the end, and for a service without feeds. */
  #feed: WatchFeed | null = null
  /** The timer for progress. It does nothing unless the watch waits for changes. */
  #timer: NodeJS.Timeout | null = null
  #isWaiting = false

  constructor(carrier: Carrier, asked: Asked) {
    this.#carrier = carrier
    this.asked = asked
  }

  /** The texts that a fiber must send. After the first, a failure is a text too, so that the client learns of it. */
  beginning(kv: Serving["kv"], served: Served): Stream.Stream<string, ServiceError> {
    const { id, options, range } = this.asked
    const feed = directCalls(kv)?.feed(range, options, served)
    if (!(feed instanceof InvalidRequest)) this.#feed = feed ?? null
    const all = feed instanceof InvalidRequest ? Stream.fail(feed) : feed?.begin() ?? kv.watch(range, options)
    const { stream } = served
    let hasBegun = id !== null
    return (stream !== undefined && options.initial === true ? inTurn(stream, permitsOf(this.asked), all) : all).pipe(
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
    const { progressMs } = feed
    if (progressMs !== null) this.#timer = this.#timer?.refresh() ?? setTimeout(() => this.#onQuiet(), progressMs)
    feed.ask(this.#onNews)
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#feed?.close()
    this.#feed = null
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
