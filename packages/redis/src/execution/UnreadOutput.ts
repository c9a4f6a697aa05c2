/**
 * The output for one replica that its clients have not read, and what follows from its size.
 *
 *     this                              above                                      has this effect
 *     the output of a client            `unreadLimitOf`                            Its requests wait.
 *     the replies for all               an eighth of the replica's `clientBytes`   Those who lag behind wait.
 *     the replies for all               the replica's `clientBytes`                All wait.
 *     what has not reached the replica  an eighth of the owner's `clientBytes`     All wait, and so do publishers.
 *     the output of the subscribers     the smaller `clientBytes` of the two       The largest is closed.
 *
 * All wait only briefly, because the replica then closes those who read nothing.
 */
import { confirmBytes, readStepBytes, unreadLimitOf } from "../connections/Limits.ts"
import type { Confirm } from "../forwarding/Messages.ts"
import { SentOutputs } from "./SentOutputs.ts"

/** One client's part. */
export interface Unread {
  bytes: number
  /** The part of `bytes` that is in buffers which count for other clients. */
  sharedBytes: number
  /** What its next `Output` adds to the packet. */
  unsentBytes: number
  /** It has got a message since it last had read everything. */
  isSubscriber: boolean
}

/** A `sharedMessage` is one whose buffer already counts for another client. */
export type OutputKind = "reply" | "message" | "sharedMessage"

/** A client with less unread output is keeping up. */
const laggingBytes = 4 * readStepBytes

/** A replica reports reading in steps, so an idle client may seem to have almost one of them unread. */
export const weigh = ({ bytes, sharedBytes }: Unread): number => Math.max(bytes - sharedBytes - readStepBytes, 0)

export class UnreadOutput {
  /** With so much unread output, a client's requests wait, and a message closes it. */
  readonly maxUnreadBytes: number
  readonly #ownBytes: number
  readonly #replicaBytes: number
  readonly #weights = { replies: 0, subscribers: 0 }
  /** The size of the output that the replica has not got, in all and for each `Output`. */
  #travellingBytes = 0
  readonly #outputs = new SentOutputs<number>()

  /** The two sizes are the `clientBytes` of this node and of the replica. */
  constructor(ownBytes: number, replicaBytes: number) {
    this.#ownBytes = ownBytes
    this.#replicaBytes = replicaBytes
    this.maxUnreadBytes = unreadLimitOf(replicaBytes)
  }

  get isCongested(): boolean {
    return this.#travellingBytes > Math.max(this.#ownBytes / 8, confirmBytes)
  }

  /** True while a subscriber has to be closed. */
  get isOverfull(): boolean {
    return this.#weights.subscribers > Math.min(this.#ownBytes, this.#replicaBytes)
  }

  /** Whether a client's next request must wait because of the output for all. */
  holdsBack({ bytes }: Unread): boolean {
    const limit = this.#replicaBytes / (bytes < laggingBytes ? 1 : 8)
    return this.#weights.replies > limit || this.isCongested
  }

  add(unread: Unread, bytes: number, kind: OutputKind): void {
    this.#count(unread, -1)
    unread.bytes += bytes
    if (kind === "sharedMessage") unread.sharedBytes += bytes
    else {
      unread.unsentBytes += bytes
      this.#travellingBytes += bytes
    }
    unread.isSubscriber ||= kind !== "reply"
    this.#count(unread, 1)
  }

  /** Which part of its output the client has read is not known, so the shared one shrinks in proportion. */
  remove(unread: Unread, bytes: number): void {
    const left = Math.max(unread.bytes - bytes, 0)
    this.#count(unread, -1)
    unread.sharedBytes = left === 0 ? 0 : Math.ceil(unread.sharedBytes * left / unread.bytes)
    unread.bytes = left
    unread.isSubscriber &&= left >= readStepBytes
    this.#count(unread, 1)
  }

  /** Call it for each `Output` at the end of a batch. */
  noteOutput(unread: Unread, isEarly: boolean): void {
    this.#outputs.add(unread.unsentBytes, isEarly)
    unread.unsentBytes = 0
  }

  confirm(message: Confirm): void {
    this.#outputs.confirm(message, (bytes) => this.#travellingBytes -= bytes)
  }

  /** The channel has closed, so no publisher waits for it any more. */
  close(): void {
    this.#travellingBytes = 0
  }

  #count(unread: Unread, sign: 1 | -1): void {
    if (unread.isSubscriber) this.#weights.subscribers += sign * weigh(unread)
    else this.#weights.replies += sign * weigh(unread)
  }
}
