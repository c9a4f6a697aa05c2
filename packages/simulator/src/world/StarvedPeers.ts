/**
 * Tells nodes which of their peers are short of CPU time, as the pings of the SSH transport do (`wire/Pings.ts` there).
 * A node knows only what last arrived over a link. That stays while the peer is frozen or cut off, until the link
 * closes or has been silent for too long.
 *
 * Pings draw no random numbers, and begin only with a shortage, so that they change no run without one.
 */
import type { NodeId, Timing } from "@distkv/core"
import type { LinkState } from "./LinkState.ts"
import type { Endpoint } from "./SimEndpoint.ts"
import type { SimNetwork } from "./SimNetwork.ts"

type FindLink = (from: string, to: string) => LinkState

const ticksPerTimeout = 5
/** In election timeouts: a shortage is announced for this long after it was last seen, … */
const announcedFor = 10
/** … and its link ends after this much silence, plus the receiver's own grace. */
const silentFor = 3

/** One direction of a connection between two processes, from the first shortage of its sender on. */
interface Connection {
  readonly sender: Endpoint
  /** When the sender last saw its shortage, by its monotonic clock. */
  starvedAt: number
  /** What the last ping that arrived has said. */
  isStarved: boolean
  /** When that was, in the receiver's running time: its own pauses are no silence of the peer. */
  heardAt: number
}

interface Process {
  readonly timing: Timing
  readonly incoming: Map<string, Connection>
  isTicking: boolean
}

export class StarvedPeers {
  /** Called whenever a node asks about a peer, and is told that it is starved. */
  onFound: () => void = () => {}
  private readonly network: SimNetwork
  private readonly endpoints: ReadonlyMap<string, Endpoint>
  private readonly link: FindLink
  private readonly processes = new WeakMap<Endpoint, Process>()

  constructor(network: SimNetwork, endpoints: ReadonlyMap<string, Endpoint>, link: FindLink) {
    this.network = network
    this.endpoints = endpoints
    this.link = link
  }

  open(endpoint: Endpoint, timing: Timing): void {
    this.processes.set(endpoint, { timing, incoming: new Map(), isTicking: false })
  }

  /** Begins the pings of a process if it is short of CPU time. Called after each of its turns. */
  notice(sender: Endpoint): void {
    const process = this.processes.get(sender)
    if (process === undefined || process.isTicking || readGraceMs(process) === 0) return
    process.isTicking = true
    this.planTick(sender, process, sender.host.monotonicMs)
  }

  isStarved(receiver: Endpoint, peer: NodeId): boolean {
    const isStarved = this.findConnection(receiver, peer)?.isStarved === true
    if (isStarved) this.onFound()
    return isStarved
  }

  /** The receiver has noticed that its link to the peer is closed. */
  closed(receiver: Endpoint, peer: string): void {
    this.processes.get(receiver)?.incoming.delete(peer)
  }

  /** Pings all peers with each tick, until none of them can still believe in the shortage. */
  private planTick(sender: Endpoint, process: Process, starvedAt: number): void {
    const { host, identity } = sender
    const { electionTimeout } = process.timing
    host.after(electionTimeout / ticksPerTimeout / host.rate, () => {
      if (this.endpoints.get(identity.nodeId) !== sender) return
      const isStarved = readGraceMs(process) > 0
      for (const receiver of this.endpoints.values()) {
        if (receiver !== sender) this.ping(sender, receiver, isStarved, electionTimeout)
      }
      const seenAt = isStarved ? host.monotonicMs : starvedAt
      process.isTicking = host.monotonicMs - seenAt < (announcedFor + silentFor) * electionTimeout
      if (process.isTicking) this.planTick(sender, process, seenAt)
    })
  }

  private ping(sender: Endpoint, receiver: Endpoint, isStarved: boolean, electionTimeout: number): void {
    const [from, to] = [sender.identity.nodeId, receiver.identity.nodeId]
    if (!this.network.isConnected(from, to) || !sender.connectsTo(receiver) || !receiver.connectsTo(sender)) return
    const now = sender.host.monotonicMs
    let connection = this.findConnection(receiver, from)
    if (connection?.sender !== sender) {
      // A new connection knows nothing of an earlier shortage.
      if (!isStarved) return this.closed(receiver, from)
      connection = { sender, starvedAt: now, isStarved: false, heardAt: receiver.host.runningMs }
      this.processes.get(receiver)?.incoming.set(from, connection)
    }
    if (isStarved) connection.starvedAt = now
    const isAnnounced = now - connection.starvedAt < announcedFor * electionTimeout
    this.travel(this.link(from, to), receiver, connection, isAnnounced)
  }

  /** A ping waits for the messages before it and for the end of a clog, and is lost like them in a cut or a reset. */
  private travel(link: LinkState, receiver: Endpoint, connection: Connection, isStarved: boolean): void {
    const { faults, world } = this.network
    const sentAt = world.now
    const land = (): void => {
      if (world.now < link.clogUntil) return void world.after(link.clogUntil - world.now, land)
      if (link.isCut || sentAt < link.closedUntil) return
      receiver.host.arrive(() => {
        const text = `${connection.sender.identity.nodeId} has ${isStarved ? "too little" : "enough"} CPU time`
        if (connection.isStarved !== isStarved) world.timeline.record(world.now, receiver.identity.nodeId, text)
        connection.isStarved = isStarved
        connection.heardAt = receiver.host.runningMs
      })
    }
    world.after(Math.max(link.extraMs + faults.minDelayMs, link.lastArrival.raft - sentAt), land)
  }

  /** The connection from a peer, unless it has ended. */
  private findConnection(receiver: Endpoint, peer: NodeId): Connection | undefined {
    const process = this.processes.get(receiver)
    const connection = process?.incoming.get(peer)
    if (process === undefined || connection === undefined) return undefined
    const allowedMs = silentFor * process.timing.electionTimeout + readGraceMs(process)
    if (receiver.host.runningMs - connection.heardAt <= allowedMs) return connection
    process.incoming.delete(peer)
    return undefined
  }
}

const readGraceMs = ({ timing }: Process): number => timing.graceMs?.() ?? 0
