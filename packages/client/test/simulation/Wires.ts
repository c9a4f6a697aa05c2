/** The network between a simulated client and the nodes. Connections behave like TCP: in order, or not at all. */
import { DistKv } from "@distkv/core"
import type { SimCluster } from "@distkv/simulator"
import { Context } from "effect"

export type Host = ReturnType<SimCluster["world"]["host"]>

/** The faults of the way to one node. */
export interface Wire {
  /** Packets are dropped, and sent again once the wire is whole. */
  isCut: boolean
  delayMs: number
  /** The further delay of what the node sends. */
  replyDelayMs?: number
  /** The least time between two packets, as on a link that is too slow for them. */
  spacingMs?: number
}

/** A running node. */
export interface Server {
  readonly host: Host
  readonly kv: DistKv["Service"]
}

/** Null if the node does not run. */
export const findServer = (cluster: SimCluster, id: string): Server | null => {
  const { host, services } = cluster.node(id)
  return host === null || services === null ? null : { host, kv: Context.get(services, DistKv) }
}

const retransmitMs = 200

/** One direction of a connection. */
class Pipe {
  readonly #cluster: SimCluster
  readonly #wire: Wire
  readonly #queue: Array<{ readonly at: number; readonly deliver: () => void }> = []

  constructor(cluster: SimCluster, wire: Wire) {
    this.#cluster = cluster
    this.#wire = wire
  }

  send(deliver: () => void, extraMs = 0): void {
    const delayMs = this.#wire.delayMs + extraMs
    if (this.#queue.push({ at: this.#cluster.now + delayMs, deliver }) === 1) this.#wait(delayMs)
  }

  #wait(ms: number): void {
    this.#cluster.world.after(ms, () => {
      if (this.#wire.isCut) return this.#wait(retransmitMs)
      const { deliver } = this.#queue.shift()!
      if (this.#queue.length > 0) {
        this.#wait(Math.max(this.#wire.spacingMs ?? 0, this.#queue[0]!.at - this.#cluster.now))
      }
      deliver()
    })
  }
}

/** A connection to one run of a node. */
export class Connection {
  /** Null if nothing listens. */
  readonly server: Server | null
  isOpen = true
  readonly #client: Host
  readonly #wire: Wire
  readonly #up: Pipe
  readonly #down: Pipe

  /** `onReset` is called if the node refuses the connection, or ends. */
  constructor(cluster: SimCluster, client: Host, server: Server | null, wire: Wire, onReset: () => void) {
    this.server = server
    this.#wire = wire
    this.#client = client
    this.#up = new Pipe(cluster, wire)
    this.#down = new Pipe(cluster, wire)
    const check = () => {
      if (!this.isOpen) return
      if (this.server?.host.isDead === false) return void cluster.world.after(20, check)
      this.toClient(onReset)
    }
    check()
  }

  /** What was sent still arrives after the client has closed the connection. */
  toServer(action: (host: Host, kv: DistKv["Service"]) => void): void {
    const { server } = this
    if (server !== null) this.#up.send(() => server.host.arrive(() => action(server.host, server.kv)))
  }

  toClient(action: () => void): void {
    this.#down.send(() => this.#client.arrive(() => this.isOpen && action()), this.#wire.replyDelayMs)
  }
}
