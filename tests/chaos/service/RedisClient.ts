import { Redis } from "ioredis"
import { isDeepStrictEqual } from "node:util"
import { stallMs } from "./Replicas.ts"

/** The client waits for its server, and repeats unanswered commands. Lost connections are expected, but no stall. */
export const connectRedis = (url: string): Redis =>
  new Redis(url, {
    maxRetriesPerRequest: null,
    enableReadyCheck: false,
    retryStrategy: () => 200,
    commandTimeout: stallMs
  }).on(
    "error",
    () => {}
  )

export type Command = readonly [name: string, ...args: ReadonlyArray<string | number>]

/** One connection that never repeats a request and never reconnects. It may fail only once it `mayEnd`. */
export class StrictClient {
  readonly name: string
  /** The number of requests with a reply, and of those without one. */
  answered = 0
  inFlight = 0
  longestWaitMs = 0
  /** True once its replica is being killed, or the run is over. */
  mayEnd = false
  readonly #redis: Redis
  readonly #fail: (problem: string) => void

  constructor(name: string, url: string, fail: (problem: string) => void) {
    this.name = name
    this.#fail = (problem) => fail(`${name}, after ${this.answered} replies: ${problem}`)
    const failEarly = (problem: string): void => void (this.mayEnd || this.#fail(problem))
    this.#redis = new Redis(url, { retryStrategy: () => null, enableReadyCheck: false, connectTimeout: stallMs })
      .on("error", (error) => failEarly(String(error)))
      .on("close", () => failEarly(`its living replica has closed it, with ${this.inFlight} requests unanswered`))
  }

  /** Sends the commands as a pipeline, and returns the last reply. */
  async send(...commands: ReadonlyArray<Command>): Promise<unknown> {
    return (await Promise.all(commands.map((command) => this.#call(command)))).at(-1)
  }

  /** Sends the commands as a pipeline, and compares each reply as it comes. */
  async check(...steps: ReadonlyArray<readonly [Command, expected: unknown]>): Promise<void> {
    await Promise.all(steps.map(async ([command, expected]) => {
      const reply = await this.#call(command)
      if (isDeepStrictEqual(reply, expected)) return
      this.#fail(`${command.join(" ")} has returned ${JSON.stringify(reply)} instead of ${JSON.stringify(expected)}`)
    }))
  }

  /** Reports why its work has stopped. Even a replica that is being killed must not reply with an error. */
  noteFailure(error: unknown): void {
    if (!this.mayEnd || this.#redis.status !== "end") this.#fail(String(error))
  }

  close(): void {
    this.mayEnd = true
    this.#redis.disconnect()
  }

  async #call([name, ...args]: Command): Promise<unknown> {
    const began = performance.now()
    this.inFlight++
    const reply = await this.#redis.call(name, ...args)
    this.inFlight--
    this.answered++
    this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - began)
    return reply
  }
}
