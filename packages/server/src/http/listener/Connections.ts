/** The open connections of a listener, over TCP and through tunnels, and the limits for their number. */
import { Effect } from "effect"
import type { Duplex } from "node:stream"

export class Connections {
  readonly #open = new Set<Duplex>()
  readonly #byClient = new Map<string, number>()
  readonly #waiting = new Set<() => void>()
  readonly #limit: number
  readonly #limitPerClient: number
  readonly #onDrop: (reason: string) => void

  /** A `limitPerClient` of 0 means no separate limit. */
  constructor(limit: number, limitPerClient: number, onDrop: (reason: string) => void) {
    this.#limit = limit
    this.#limitPerClient = limitPerClient === 0 ? limit : limitPerClient
    this.#onDrop = onDrop
  }

  get size(): number {
    return this.#open.size
  }

  /** Counts a connection until it closes. Over a limit, it closes the connection and returns false. */
  admit(socket: Duplex, client: string): boolean {
    const own = this.#byClient.get(client) ?? 0
    if (this.size >= this.#limit || own >= this.#limitPerClient) {
      socket.destroy()
      this.#onDrop(
        this.size >= this.#limit
          ? `${this.size} are open (--http-max-connections)`
          : `${client} has ${own} open (--http-max-connections-per-client)`
      )
      return false
    }
    this.#open.add(socket)
    this.#byClient.set(client, own + 1)
    socket.once("close", () => this.#release(socket, client))
    return true
  }

  #release(socket: Duplex, client: string): void {
    this.#open.delete(socket)
    const left = (this.#byClient.get(client) ?? 1) - 1
    if (left === 0) this.#byClient.delete(client)
    else this.#byClient.set(client, left)
    if (this.size > 0) return
    for (const wake of this.#waiting) wake()
    this.#waiting.clear()
  }

  /** Waits until no connection is open. */
  readonly closed: Effect.Effect<void> = Effect.callback((resume) => {
    if (this.size === 0) resume(Effect.void)
    else this.#waiting.add(() => resume(Effect.void))
  })

  /** Closes all connections, including those in a TLS handshake, which the HTTP server does not know yet. */
  destroy(): void {
    for (const socket of this.#open) socket.destroy()
  }
}
