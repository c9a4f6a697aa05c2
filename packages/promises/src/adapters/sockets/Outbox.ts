/** Sends the messages of one server in order. Those that come while a commit is under way share the next one. */
import { hasCode, pause, type Warn } from "../Failures.ts"
import type { AdapterStore } from "../Opening.ts"
import { findSurroundings } from "../Surroundings.ts"
import { encodeMessage, type Message } from "./Messages.ts"

/** The key of all batches, below the prefix. No namespace has this key, since their keys escape the `#`. */
const batchKeyPart = "#all"
const batchTtlMs = 60_000
/** Lengths are in characters, each of which takes up to three bytes. */
const batchLength = 256 * 1024
const mostWaitingLength = 64 * 1024 * 1024
const attemptsWhenOverloaded = 20

const lost = "a message may not have reached the other servers"

export class Outbox {
  /** Resolves when no message is left; null while there is none. It never rejects. */
  sending: Promise<void> | null = null
  readonly #kv: AdapterStore
  readonly #prefix: string
  readonly #warn: Warn
  readonly #waiting: Array<string> = []
  #waitingLength = 0

  constructor(kv: AdapterStore, prefix: string, warn: Warn) {
    this.#kv = kv
    this.#prefix = prefix
    this.#warn = warn
  }

  /** Encodes the message at once, so the caller may change its data afterwards. Failures are logged. */
  add(message: Message): void {
    if (this.#waitingLength > mostWaitingLength) return this.#warn(lost, "64 MiB of messages wait for the store")
    try {
      const json = encodeMessage(message)
      this.#waiting.push(json)
      this.#waitingLength += json.length
    } catch (error) {
      return this.#warn(lost, error)
    }
    if (this.sending === null) findSurroundings(this.#kv).delayClose(this.sending = this.#sendAll())
  }

  async #sendAll(): Promise<void> {
    // The caller may be in a loop. Without this wait, its first message would take a commit of its own.
    await Promise.resolve()
    while (this.#waiting.length > 0) await this.#sendBatch(this.#take())
    this.sending = null
  }

  /** Removes the oldest messages that fit a batch, and at least one. */
  #take(): ReadonlyArray<string> {
    let length = 0
    let count = 0
    for (const json of this.#waiting) {
      if (count > 0 && length + json.length > batchLength) break
      length += json.length
      count++
    }
    this.#waitingLength -= length
    return this.#waiting.splice(0, count)
  }

  async #sendBatch(batch: ReadonlyArray<string>): Promise<void> {
    try {
      await this.#write(`[${batch.join()}]`)
    } catch (error) {
      if (batch.length === 1 || !hasCode(error, "InvalidRequest")) return this.#warn(lost, error)
      // The store's `maxValueBytes` is below the default.
      await this.#sendBatch(batch.slice(0, batch.length >> 1))
      await this.#sendBatch(batch.slice(batch.length >> 1))
    }
  }

  async #write(value: string): Promise<void> {
    for (let attempt = 1;; attempt++) {
      try {
        return void await this.#kv.set(this.#prefix + batchKeyPart, value, { ttl: batchTtlMs })
      } catch (error) {
        if (!hasCode(error, "Overloaded") || attempt === attemptsWhenOverloaded) throw error
        await pause()
      }
    }
  }
}
