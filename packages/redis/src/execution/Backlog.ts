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
 * All wait only briefly, because the replica then closes those who read nothing. A replica of 0.5.0 would not, and
 * confirms nothing. So for it, only the first and the last row apply, and every client counts as a subscriber.
 */
import { confirmBytes, maxUnreadBytes, readStepBytes, unreadLimitOf } from "../connections/Limits.ts"

/** One client's part. */
export interface Unread {
  bytes: number
  /** The part of `bytes` that is in buffers which count for other clients. */
  sharedBytes: number
  /** It has got a message since it last had read everything. */
  isSubscriber: boolean
}

/** A `sharedMessage` is one whose buffer already counts for another client. */
export type OutputKind = "reply" | "message" | "sharedMessage"

/** A client with less unread output is keeping up. */
const laggingBytes = 4 * readStepBytes

/** A replica reports reading in steps, so an idle client may seem to have almost one of them unread. */
export const weigh = ({ bytes, sharedBytes }: Unread): number => Math.max(bytes - sharedBytes - readStepBytes, 0)

export class Backlog {
  /** With so much unread output, a client's requests wait, and a message closes it. */
  readonly maxUnreadBytes: number
  readonly #ownBytes: number
  readonly #replicaBytes: number | undefined
  readonly #weights = { replies: 0, subscribers: 0 }
  /** The size of all output so far, and of the part that the replica has got. */
  #sentBytes = 0
  #confirmedBytes = 0
  #outputs = 0
  /** For each unconfirmed batch: the number of its first `Output`, and `#sentBytes` at its end. */
  readonly #batches: Array<{ readonly output: number; readonly bytes: number }> = []

  /** The two sizes are the `clientBytes` of this node and of the replica, if that has told it. */
  constructor(ownBytes: number, replicaBytes: number | undefined) {
    this.#ownBytes = ownBytes
    this.#replicaBytes = replicaBytes
    this.maxUnreadBytes = replicaBytes === undefined ? maxUnreadBytes : unreadLimitOf(replicaBytes)
  }

  get isCongested(): boolean {
    const limit = Math.max(this.#ownBytes / 8, confirmBytes)
    return this.#replicaBytes !== undefined && this.#sentBytes - this.#confirmedBytes > limit
  }

  /** True while a subscriber has to be closed. */
  get isOverfull(): boolean {
    return this.#weights.subscribers > Math.min(this.#ownBytes, this.#replicaBytes ?? Infinity)
  }

  /** Whether a client's next request must wait because of the output for all. */
  holdsBack({ bytes }: Unread): boolean {
    const limit = (this.#replicaBytes ?? Infinity) / (bytes < laggingBytes ? 1 : 8)
    return this.#weights.replies > limit || this.isCongested
  }

  add(unread: Unread, bytes: number, kind: OutputKind): void {
    this.#count(unread, -1)
    unread.bytes += bytes
    if (kind === "sharedMessage") unread.sharedBytes += bytes
    else this.#sentBytes += bytes
    unread.isSubscriber ||= kind !== "reply" || this.#replicaBytes === undefined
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
  noteOutput(): void {
    this.#outputs++
    if (this.#replicaBytes === undefined || this.#batches.at(-1)?.bytes === this.#sentBytes) return
    this.#batches.push({ output: this.#outputs, bytes: this.#sentBytes })
  }

  /** The replica has got so many `Output`s. */
  confirm(outputs: number): void {
    const batches = this.#batches
    while (batches.length > 0 && batches[0]!.output <= outputs) this.#confirmedBytes = batches.shift()!.bytes
  }

  #count(unread: Unread, sign: 1 | -1): void {
    this.#weights[unread.isSubscriber ? "subscribers" : "replies"] += sign * weigh(unread)
  }
}
