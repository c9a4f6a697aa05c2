/** Writes what a session sends, and counts the unread bytes against the caller's share. */
import {
  beginError,
  beginResult,
  type Channel,
  defect,
  FrameKind,
  type RequestName,
  Sender
} from "@distkv/client/internal"
import type { Overloaded, ServiceError } from "@distkv/core"
import type { Ticket } from "../access/admission/Ticket.ts"

/** While less is unread, nothing is refused. */
const smallBytes = 64 * 1024

export interface RepliesOwner {
  /** The client has left too much unread. The session must end. */
  overflow(): void
  /** Everything is written. */
  emptied(): void
}

export class Replies {
  readonly sender: Sender
  /** Set whenever the client takes something. */
  hasMoved = false
  readonly #ticket: Ticket
  readonly #owner: RepliesOwner
  readonly #maxCurrentBytes: number
  #unread = 0
  #isFlushDue = false
  /** Streams that wait for room in the window. */
  #waiting = new Set<() => void>()

  constructor(channel: Channel, ticket: Ticket, maxCurrentBytes: number, owner: RepliesOwner) {
    this.#ticket = ticket
    this.#owner = owner
    this.#maxCurrentBytes = maxCurrentBytes
    this.sender = new Sender(channel, { wake: () => this.wake(), count: (bytes) => this.#count(bytes) })
  }

  /** True if the channel has written everything. */
  get isEmpty(): boolean {
    return this.#unread === 0 && !this.#isFlushDue
  }

  get isSmall(): boolean {
    return this.#unread <= smallBytes && !this.sender.hasLargeFrames
  }

  /** True if something waits for the client. */
  get isBehind(): boolean {
    return this.#unread > 0 || this.#waiting.size > 0
  }

  /** Sends a result. That of a read is refused if it does not fit the caller's share. */
  succeed(id: number, name: RequestName, result: unknown, isRead: boolean): Overloaded | null {
    beginResult(this.sender, id, name, result)
    const full = isRead ? this.refuseOpenFrame(false) : null
    if (full === null) this.sender.end()
    return full
  }

  fail(id: number, error: ServiceError): void {
    beginError(this.sender, id, error, this.#maxCurrentBytes)
    this.sender.end()
  }

  /** The answer of a call that has hit a bug, perhaps in the middle of its frame. */
  failWithDefect(id: number): void {
    this.sender.discard()
    this.sender.begin(FrameKind.Failure, id).utf8(defect.body)
    this.sender.end()
  }

  /** Discards the open frame if the caller has no room for it. */
  refuseOpenFrame(isLenient: boolean): Overloaded | null {
    const bytes = this.sender.frameBytes
    if (this.#unread + bytes <= smallBytes) return null
    const full = this.#ticket.take("replyBytes", bytes, isLenient)
    if (full === null) this.#ticket.give("replyBytes", bytes)
    else this.sender.discard()
    return full
  }

  /** Calls `goOn` once, when the window has room. */
  awaitRoom(goOn: () => void): void {
    this.#waiting.add(goOn)
  }

  withdraw(goOn: () => void): void {
    this.#waiting.delete(goOn)
  }

  takeAck(bytes: number): void {
    if (bytes > 0) this.hasMoved = true
    if (!this.sender.takeAck(bytes) || this.#waiting.size === 0) return
    const waiting = this.#waiting
    this.#waiting = new Set()
    for (const goOn of waiting) goOn()
  }

  /** Sends what there is at the end of this turn, and then tells the owner if nothing is left. */
  wake(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    process.nextTick(this.#flush)
  }

  readonly #flush = (): void => {
    this.sender.flush()
    this.#isFlushDue = false
    if (this.#unread === 0) this.#owner.emptied()
  }

  #count(bytes: number): void {
    this.#unread += bytes
    if (bytes > 0) {
      if (this.#ticket.take("replyBytes", bytes, true) !== null) this.#owner.overflow()
      return
    }
    this.hasMoved = true
    this.#ticket.give("replyBytes", -bytes)
    if (this.isEmpty) this.#owner.emptied()
  }
}
