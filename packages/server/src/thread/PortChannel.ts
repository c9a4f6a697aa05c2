/** A `Channel` over a message port. The port's owner passes on the bytes that arrive, and tells when it has ended. */
import type { Channel } from "@distkv/client/internal"
import type { MessagePort } from "node:worker_threads"

export class PortChannel implements Channel {
  readonly #port: MessagePort
  /** Messages that arrived before `listen`. */
  readonly #early: Array<Uint8Array> = []
  #onMessage = (message: Uint8Array): void => void this.#early.push(message)
  #onClose: ((detail: string) => void) | undefined
  #lost: string | undefined
  #isClosed = false

  constructor(port: MessagePort) {
    this.#port = port
  }

  /** Each message of the frames has its own buffer, which moves to the other thread. */
  send(message: Uint8Array, written?: () => void): void {
    if (!this.#isClosed) this.#port.postMessage(message, [message.buffer as ArrayBuffer])
    written?.()
  }

  listen(onMessage: (message: Uint8Array) => void, onClose: (detail: string) => void): void {
    this.#onMessage = onMessage
    this.#onClose = onClose
    for (const message of this.#early.splice(0)) onMessage(message)
    if (this.#lost !== undefined) onClose(this.#lost)
  }

  /** A node keeps the process alive until it is closed, in a thread as well. */
  hold(): void {}

  close(): void {
    this.#isClosed = true
  }

  receive(message: Uint8Array): void {
    if (!this.#isClosed) this.#onMessage(message)
  }

  /** The other thread will send nothing more. */
  lose(detail: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#lost = detail
    this.#onClose?.(detail)
  }
}
