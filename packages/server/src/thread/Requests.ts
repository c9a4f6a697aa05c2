/** Requests from one thread to the other that are not calls of the service. Each thread has one `Requests`. */
import { Cause, Effect, Exit, type Fiber } from "effect"
import { copyError } from "./Failures.ts"
import type { Request, RequestMessage } from "./Messages.ts"

type Result = Effect.Effect<unknown, { readonly message: string }>

export class Requests {
  readonly #post: (message: RequestMessage) => void
  readonly #serve: (request: Request) => Fiber.Fiber<unknown, unknown>
  readonly #waiting = new Map<number, (result: Result) => void>()
  readonly #running = new Map<number, Fiber.Fiber<unknown, unknown>>()
  #lastId = 0
  #hasEnded = false

  constructor(post: (message: RequestMessage) => void, serve: (request: Request) => Fiber.Fiber<unknown, unknown>) {
    this.#post = post
    this.#serve = serve
  }

  /** After `end`, it succeeds with undefined: a closed node has nothing to drain or to reload. */
  ask(request: Request): Result {
    return Effect.callback((resume) => {
      if (this.#hasEnded) return resume(Effect.void)
      const id = ++this.#lastId
      this.#waiting.set(id, resume)
      this.#post({ _tag: "Ask", id, request })
      return Effect.sync(() => {
        if (this.#waiting.delete(id)) this.#post({ _tag: "Abandon", id })
      })
    })
  }

  receive(message: RequestMessage): void {
    const { id } = message
    if (message._tag === "Abandon") return this.#running.get(id)?.interruptUnsafe()
    if (message._tag === "Answer") {
      const resume = this.#waiting.get(id)
      this.#waiting.delete(id)
      const { failure, result } = message
      return resume?.(failure === undefined ? Effect.succeed(result) : Effect.fail({ message: failure }))
    }
    const fiber = this.#serve(message.request)
    this.#running.set(id, fiber)
    fiber.addObserver((exit) => {
      this.#running.delete(id)
      if (!this.#hasEnded) this.#answer(id, exit)
    })
  }

  /** The other thread has ended. */
  end(): void {
    this.#hasEnded = true
    for (const fiber of this.#running.values()) fiber.interruptUnsafe()
    for (const resume of this.#waiting.values()) resume(Effect.void)
    this.#waiting.clear()
  }

  #answer(id: number, exit: Exit.Exit<unknown, unknown>): void {
    const fail = (error: unknown) => {
      const { message } = Object(error) as { readonly message?: unknown }
      const failure = typeof message === "string" ? message : copyError(error).message
      this.#post({ _tag: "Answer", id, result: undefined, failure })
    }
    if (Exit.isFailure(exit)) return fail(Cause.squash(exit.cause))
    try {
      this.#post({ _tag: "Answer", id, result: exit.value })
    } catch (error) {
      // A user's `Discovery` may return something that cannot be cloned.
      fail(error)
    }
  }
}
