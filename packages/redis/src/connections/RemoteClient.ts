/**
 * A connection as the owners know it. It numbers its requests from 1, keeps each until it is answered, and sends them
 * to one owner after another (`docs/internals/decisions/0032-replies-are-stored-with-writes.md`).
 */
import { mayWrite, waitsToPop } from "../commands/Table.ts"
import { announced, type Output, type Text, type ToOwner } from "../forwarding/Messages.ts"
import { outline, type RawRequest, releaseRequest } from "../protocol/RawRequest.ts"
import type { ClientState } from "../state/ClientState.ts"
import { KnownState, measureRequest } from "./KnownState.ts"
import { maxLosses } from "./Limits.ts"

export interface OwnerLink {
  /** Sends a message to the owner, or drops it if there is none. */
  readonly post: (message: ToOwner<Text>) => void
  /** False without an owner, and while it registers this replica's run. */
  readonly takesRequests: () => boolean
}

/** A prefix, and the queue's name in base64. Under other prefixes, too many ordinary names look like that. */
const workerName = /^(?:\{?bull\}?:[A-Za-z\d+/]+=*|.+:[A-Za-z\d+/]+=+|.+:[A-Za-z\d+/]+=*:w:.+)$/

export class RemoteClient {
  /** The size of the unanswered requests. */
  bytes = 0
  /** False until the first request. Until then, only this replica changes the state. */
  hasBegun = false
  /** True for a subscriber that may have missed messages. It must be closed once its requests are answered. */
  hasGap = false
  readonly state: KnownState = new KnownState()
  readonly #id: number
  readonly #link: OwnerLink
  readonly #unanswered: Array<RawRequest> = []
  /** The numbers of the last request that this owner has got, and of those that `Open` names. */
  readonly #last = { sent: 0, answered: 0, inDoubt: 0 }
  #isOpen = false
  #end: { hasLeft: boolean; isSent: boolean } | null = null
  /** The owners that have failed with the oldest unanswered request. */
  #losses = 0

  constructor(id: number, state: ClientState, link: OwnerLink) {
    this.#id = id
    this.#link = link
    this.state.replace(state)
  }

  /** The number of unanswered requests. */
  get size(): number {
    return this.#unanswered.length
  }

  /** True if the client waits for a job, or has the name of a worker of Bull or BullMQ, such as `bull:bWFpbHM=`. */
  get isWorker(): boolean {
    return this.#unanswered.map(outline).some(waitsToPop) || workerName.test(this.state.read().name ?? "")
  }

  /** True if an earlier owner may have executed an unanswered request that can write. */
  get mayHaveWritten(): boolean {
    return this.#unanswered.slice(0, Math.max(0, this.#last.inDoubt - this.#last.answered)).map(outline).some(mayWrite)
  }

  /** Changes the state before the first request. The owner learns of the client, so that `CLIENT LIST` shows it. */
  greet(settings: ClientState): void {
    this.close()
    this.state.replace({ ...this.state.read(), ...settings })
    this.#open()
  }

  add(request: RawRequest): void {
    if (!this.#isOpen) this.#open()
    this.hasBegun = true
    this.#unanswered.push(request)
    this.bytes += measureRequest(request)
    this.send()
  }

  /** The client sends no more. If it `hasLeft`, it takes no element any more. */
  end(hasLeft: boolean): void {
    this.#end ??= { hasLeft, isSent: false }
    this.send()
  }

  /** Sends what the owner has not got yet, if it is ready for that. */
  send(): void {
    const id = this.#id
    const last = this.#last
    const end = this.#end
    if (!this.#isOpen || !this.#link.takesRequests()) return
    for (; last.sent < last.answered + this.size; last.sent++) {
      const texts = this.#unanswered[last.sent - last.answered]!
      // It would take an element that was pushed long after its client had gone.
      if (end?.hasLeft === true && waitsToPop(outline(texts))) break
      this.#link.post({ _tag: "Request", id, texts })
    }
    if (end?.isSent !== false) return
    end.isSent = true
    this.#link.post({ _tag: "End", id, hasLeft: end.hasLeft })
  }

  reportRead(bytes: number): void {
    if (this.#isOpen) this.#link.post({ _tag: "Read", id: this.#id, bytes })
  }

  close(): void {
    if (this.#isOpen) this.#link.post({ _tag: "Close", id: this.#id })
    this.#isOpen = false
  }

  takeOutput(output: Output<Text>): void {
    const requests = this.#unanswered.splice(0, output.answered)
    for (const request of requests) this.bytes -= measureRequest(request)
    this.state.update(output, requests)
    // A request in doubt may be answered from the journal while it is still waiting for its packet.
    if (this.#last.answered >= this.#last.inDoubt) requests.forEach(releaseRequest)
    this.#last.answered += output.answered
    this.#last.sent = Math.max(this.#last.sent, this.#last.answered)
    this.hasGap ||= output.hasGap === true
    this.#losses = 0
  }

  /**
   * Takes the state from an owner's `Goodbye`. Only an answered request proves that the owner has got the whole
   * greeting, so until then this replica's state is the newer one (I213).
   */
  takeState(state: ClientState): void {
    if (this.#last.answered > 0) this.state.replace(state)
  }

  /** Returns whether the connection can go on. Without a `Goodbye`, the requests that were sent may have run. */
  loseOwner(isOrderly: boolean): boolean {
    const last = this.#last
    if (!isOrderly) {
      if (last.sent > last.answered && ++this.#losses >= maxLosses) return false
      last.inDoubt = Math.max(last.inDoubt, last.sent)
    }
    last.sent = last.answered
    return true
  }

  /** `hasLeft` says that the client's input has ended. */
  joinOwner(hasLeft: boolean): void {
    if (!this.#isOpen) return
    this.#end &&= { hasLeft, isSent: false }
    this.#open()
    this.send()
  }

  #open(): void {
    const { answered, inDoubt } = this.#last
    const numbers = this.hasBegun && { answered, inDoubt, hasGap: this.hasGap, ...announced.open }
    this.#isOpen = true
    this.#link.post({ _tag: "Open", id: this.#id, state: this.state.read(), ...numbers })
  }
}
