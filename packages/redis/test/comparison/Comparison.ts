import { until } from "@distkv/harness"
import { inspect, isDeepStrictEqual } from "node:util"
import type { Request } from "../../src/protocol/Bytes.ts"
import { simplify, TestEngine } from "../engine/TestEngine.ts"
import { normalize } from "./Normalizing.ts"
import type { Connection, RedisServer } from "./RedisServer.ts"

export interface Peer {
  readonly id: number
  readonly connection: Connection
  /** The requests of its open transaction. */
  queued: Array<Request>
}

const show = (value: unknown): string => inspect(value, { depth: 8, breakLength: Infinity, compact: true })

/** Sends each request to an engine and to Redis, and throws if any client gets something different. */
export class Comparison {
  ours: TestEngine = new TestEngine()
  /** The first one must never block, subscribe or begin a transaction. */
  readonly peers: Array<Peer> = []
  /** The blocked requests, the oldest first. */
  readonly blocked: Map<Peer, Request> = new Map()
  private readonly history: Array<Request> = []

  async connect(server: RedisServer): Promise<Peer> {
    const connection = await server.connect()
    const peer = { id: Number(await connection.call(["CLIENT", "ID"])), connection, queued: [] }
    this.ours.connect(peer.id)
    this.peers.push(peer)
    return peer
  }

  async send(peer: Peer, request: Request): Promise<void> {
    this.history.push([`${peer.id}:`, ...request])
    peer.connection.send(request)
    if (!this.ours.engine.execute(peer.id, request, Date.now())) return this.expectBlocked(peer, request)
    for (const one of this.peers) {
      for (const reply of this.ours.take(one.id)) {
        this.compare(
          one,
          one === peer ? request : [""],
          simplify(reply),
          await one.connection.read().then(simplify, String)
        )
      }
    }
    for (const [one] of this.blocked) {
      if (this.ours.engine.stateOf(one.id).blocked === undefined) this.blocked.delete(one)
    }
  }

  /** Goes on with another engine, as after an orderly change of owner. */
  moveTo(next: TestEngine): void {
    for (const { id } of this.peers) next.connect(id, this.ours.engine.stateOf(id))
    for (const [{ id }, request] of this.blocked) next.engine.execute(id, request, Date.now())
    this.ours = next
  }

  private async expectBlocked(peer: Peer, request: Request): Promise<void> {
    this.blocked.set(peer, request)
    await until(`Redis blocks in ${show(request)}`, 20_000, async () => {
      const line = await this.peers[0]!.connection.call(["CLIENT", "LIST", "ID", String(peer.id)])
      return /flags=\w*b/.test(show(line)) || undefined
    }, 1)
  }

  private compare(peer: Peer, request: Request, ours: unknown, theirs: unknown): void {
    if (ours === "+QUEUED") peer.queued.push(request)
    if (ours === "+OK" && request[0] === "MULTI") peer.queued = []
    const [a, b] = [ours, theirs].map((reply) =>
      request[0] === "EXEC" && Array.isArray(reply)
        ? reply.map((item, i) => normalize(peer.queued[i] ?? [""], item))
        : normalize(request, reply)
    )
    if (isDeepStrictEqual(a, b)) return
    const latest = this.history.slice(-40).reverse().map(show).join("\n")
    throw new Error(`Client ${peer.id} got\n${show(ours)}, but from Redis\n${show(theirs)}. Latest first:\n${latest}`)
  }
}
