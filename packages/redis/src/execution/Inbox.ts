/** Reads the replicas' packets. During a commit, it keeps back what would change more than a client's queue. */
import type { Engine } from "../engine/Engine.ts"
import type { ToOwner } from "../forwarding/Messages.ts"
import { decodePacket } from "../forwarding/Packets.ts"
import type { Clients } from "./Clients.ts"

/** A packet from a replica, or null when its channel has closed. */
export type Input = readonly [channel: number, packet: Uint8Array | null]

export class Inbox {
  isAskedToResign = false
  readonly #clients: Clients
  readonly #engine: () => Engine
  /** The term that came with the latest requests of each channel. It was read after all earlier ones too. */
  readonly #terms = new Map<number, number | null>()
  readonly #deferred: Array<readonly [channel: number, message: ToOwner | null]> = []
  /** The clients with a deferred message. Their later ones must not overtake it. */
  readonly #deferredIds = new Set<number>()

  constructor(clients: Clients, engine: () => Engine) {
    this.#engine = engine
    this.#clients = clients
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0
  }

  termOf(channel: number): number | null {
    return this.#terms.get(channel) ?? null
  }

  take(inputs: ReadonlyArray<Input>, now: number, { isCommitting }: { isCommitting: boolean }): void {
    if (!isCommitting && this.hasDeferred) {
      this.#deferredIds.clear()
      for (const [channel, message] of this.#deferred.splice(0)) this.#deliver(channel, message, now)
    }
    for (const { 0: channel, 1: packet } of inputs) {
      for (const message of packet === null ? [null] : decodePacket(packet) as ReadonlyArray<ToOwner>) {
        if (isCommitting && message?._tag === "Request") this.#engine().noteWaiting(message.texts)
        if (!isCommitting || !this.#mustWait(channel, message)) this.#deliver(channel, message, now)
        else {
          this.#deferred.push([channel, message])
          if (message !== null && "id" in message) this.#deferredIds.add(message.id)
        }
      }
    }
  }

  #mustWait(channel: number, message: ToOwner | null): boolean {
    if (message?._tag !== "Request" && message?._tag !== "Read") {
      return message?._tag !== "Confirm" && message?._tag !== "Term" && message?._tag !== "Reads"
    }
    return this.#deferredIds.has(message.id) || !this.#clients.takesRequests(channel, message.id)
  }

  #deliver(channel: number, message: ToOwner | null, now: number): void {
    if (message === null) {
      this.#terms.delete(channel)
      this.#clients.dropChannel(channel)
    } else if (message._tag === "Term") this.#terms.set(channel, message.term)
    else if (message._tag === "Resign") this.isAskedToResign = true
    else if (message._tag !== "Reads") this.#clients.take(channel, message, now)
  }
}
