/** Asks the service's thread, and repeats its last answers once the process exits and that thread is blocked. */
import { Effect, Latch } from "effect"
import type { Request } from "./Messages.ts"
import type { Requests } from "./Requests.ts"

export class LastAnswers {
  readonly exiting: Latch.Latch = Latch.makeUnsafe()
  readonly #requests: Requests
  readonly #answers = new Map<string, unknown>()

  constructor(requests: Requests) {
    this.#requests = requests
  }

  ask(request: Request, isUsable: (answer: unknown) => boolean = () => true): ReturnType<Requests["ask"]> {
    const key = JSON.stringify(request)
    const keep = (answer: unknown) => Effect.sync(() => isUsable(answer) && this.#answers.set(key, answer))
    const recall = () =>
      this.#answers.has(key) ? Effect.succeed(this.#answers.get(key)) : Effect.fail({ message: "the process exits" })
    return Effect.raceFirst(Effect.flatMap(this.exiting.await, recall), Effect.tap(this.#requests.ask(request), keep))
  }
}
