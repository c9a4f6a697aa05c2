/**
 * A replica's channel to an owner, from its `Welcome` on. The messages of one turn of the event loop form one packet.
 */
import { isPlainRead } from "../commands/Table.ts"
import type { Channel } from "../forwarding/Channels.ts"
import type { Output, Text, ToOwner } from "../forwarding/Messages.ts"
import { encodePacket } from "../forwarding/Packets.ts"
import { outline } from "../protocol/RawRequest.ts"
import { confirmBytes } from "./Limits.ts"

const isRead = (message: ToOwner<Text>): boolean => message._tag === "Request" && isPlainRead(outline(message.texts))

export class OwnerChannel {
  readonly channel: Channel
  /** False while the owner registers this replica's run. */
  takesRequests = false
  readonly #onDue: () => void
  readonly #outbox: Array<ToOwner<Text>> = []
  /** The `Output`s that have arrived, and the size of those that the owner was not told of. */
  readonly #outputs = { count: 0, early: 0, isConfirmed: true, bytes: 0 }
  /** The term that the owner was last told. */
  #term: number | null = null

  /** `onDue` asks for a call of `sendPacket`. */
  constructor(channel: Channel, onDue: () => void) {
    this.channel = channel
    this.#onDue = onDue
  }

  post(message: ToOwner<Text>): void {
    if (this.#outbox.push(message) === 1) this.#onDue()
  }

  /** The next packet confirms it. */
  noteOutput({ close, isEarly }: Output<Text>, bytes: number): void {
    const outputs = this.#outputs
    outputs[isEarly === true ? "early" : "count"]++
    outputs.isConfirmed = false
    outputs.bytes += bytes
    // The owner may be waiting for this, and it also counts what it has dropped for a client that it closes.
    if (outputs.bytes >= confirmBytes || close !== undefined) this.#onDue()
  }

  /** `term` must have been read just now, since it proves something only about requests that had arrived by then. */
  sendPacket(term: number | null): void {
    const [messages, outputs] = [this.#outbox.splice(0), this.#outputs]
    const { count, early, isConfirmed } = outputs
    if (!isConfirmed) messages.push({ _tag: "Confirm", outputs: count, earlyOutputs: early || undefined })
    outputs.isConfirmed = true
    outputs.bytes = 0
    if (term !== this.#term) messages.push({ _tag: "Term", term: this.#term = term })
    if (messages.some(isRead)) messages.unshift({ _tag: "Reads" })
    this.channel.send(encodePacket(messages))
  }
}
