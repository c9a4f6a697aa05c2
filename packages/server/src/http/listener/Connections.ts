/**
 * The open connections of a listener, over TCP and through tunnels, and the limits for their number.
 *
 * One credential may use all of them while nobody else asks. But a connection shows its credential only with its first
 * request. So at the limit, a few more wait in a lobby: if one belongs to somebody else, it takes the place of a
 * connection of the largest holder. Admins are never displaced.
 */
import { Effect } from "effect"
import type { Duplex } from "node:stream"
import type { Account } from "../../access/admission/Account.ts"

/** The most connections above the limit. */
const lobbyPlaces = 64
/** A holder of no more than this, or than a quarter of the limit, is never displaced. */
const fewConnections = 16

/** The credential of a connection's latest request; null before the first one, and without a valid credential. */
type Holder = Account | null

const oldest = (sockets: ReadonlySet<Duplex>): Duplex => sockets.values().next().value!

export class Connections {
  readonly #open = new Map<Duplex, { readonly client: string; holder: Holder }>()
  readonly #byClient = new Map<string, number>()
  readonly #byHolder = new Map<Holder, Set<Duplex>>()
  readonly #lobby = new Set<Duplex>()
  readonly #below = new WeakMap<Duplex, Duplex>()
  readonly #waiting = new Set<() => void>()
  readonly #limit: number
  readonly #limitPerClient: number
  readonly #onDrop: (reason: string) => void

  /** A `limitPerClient` of 0 means no separate limit. */
  constructor(limit: number, limitPerClient: number, onDrop: (reason: string) => void) {
    this.#limit = limit
    this.#limitPerClient = limitPerClient === 0 ? Infinity : limitPerClient
    this.#onDrop = onDrop
  }

  get size(): number {
    return this.#open.size
  }

  /** Counts a connection until it closes. Over a limit, it closes the connection and returns false. */
  admit(socket: Duplex, client: string): boolean {
    const own = this.#byClient.get(client) ?? 0
    if (own >= this.#limitPerClient) {
      socket.destroy()
      this.#onDrop(
        `${client} has ${own} open (--http-max-connections-per-client, or httpLimits.maxConnectionsPerClient in code)`
      )
      return false
    }
    if (!this.#isFull) this.#assign(socket, null)
    else {
      const crowd = this.#findCrowd()
      if (crowd === undefined) return this.#drop(socket)
      if (crowd === this.#byHolder.get(null)) {
        this.#drop(oldest(crowd))
        this.#assign(socket, null)
      } else {
        if (this.#lobby.size === lobbyPlaces) this.#drop(oldest(this.#lobby))
        this.#lobby.add(socket)
      }
    }
    this.#open.set(socket, { client, holder: null })
    this.#byClient.set(client, (this.#byClient.get(client) ?? 0) + 1)
    socket.once("close", () => this.#release(socket))
    return true
  }

  /** Nearer to a limit, connections must not wait unread: they would be refused or displaced because of each other. */
  isFarFromLimits(client: string): boolean {
    return 2 * this.size < this.#limit && 2 * (this.#byClient.get(client) ?? 0) < this.#limitPerClient
  }

  /** Notes the TLS socket on top of an admitted one. */
  layer(secure: Duplex, plain: Duplex): void {
    this.#below.set(secure, plain)
  }

  /** Notes the credential of a request. If there is no room for it, it closes the connection and returns false. */
  claim(top: Duplex, holder: Holder): boolean {
    const socket = this.#open.has(top) ? top : this.#below.get(top) ?? top
    const open = this.#open.get(socket)
    if (open === undefined) return false
    if (open.holder === holder && holder !== null) return true
    if (this.#lobby.has(socket)) {
      if (this.#isFull) {
        const crowd = this.#findCrowd()
        if (crowd === undefined || crowd.size <= (this.#byHolder.get(holder)?.size ?? 0) + 1) return this.#drop(socket)
        this.#drop(oldest(crowd))
      }
      this.#lobby.delete(socket)
    } else this.#unassign(socket, open.holder)
    this.#assign(socket, open.holder = holder)
    return true
  }

  get #isFull(): boolean {
    return this.#open.size - this.#lobby.size >= this.#limit
  }

  /** The connections of the largest holder that may be displaced. */
  #findCrowd(): ReadonlySet<Duplex> | undefined {
    let crowd: ReadonlySet<Duplex> | undefined
    for (const [holder, sockets] of this.#byHolder) {
      const toBeat = crowd?.size ?? Math.max(fewConnections, this.#limit / 4)
      if (holder?.standing !== "admin" && sockets.size > toBeat) crowd = sockets
    }
    return crowd
  }

  #assign(socket: Duplex, holder: Holder): void {
    this.#byHolder.set(holder, (this.#byHolder.get(holder) ?? new Set<Duplex>()).add(socket))
  }

  #unassign(socket: Duplex, holder: Holder): void {
    const sockets = this.#byHolder.get(holder)
    if (sockets?.delete(socket) === true && sockets.size === 0) this.#byHolder.delete(holder)
  }

  #drop(socket: Duplex): false {
    this.#onDrop(`${this.#limit} are open (--http-max-connections, or httpLimits.maxConnections in code)`)
    this.#release(socket.destroy())
    return false
  }

  #release(socket: Duplex): void {
    const open = this.#open.get(socket)
    if (open === undefined) return
    this.#open.delete(socket)
    this.#lobby.delete(socket)
    this.#unassign(socket, open.holder)
    const left = (this.#byClient.get(open.client) ?? 1) - 1
    if (left === 0) this.#byClient.delete(open.client)
    else this.#byClient.set(open.client, left)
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
    for (const socket of this.#open.keys()) socket.destroy()
  }
}
