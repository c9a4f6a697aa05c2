/**
 * Collects the messages of a batch, and adds them to its effects. A full disk has no room for them. The journal then
 * notes once that messages are missing, so that no replica takes its subscribers for complete.
 */
import type { Keyspace } from "../keyspace/Keyspace.ts"
import { describeMessage, keptMessageBytes, measureMessage, type Message } from "../keyspace/MessageLog.ts"
import type { Bytes } from "../protocol/Bytes.ts"

/**
 * - `none`: A member may be too old to read them.
 * - `heard`: Those that have a subscriber.
 * - `all`: A replica is away, so the owner does not know all subscriptions.
 */
export type KeptMessages = "none" | "heard" | "all"

const mostTextBytes = keptMessageBytes / 4
const mostBatchBytes = keptMessageBytes / 2

export class MessageKeeper {
  kept: KeptMessages = "none"
  /** The size of the batch's messages. Beyond `mostBatchBytes`, none of them is stored. */
  bytes = 0
  /** True from the note about a full disk until that has room again. */
  isInterrupted = false
  /** True if the running request has published a message to keep, which is no keyspace notification. */
  hasPublished = false
  readonly #keyspace: Keyspace
  #messages: Array<Message & { readonly isEvent: boolean }> = []
  /** The running request has added the messages from this index on. */
  #requestStart = 0
  #hasOverflow = false
  #isDiskFull = false

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace
  }

  /** The number of the last stored message. */
  get position(): number {
    return this.#keyspace.messages.last
  }

  beginBatch(kept: KeptMessages, isDiskFull: boolean): void {
    this.kept = kept
    this.#isDiskFull = isDiskFull
    this.isInterrupted &&= isDiskFull
  }

  add(channel: Bytes, given: Bytes, kind: "plain" | "sharded" | "event", isHeard: boolean): void {
    if (this.kept === "none" || (this.kept === "heard" && !isHeard) || this.isInterrupted) return
    const text = given.length > mostTextBytes ? undefined : given
    this.hasPublished ||= kind !== "event"
    this.bytes += measureMessage(channel, text)
    if (this.bytes > mostBatchBytes) this.#hasOverflow = true
    else this.#messages.push({ channel, text, isSharded: kind === "sharded", isEvent: kind === "event" })
  }

  /** Takes back what the running request has added. */
  discard(which: "events" | "all"): void {
    const added = this.#messages.splice(this.#requestStart)
    if (which === "all") this.hasPublished = false
    else for (const message of added) if (!message.isEvent) this.#messages.push(message)
  }

  /** Returns `hasPublished`. */
  endRequest(): boolean {
    const { hasPublished } = this
    this.hasPublished = false
    this.#requestStart = this.#messages.length
    return hasPublished
  }

  endBatch(mustStore: boolean): void {
    if (this.bytes === 0) return
    if (mustStore) this.#store()
    this.#messages = []
    this.bytes = this.#requestStart = 0
    this.#hasOverflow = false
  }

  #store(): void {
    const keyspace = this.#keyspace
    if (this.#hasOverflow || (this.#isDiskFull && this.#messages.length > 0)) {
      this.isInterrupted = this.#isDiskFull
      return keyspace.changeMessages(["skipMessages", this.position + 1])
    }
    for (const one of this.#messages) keyspace.changeMessages(describeMessage(this.position + 1, keyspace.now, one))
  }
}
