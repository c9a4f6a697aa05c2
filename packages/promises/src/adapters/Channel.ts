/** Publish and subscribe on one key: publishing sets it, and a watch delivers. Messages are JSON with binary data. */
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import type { WatchEvent } from "../api/Watch.ts"
import { findSurroundings } from "./Surroundings.ts"

export interface Subscriber {
  /** All later messages will arrive. It is called again after a failure of the watch. */
  readonly onStart: () => void
  readonly onMessage: (message: unknown, revision: number) => void
}

/** Bytes become a text that begins with this and `b`. A text that begins with it anyway gets this and `t` in front. */
const mark = "\0"

function markBytes(this: Record<string, unknown>, name: string, value: unknown): unknown {
  if (typeof value === "string") return value.startsWith(mark) ? `${mark}t${value}` : value
  // `value` is the result of `toJSON`, which a Buffer has.
  const given = this[name]
  const isBuffer = Object.prototype.toString.call(given) === "[object ArrayBuffer]"
  const view = isBuffer ? new Uint8Array(given as ArrayBuffer) : given
  if (!ArrayBuffer.isView(view)) return value
  return `${mark}b${Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString("base64")}`
}

const restoreBytes = (_: string, value: unknown): unknown => {
  if (typeof value !== "string" || !value.startsWith(mark)) return value
  return value[1] === "b" ? Buffer.from(value.slice(2), "base64") : value.slice(2)
}

const hasCode = (error: unknown, code: DistKvError["code"]): boolean =>
  error instanceof DistKvError && error.code === code

export class Channel {
  readonly #kv: DistKv
  readonly #key: string
  readonly #closed = new AbortController()
  #lastWarning = ""

  constructor(kv: DistKv, key: string) {
    this.#kv = kv
    this.#key = key
  }

  /** Returns the message's revision. The key of a channel that is no longer used expires. */
  async publish(message: unknown): Promise<number> {
    try {
      const { revision } = await this.#kv.set(this.#key, JSON.stringify(message, markBytes), { ttl: "1m" })
      this.#lastWarning = ""
      return revision
    } catch (error) {
      if (!this.#closed.signal.aborted) this.#warn("a message may not have reached the other servers", error)
      throw error
    }
  }

  /** Delivers messages until the channel or the store is closed. It never rejects. */
  async subscribe(subscriber: Subscriber): Promise<void> {
    const { signal } = this.#closed
    let sinceRevision: number | undefined
    while (true) {
      try {
        for await (const message of this.#kv.watch({ key: this.#key }, { signal, sinceRevision })) {
          if (signal.aborted) return
          sinceRevision = message.revision + 1
          if (message.type === "Started") subscriber.onStart()
          if (message.type === "Changes") { for (const event of message.events) this.#deliver(event, subscriber) }
        }
        return
      } catch (error) {
        if (signal.aborted || hasCode(error, "Shutdown")) return
        if (hasCode(error, "Compacted")) sinceRevision = undefined
        this.#warn(sinceRevision === undefined ? "messages may be missed" : "messages are delayed", error)
        await new Promise((resolve) => void setTimeout(resolve, 250).unref())
      }
    }
  }

  close(): void {
    this.#closed.abort()
  }

  #deliver(event: WatchEvent, { onMessage }: Subscriber): void {
    try {
      if (event.type === "Put") onMessage(JSON.parse(event.entry.text(), restoreBytes), event.entry.modRevision)
    } catch (error) {
      this.#warn("a message could not be handled", error)
    }
  }

  /** An outage gives one line, not one for each message. */
  #warn(effect: string, error: unknown): void {
    const kind = `${effect} ${error instanceof DistKvError ? error.code : String(error)}`
    if (kind === this.#lastWarning) return
    this.#lastWarning = kind
    findSurroundings(this.#kv).warn(`${JSON.stringify(this.#key)}: ${effect}: ${String(error)}`)
  }
}
