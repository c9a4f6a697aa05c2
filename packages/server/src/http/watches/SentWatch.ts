/** One watch of a stream. It begins in a fiber, and then goes on with callbacks. */
import { InvalidRequest, type ServiceError, type WatchMessage } from "@distkv/core"
import type { Backend, ServedWatch } from "@distkv/core/internal"
import { Effect, Exit, Scope, Stream } from "effect"
import type { Account } from "../../access/admission/Account.ts"
import type { ReadAhead } from "../../access/admission/ReadAhead.ts"
import { WatchSender } from "../../frames/WatchSender.ts"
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

export class SentWatch extends WatchSender {
  readonly asked: Asked
  readonly #carrier: Carrier

  constructor(carrier: Carrier, asked: Asked) {
    super(carrier.account)
    this.#carrier = carrier
    this.asked = asked
  }

  /** The texts that a fiber must send. After the first, a failure is a text too, so that the client learns of it. */
  beginning(backend: Backend, served: Served): Stream.Stream<string, ServiceError> {
    const { id, options, range, resumedAt } = this.asked
    const feed = backend.feed(range, options, resumedAt === undefined ? served : { ...served, resumedAt })
    if (!(feed instanceof InvalidRequest)) this.open(feed)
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
    if (this.isOpen) this.awaitChanges()
    else this.#carrier.leave()
  }

  protected send(messages: ReadonlyArray<WatchMessage>): void {
    this.#carrier.answer.send(this.#textOf(messages), this.goOn)
  }

  protected fail(error: ServiceError): void {
    const { answer, writer } = this.#carrier
    this.close()
    answer.send(writer.failed(error, this.asked.id), this.goOn)
  }

  protected die(defect: unknown): void {
    this.#carrier.end(Exit.die(defect))
  }

  #textOf(messages: ReadonlyArray<WatchMessage>): string {
    return messages.map((message) => this.#carrier.writer.message(message, this.asked)).join("")
  }
}
