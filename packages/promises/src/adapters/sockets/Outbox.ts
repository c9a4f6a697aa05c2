/** Sends the messages of one server in order. Those that come while a commit is under way share the next one. */
import { hasCode, pause, type Warn } from "../Failures.ts"
import { toKeyPart } from "../Keys.ts"
import type { AdapterStore } from "../Opening.ts"
import { findSurroundings } from "../Surroundings.ts"
import { encodeMessage, markSingle, type Message } from "./Messages.ts"
import { batchKeyPart, messageTtlMs, type OlderServers } from "./OlderServers.ts"

interface Outgoing {
  readonly namespace: string
  readonly json: string
}

/** Lengths are in characters, each of which takes up to three bytes. */
const batchLength = 256 * 1024
const mostWaitingLength = 64 * 1024 * 1024
/** So many single messages are on their way together, which is far below a caller's quota of waiting writes. */
const singlesAtOnce = 256
const attemptsWhenOverloaded = 20

const lost = "a message may not have reached the other servers"

export class Outbox {
  /** Resolves when no message is left; null while there is none. It never rejects. */
  sending: Promise<void> | null = null
  readonly #kv: AdapterStore
  readonly #prefix: string
  readonly #older: OlderServers
  readonly #warn: Warn
  readonly #waiting: Array<Outgoing> = []
  #waitingLength = 0

  constructor(kv: AdapterStore, prefix: string, older: OlderServers, warn: Warn) {
    this.#kv = kv
    this.#prefix = prefix
    this.#older = older
    this.#warn = warn
  }

  /** Encodes the message at once, so the caller may change its data afterwards. Failures are logged. */
  add(namespace: string, message: Message): void {
    if (this.#waitingLength > mostWaitingLength) return this.#warn(lost, "64 MiB of messages wait for the store")
    try {
      const json = encodeMessage(message)
      this.#waiting.push({ namespace, json })
      this.#waitingLength += json.length
    } catch (error) {
      return this.#warn(lost, error)
    }
    if (this.sending === null) findSurroundings(this.#kv).delayClose(this.sending = this.#sendAll())
  }

  /** Sends an encoded message in the form that older servers read. */
  sendSingle({ json, namespace }: Outgoing, ttl: number = messageTtlMs): Promise<void> {
    return this.#write(toKeyPart(namespace), markSingle(json), ttl).catch((error) => this.#warn(lost, error))
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await this.#older.searched
      if (this.#older.arePresent) await Promise.all(this.#take(singlesAtOnce).map((one) => this.sendSingle(one)))
      else await this.#sendBatch(this.#take(Infinity))
    }
    this.sending = null
  }

  /** Removes the oldest messages that fit a batch, and at least one. */
  #take(most: number): ReadonlyArray<Outgoing> {
    let length = 0
    let count = 0
    for (const { json } of this.#waiting) {
      if (count === most || (count > 0 && length + json.length > batchLength)) break
      length += json.length
      count++
    }
    this.#waitingLength -= length
    return this.#waiting.splice(0, count)
  }

  async #sendBatch(batch: ReadonlyArray<Outgoing>): Promise<void> {
    try {
      await this.#write(batchKeyPart, `[${batch.map(({ json }) => json).join()}]`, messageTtlMs)
    } catch (error) {
      if (batch.length === 1 || !hasCode(error, "InvalidRequest")) return this.#warn(lost, error)
      // The store's `maxValueBytes` is below the default.
      await this.#sendBatch(batch.slice(0, batch.length >> 1))
      await this.#sendBatch(batch.slice(batch.length >> 1))
    }
  }

  async #write(keyPart: string, value: string, ttl: number): Promise<void> {
    for (let attempt = 1;; attempt++) {
      try {
        return void await this.#kv.set(this.#prefix + keyPart, value, { ttl })
      } catch (error) {
        if (!hasCode(error, "Overloaded") || attempt === attemptsWhenOverloaded) throw error
        await pause()
      }
    }
  }
}
