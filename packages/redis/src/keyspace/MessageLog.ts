/**
 * The latest published messages, numbered from 1. They are replicated with the keys, so that any owner can give a
 * replica those that it has missed (`docs/internals/decisions/0040-what-redis-clients-see-of-a-crash.md`).
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { MiB } from "../protocol/Limits.ts"
import { mismatch } from "./Effect.ts"

export interface Message {
  readonly channel: Bytes
  readonly isSharded: boolean
  /** Undefined if it is too large to keep. The channel still tells who has missed it. */
  readonly text: Bytes | undefined
}

type AddMessage = readonly [kind: "addMessage", number: number, at: number, flags: number, channel: Bytes, text: Bytes]

/** `skipMessages` gives a number to messages of which nothing is stored. */
export type MessageChange = AddMessage | readonly [kind: "skipMessages", number: number]

const Flag = { sharded: 1, withoutText: 2 } as const

export const keptMessageBytes: number = 2 * MiB
/** An image leaves older messages out, so that they do not stay on the disk for good. */
const keptMs = 60_000

export const isMessageChange = (change: readonly [string, ...ReadonlyArray<unknown>]): change is MessageChange =>
  change[0] === "addMessage" || change[0] === "skipMessages"

/** Its memory, with that of the strings and the record. */
export const measureMessage = (channel: Bytes, text: Bytes = ""): number => channel.length + text.length + 128

export const describeMessage = (number: number, at: number, { channel, isSharded, text }: Message): MessageChange => {
  const flags = (isSharded ? Flag.sharded : 0) | (text === undefined ? Flag.withoutText : 0)
  return ["addMessage", number, at, flags, channel, text ?? ""]
}

const toMessage = ({ 3: flags, 4: channel, 5: text }: AddMessage): Message => ({
  channel,
  isSharded: (flags & Flag.sharded) !== 0,
  text: (flags & Flag.withoutText) === 0 ? text : undefined
})

export class MessageLog {
  /** The number of the last message. */
  last = 0
  /** Their numbers follow each other, and end with `last`. */
  readonly #kept = new Map<number, AddMessage>()
  #bytes = 0

  apply(change: MessageChange): void {
    const number = change[1]
    if (!Number.isSafeInteger(number) || number <= this.last) mismatch()
    if (change[0] === "skipMessages" || number > this.last + 1) {
      this.#kept.clear()
      this.#bytes = 0
    }
    this.last = number
    if (change[0] === "skipMessages") return
    this.#kept.set(number, change)
    this.#bytes += measureMessage(change[4], change[5])
    while (this.#bytes > keptMessageBytes) {
      const oldest = this.#kept.get(number - this.#kept.size + 1)!
      this.#kept.delete(oldest[1])
      this.#bytes -= measureMessage(oldest[4], oldest[5])
    }
  }

  /** The messages after that number; undefined if some of them are not kept. */
  listAfter(number: number): Array<Message> | undefined {
    if (number < this.last - this.#kept.size) return undefined
    return Array.from({ length: this.last - number }, (_, i) => toMessage(this.#kept.get(number + 1 + i)!))
  }

  /** The changes that build the log for an image. */
  describe(now: number): Array<MessageChange> {
    const kept = [...this.#kept.values()]
    const recent = kept.slice(kept.findLastIndex(({ 2: at }) => now - at > keptMs) + 1)
    return recent.length > 0 || this.last === 0 ? recent : [["skipMessages", this.last]]
  }
}
