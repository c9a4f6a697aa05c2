/** Keeps Redis clients from taking the file descriptors that the node needs for its files, threads and peers. */
import { maxConnections } from "@distkv/redis/internal"
import type { Socket } from "node:net"

const reservedDescriptors = 160
const warningMs = 60_000

export class ConnectionLimit {
  /** The sockets that may be open. It exceeds the limit of clients, so that further ones can be sent an error. */
  readonly maxSockets: number
  readonly #maxClients: number
  readonly #descriptors: number
  readonly #warn: (message: string) => void
  #clients = 0
  #warnedAt = -Infinity

  /** `descriptors` is the limit of the process. */
  constructor(descriptors: number, warn: (message: string) => void) {
    const usable = Math.max(descriptors - reservedDescriptors, Math.floor(descriptors / 3))
    this.#maxClients = Math.min(maxConnections, usable)
    this.maxSockets = this.#maxClients + Math.min(100, Math.ceil((descriptors - this.#maxClients) / 5))
    this.#descriptors = descriptors
    this.#warn = warn
  }

  /** Returns false if the client is beyond the limit. It is then closed with the error that Redis sends. */
  admit(socket: Socket): boolean {
    if (this.#clients < this.#maxClients) {
      this.#clients++
      socket.once("close", () => this.#clients--)
      return true
    }
    socket.on("error", () => socket.destroy()).end("-ERR max number of clients reached\r\n").destroySoon()
    this.noteRefusal()
    return false
  }

  noteRefusal(): void {
    if (performance.now() - this.#warnedAt < warningMs) return
    this.#warnedAt = performance.now()
    const remedy = this.#maxClients < maxConnections
      ? `raise the limit of ${this.#descriptors} file descriptors (ulimit -n)`
      : "add replicas"
    this.#warn(`refusing Redis connections beyond ${this.#maxClients}: look for a client that leaks them, or ${remedy}`)
  }
}
