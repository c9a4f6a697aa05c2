/** Limits the wait for the store. During an outage one call at a time tries it, and the others do not wait at all. */
import { DistKvError } from "../../api/DistKvError.ts"
import { checkChoice, readDuration } from "../Checks.ts"
import type { LimiterOptions } from "./Options.ts"

/** Waiting does not mend these, so counting locally would hide them for good. */
const mistakes: ReadonlySet<DistKvError["code"]> = new Set(["InvalidRequest", "Forbidden", "Unauthorized"])

const warningPauseMs = 60_000

export class Patience {
  readonly #timeoutMs: number
  readonly #refuses: boolean
  readonly #warn: (message: string) => void
  #isDown = false
  #unanswered = 0
  #warnedAt = -Infinity

  constructor({ timeout, whenUnavailable = "refuse" }: LimiterOptions, warn: (message: string) => void) {
    this.#refuses = checkChoice("whenUnavailable", whenUnavailable, ["count", "refuse"]) === "refuse"
    // A refusal fails the request, so that mode waits out a pause of the process or an election.
    this.#timeoutMs = readDuration("timeout", timeout ?? (this.#refuses ? 5000 : 250), "60s")
    this.#warn = warn
  }

  /** The timeout for calls of the store. */
  get callTimeoutMs(): number {
    return Math.max(this.#timeoutMs, 5000)
  }

  /** The result of `call`, or else that of `fallBack`. A call that is late goes on, and may still take effect. */
  ask<A>(call: (timeout: number) => Promise<A>, fallBack: () => A): Promise<A> {
    if (this.#isDown && this.#unanswered > 0) return Promise.resolve(fallBack())
    return new Promise((resolve, reject) => {
      let isLate = false
      const giveUp = (error: Error): void => {
        if (this.#refuses || !(error instanceof DistKvError) || mistakes.has(error.code)) return reject(error)
        this.#noteOutage(error)
        if (!isLate) resolve(fallBack())
      }
      const timer = setTimeout(() => {
        const message = `the store has not answered the rate limiter within its timeout of ${this.#timeoutMs} ms`
        giveUp(new DistKvError(message, { code: "DeadlineExceeded", applied: "unknown" }))
        isLate = true
      }, this.#timeoutMs)
      const end = (): void => {
        clearTimeout(timer)
        this.#unanswered--
        this.#isDown = false
      }
      this.#unanswered++
      call(this.callTimeoutMs).finally(end).then(resolve, giveUp)
    })
  }

  #noteOutage({ message }: Error): void {
    this.#isDown = true
    if (performance.now() - this.#warnedAt < warningPauseMs) return
    this.#warnedAt = performance.now()
    this.#warn(`a rate limiter counts in this process alone until the store answers: ${message}`)
  }
}
