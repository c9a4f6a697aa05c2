/**
 * A connection as the owners know it. It keeps each request until it is answered, and the state with which another owner
 * can go on.
 */
import { mayWrite, waitsToPop } from "../commands/Table.ts"
import { isSubscribed, type Output, type ToOwner } from "../forwarding/Messages.ts"
import type { Request } from "../protocol/Bytes.ts"
import type { ClientState } from "../state/ClientState.ts"

export interface OwnerLink {
  /** Sends a message to the owner, or drops it if there is none. */
  readonly post: (message: ToOwner) => void
}

/** A read is repeated only this often, because it may be what makes the owners fail. */
const maxRepeats = 2

const measure = (request: Request): number => request.reduce((sum, { length }) => sum + length + 8, 0)

export class RemoteClient {
  /** The size of the unanswered requests. */
  bytes = 0
  /** False until the first request. Until then, only this replica changes the state. */
  hasBegun = false
  readonly #id: number
  readonly #link: OwnerLink
  /** As of the last answer. Null if only the owner knows it. */
  #state: ClientState | null
  readonly #unanswered: Array<Request> = []
  #isOpen = false
  #end: "none" | "ended" | "left" = "none"
  /** The owners that have failed with the oldest unanswered request. */
  #losses = 0

  constructor(id: number, state: ClientState, link: OwnerLink) {
    this.#id = id
    this.#state = state
    this.#link = link
  }

  /** The number of unanswered requests. */
  get size(): number {
    return this.#unanswered.length
  }

  /** Changes the state before the first request. The owner learns of the client, so that `CLIENT LIST` shows it. */
  greet(settings: ClientState): void {
    this.close()
    this.#state = { ...this.#state, ...settings }
    this.#open()
  }

  add(request: Request): void {
    if (!this.#isOpen) this.#open()
    this.hasBegun = true
    this.#unanswered.push(request)
    this.bytes += measure(request)
    this.#link.post({ _tag: "Request", id: this.#id, texts: request })
  }

  /** The client sends no more. If it `hasLeft`, it takes no element any more. */
  end(hasLeft: boolean): void {
    this.#end = hasLeft ? "left" : "ended"
    this.#link.post({ _tag: "End", id: this.#id, hasLeft })
  }

  reportRead(bytes: number): void {
    if (this.#isOpen) this.#link.post({ _tag: "Read", id: this.#id, bytes })
  }

  close(): void {
    if (this.#isOpen) this.#link.post({ _tag: "Close", id: this.#id })
    this.#isOpen = false
  }

  takeOutput({ answered, state }: Output): void {
    if (state !== undefined) this.#state = state
    for (const request of this.#unanswered.splice(0, answered)) this.bytes -= measure(request)
    this.#losses = 0
  }

  /** Takes the state from an owner's `Goodbye`. */
  takeState(state: ClientState): void {
    if (this.hasBegun) this.#state = state
  }

  /**
   * Returns whether the connection can go on. After an end without a `Goodbye`, a write may or may not have happened,
   * and only a closed connection says that.
   */
  loseOwner(isOrderly: boolean): boolean {
    const state = this.#state
    if (state === null) return false
    if (isOrderly) return true
    return (this.size === 0 || ++this.#losses <= maxRepeats) && !isSubscribed(state) && !this.#unanswered.some(mayWrite)
  }

  /** Returns whether the connection can go on. A subscriber that may have missed messages cannot, so that it knows. */
  joinOwner(isSeamless: boolean): boolean {
    if (!this.#isOpen) return true
    if (!isSeamless && isSubscribed(this.#state!)) return false
    // Its pop would take an element that was pushed long after it had gone.
    const pop = this.#end === "none" ? -1 : this.#unanswered.findIndex(waitsToPop)
    if (pop >= 0) { for (const request of this.#unanswered.splice(pop)) this.bytes -= measure(request) }
    this.#open()
    for (const texts of this.#unanswered) this.#link.post({ _tag: "Request", id: this.#id, texts })
    if (this.#end !== "none") this.end(true)
    return true
  }

  #open(): void {
    this.#isOpen = true
    this.#link.post({ _tag: "Open", id: this.#id, state: this.#state! })
  }
}
