/**
 * Connects all namespaces of one server to the other servers, with one outbox, one watch and one timer for heartbeats.
 * It closes when its last subscriber has left.
 */
import type { Entry } from "../../api/Keys.ts"
import { hasCode, makeWarn, pause, type Warn } from "../Failures.ts"
import type { AdapterStore } from "../Opening.ts"
import { decodeMessages, type Message, messageType } from "./Messages.ts"
import { Outbox } from "./Outbox.ts"

export interface ChannelSettings {
  readonly prefix: string
  readonly heartbeatInterval: number
}

/** The adapter of one namespace. */
export interface Subscriber {
  readonly uid: string
  onMessage(message: Message, offset: string): void
}

/** How long a namespace that closes waits for the outbox. */
const longestCloseMs = 5000

export class Channel {
  readonly outbox: Outbox
  readonly #kv: AdapterStore
  readonly #settings: ChannelSettings
  readonly #warn: Warn
  readonly #subscribers = new Map<string, Subscriber>()
  readonly #closed = new AbortController()
  readonly #heartbeats: ReturnType<typeof setInterval>
  #isWatching = false

  constructor(kv: AdapterStore, settings: ChannelSettings) {
    const { heartbeatInterval, prefix } = settings
    const warn = makeWarn(kv, prefix)
    this.#kv = kv
    this.#settings = settings
    // A server that closes after its store cannot say goodbye, which needs no warning.
    this.#warn = (effect, error) => this.isClosed && hasCode(error, "Shutdown") ? undefined : warn(effect, error)
    this.outbox = new Outbox(kv, prefix, this.#warn)
    this.#heartbeats = setInterval(() => this.#sendHeartbeats(), heartbeatInterval).unref()
    void this.#watch().then(() => clearInterval(this.#heartbeats))
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  subscribe(namespace: string, subscriber: Subscriber): void {
    this.#subscribers.set(namespace, subscriber)
    if (this.#isWatching) this.#greet(namespace, subscriber)
  }

  /** Resolves when the waiting messages are sent, or after `longestCloseMs`. */
  async unsubscribe(namespace: string, subscriber: Subscriber): Promise<void> {
    if (this.#subscribers.get(namespace) === subscriber) this.#subscribers.delete(namespace)
    if (this.#subscribers.size === 0) this.#closed.abort()
    const late = Promise.withResolvers<void>()
    const timer = setTimeout(late.resolve, longestCloseMs)
    await Promise.race([this.outbox.sending, late.promise])
    clearTimeout(timer)
  }

  /** The others answer a greeting with a heartbeat, so it is sent only once the watch has started. */
  #greet(namespace: string, { uid }: Subscriber): void {
    this.outbox.add({ type: messageType.greeting, uid, nsp: namespace })
  }

  #sendHeartbeats(): void {
    for (const [nsp, { uid }] of this.#subscribers) this.outbox.add({ type: messageType.heartbeat, uid, nsp })
  }

  /** Delivers messages until the channel or the store is closed. It never rejects. */
  async #watch(): Promise<void> {
    const { signal } = this.#closed
    let sinceRevision: number | undefined
    while (true) {
      try {
        for await (const message of this.#kv.watch({ prefix: this.#settings.prefix }, { signal, sinceRevision })) {
          if (signal.aborted) return
          sinceRevision = message.revision + 1
          if (message.type === "Started") this.#noteStart()
          if (message.type !== "Changes") continue
          for (const event of message.events) {
            if (event.type === "Put") this.#logFailure(() => this.#deliver(event.entry))
          }
        }
        return
      } catch (error) {
        if (signal.aborted || hasCode(error, "Shutdown")) return
        if (hasCode(error, "Compacted")) sinceRevision = undefined
        this.#warn(sinceRevision === undefined ? "messages may be missed" : "messages are delayed", error)
        await pause()
      }
    }
  }

  #noteStart(): void {
    this.#isWatching = true
    for (const [namespace, subscriber] of this.#subscribers) this.#greet(namespace, subscriber)
  }

  /** Reads batches, and the single messages that a server of 0.9.0 may write to the key of their namespace. */
  #deliver(entry: Entry): void {
    // Keys in deeper folders belong to an adapter with a longer prefix.
    if (entry.key.includes("/", this.#settings.prefix.length)) return
    for (const message of decodeMessages(entry.text())) {
      const subscriber = this.#subscribers.get(message.nsp ?? "")
      if (subscriber === undefined || (message.to ?? subscriber.uid) !== subscriber.uid) continue
      this.#logFailure(() => subscriber.onMessage(message, String(entry.modRevision)))
    }
  }

  #logFailure(handle: () => void): void {
    try {
      handle()
    } catch (error) {
      this.#warn("a message could not be handled", error)
    }
  }
}
