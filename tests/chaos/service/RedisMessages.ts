/** A publisher and a subscriber on each replica. Messages arrive in order, once, and without a gap. */
import { until, Violation } from "@distkv/harness"
import { Redis } from "ioredis"
import { setTimeout as sleep } from "node:timers/promises"
import { type Figure, info } from "../run/Report.ts"
import { StrictClient } from "./RedisClient.ts"
import { stallMs } from "./Replicas.ts"

interface Pair {
  readonly publisher: StrictClient
  readonly subscriber: Redis
  /** The number of each publisher's latest message. */
  readonly heard: Map<string, number>
}

export class Messages {
  /** While this is set, a crash may lose messages, as it does until an upgrade from 0.9.0 is finished. */
  mayLose = false
  readonly #counts = { received: 0, lost: 0, kept: 0 }
  readonly #pairs: Array<Pair> = []
  readonly #problems: Array<string> = []
  readonly #urls: ReadonlyArray<string>
  #starts = 0
  #isCrashing = false

  constructor(urls: ReadonlyArray<string>) {
    this.#urls = urls
  }

  get figures(): ReadonlyArray<Figure> {
    return [
      info("messages, in order and without a repetition", this.#counts.received, ""),
      info("subscribers that stayed through a crash", this.#counts.kept, ""),
      info("messages that those have missed", this.#counts.lost, "")
    ]
  }

  /** Call it after each start of a replica. */
  async connect(replica: number): Promise<void> {
    const [url, name] = [this.#urls[replica]!, `n${replica}:${this.#starts++}`]
    const publisher = new StrictClient(`${name}:publisher`, url, this.#fail)
    const subscriber = new Redis(url, { retryStrategy: () => null, enableReadyCheck: false, connectTimeout: stallMs })
    const heard = new Map<string, number>()
    this.#pairs[replica] = { publisher, subscriber, heard }
    subscriber.on("error", () => {}).on("close", () => {
      if (!publisher.mayEnd) this.#fail(`${name} has closed its subscriber`)
    }).on("message", (_, message) => {
      const [from, n] = JSON.parse(message) as [string, number]
      const last = heard.get(from) ?? n - 1
      const isWrong = this.#isCrashing && this.mayLose ? n <= last : n !== last + 1
      if (isWrong) this.#fail(`${name} has got message ${n} of ${from} after ${last}`)
      heard.set(from, n)
      this.#counts.received++
      this.#counts.lost += n - last - 1
    })
    await subscriber.subscribe("news")
    const publish = async (): Promise<void> => {
      for (let n = 1; !publisher.mayEnd; n++) {
        await publisher.send(["publish", "news", JSON.stringify([publisher.name, n])])
        await sleep(10)
      }
    }
    void publish().catch((error: unknown) => publisher.mayEnd || publisher.noteFailure(error))
  }

  disconnect(replica: number): void {
    const { publisher, subscriber } = this.#pairs[replica]!
    publisher.close()
    subscriber.disconnect()
  }

  /** The others' subscribers must stay connected. */
  async throughCrash(owner: number, crash: () => Promise<void>): Promise<void> {
    this.#isCrashing = true
    this.disconnect(owner)
    await crash()
    const others = [...this.#urls.keys()].filter((i) => i !== owner)
    const aims = new Map(others.map((i) => this.#pairs[i]!).map((pair) => [pair, pair.publisher.answered + 3]))
    await this.#await("the publishers get replies", (pair) => pair.publisher.answered >= (aims.get(pair) ?? 0))
    const hasHeardAll = ({ heard }: Pair): boolean =>
      [...aims].every(([from, n]) => (heard.get(from.publisher.name) ?? 0) >= n)
    await this.#await("messages arrive again", (pair) => !aims.has(pair) || hasHeardAll(pair))
    this.#isCrashing = false
    this.#counts.kept += others.length
  }

  /** Waits until each subscriber has got a new message of each publisher. */
  async awaitProgress(): Promise<void> {
    const aims = this.#pairs.map(({ publisher }) => [publisher.name, publisher.answered + 2] as const)
    await this.#await("messages arrive", ({ heard }) => aims.every(([from, n]) => (heard.get(from) ?? 0) >= n))
  }

  readonly #fail = (problem: string): void => void this.#problems.push(problem)

  async #await(condition: string, isMet: (pair: Pair) => boolean): Promise<void> {
    await until(condition, stallMs, () => {
      if (this.#problems.length > 0) throw new Violation(this.#problems.slice(0, 10).join("\n"))
      return this.#pairs.every(isMet) || undefined
    })
  }
}
