/**
 * The network between simulated nodes. Every message passes through the production codec. Faults are random, derived
 * from the world's seed. Links can be cut in one direction, clogged, or controlled message by message with a filter.
 */
import {
  decodeMessage,
  type DurableClaim,
  encodeMessage,
  type Envelope,
  firstCallId,
  type Introduction,
  laneOf,
  type NodeId,
  type PeerMessage,
  removedNotice,
  type Transport
} from "@distkv/core"
import { crc32 } from "node:zlib"
import { ClosedLinks } from "./ClosedLinks.ts"
import type { CrashPoint } from "./CrashPoint.ts"
import { Levels } from "./Levels.ts"
import { type LinkState, makeLinkState } from "./LinkState.ts"
import { messageText } from "./MessageText.ts"
import {
  calmNetwork,
  type NetworkCounts,
  type NetworkFaults,
  noCounts,
  type Packet,
  type PacketFate
} from "./NetworkFaults.ts"
import type { Prng } from "./Prng.ts"
import { SilentLinks } from "./SilentLinks.ts"
import { type Endpoint, openEndpoint, publicKeyOf, type Speaker } from "./SimEndpoint.ts"
import type { SimHost } from "./SimHost.ts"
import type { SimWorld } from "./SimWorld.ts"
import { StarvedPeers } from "./StarvedPeers.ts"

/** Notified of every message when it is sent, before any faults, and when it is received. */
export interface NetworkObserver {
  readonly sent: (from: NodeId, to: NodeId, message: PeerMessage, claim: DurableClaim | undefined) => void
  readonly received: (to: NodeId, message: PeerMessage) => void
}

/** Messages with a crash point directly after they are sent. */
const sendPoints = new Map<PeerMessage["_tag"], CrashPoint>([
  ["AppendRequest", "AppendRequest sent"],
  ["AppendReply", "AppendReply sent"],
  ["VoteRequest", "VoteRequest sent"],
  ["VoteReply", "VoteReply sent"],
  ["ForwardReply", "ForwardReply sent"],
  ["ReadIndexReply", "ReadIndexReply sent"],
  ["SnapshotPiece", "SnapshotPiece sent"],
  ["SnapshotReply", "SnapshotReply sent"],
  ["TimeoutNow", "TimeoutNow sent"]
])

const isOfVotes = ({ _tag }: PeerMessage): boolean =>
  _tag === "VoteRequest" || _tag === "VoteReply" || _tag === "TimeoutNow"

const maxFrameBytes = 4 * 1024 * 1024

export class SimNetwork {
  readonly world: SimWorld
  readonly faults: NetworkFaults = calmNetwork()
  readonly counts: NetworkCounts = noCounts()
  /** Decides about each packet when it is sent; null applies only the random faults. */
  filter: ((packet: Packet) => PacketFate) | null = null
  /** The packets held by the filter, in order. */
  held: Array<Packet> = []
  readonly levels: Levels = new Levels()
  readonly closedLinks: ClosedLinks
  readonly silentLinks: SilentLinks
  readonly starvedPeers: StarvedPeers
  private readonly observer: NetworkObserver | null
  private readonly links = new Map<string, LinkState>()
  private readonly endpoints = new Map<NodeId, Endpoint>()
  private readonly refusals = new Set<string>()
  private readonly voteless = new Set<string>()
  private readonly random: Prng

  constructor(world: SimWorld, observer: NetworkObserver | null = null) {
    this.world = world
    this.observer = observer
    this.random = world.random.fork("network")
    this.closedLinks = new ClosedLinks(this, this.endpoints, (from, to) => this.link(from, to))
    this.silentLinks = new SilentLinks(this, (from, to) => this.link(from, to))
    this.starvedPeers = new StarvedPeers(this, this.endpoints, (from, to) => this.link(from, to))
  }

  /** The transport of one node. Each `open` is a new process. */
  transport(node: NodeId, address: string, host: SimHost): Transport["Service"] {
    return {
      publicKey: publicKeyOf(node),
      open: (identity, receive, timing, linkClosed) =>
        openEndpoint(this, host, identity, address, { receive, timing, linkClosed })
    }
  }

  /** Registers a listening process. */
  register(endpoint: Endpoint): void {
    this.endpoints.set(endpoint.identity.nodeId, endpoint)
  }

  /** Unregisters a process. */
  unregister(endpoint: Endpoint): void {
    if (this.endpoints.get(endpoint.identity.nodeId) === endpoint) this.endpoints.delete(endpoint.identity.nodeId)
  }

  endpointAt(address: string): Endpoint | undefined {
    return [...this.endpoints.values()].find((endpoint) => endpoint.address === address && !endpoint.host.isDead)
  }

  /** Cuts the link from one node to another, in this direction only. Messages in flight are lost. */
  cut(from: string, to: string): void {
    this.link(from, to).isCut = true
  }

  /** Cuts all links between nodes of different groups. Nodes outside all groups are not affected. */
  partition(...groups: ReadonlyArray<ReadonlyArray<string>>): void {
    for (const group of groups) {
      for (const other of groups) {
        if (group !== other) group.forEach((from) => other.forEach((to) => this.cut(from, to)))
      }
    }
  }

  /** Restores one link, or all of them and ends clogs. */
  heal(from?: string, to?: string): void {
    if (from !== undefined && to !== undefined) {
      this.link(from, to).isCut = false
      return
    }
    for (const link of this.links.values()) {
      link.isCut = false
      link.extraMs = 0
      link.closedUntil = Math.min(link.closedUntil, this.world.now)
      link.bytesPerMs = null
      link.clogUntil = Math.min(link.clogUntil, this.world.now)
    }
  }

  /** Blocks a link for this long. Then all its messages arrive at once. */
  clog(from: string, to: string, ms: number): void {
    this.link(from, to).clogUntil = this.world.now + ms
  }

  /** Sets an additional delay for all messages on a link. */
  slow(from: string, to: string, ms: number): void {
    this.link(from, to).extraMs = ms
  }

  /** Sets the bandwidth of one link. */
  narrow(from: string, to: string, bytesPerMs: number): void {
    this.link(from, to).bytesPerMs = bytesPerMs
  }

  /** True if `node` accepts the key of `peer`, which is the default. */
  accepts(node: string, peer: string): boolean {
    return !this.refusals.has(`${node} ${peer}`)
  }

  /** Drops all messages about votes from and to this node, or stops doing so. */
  muteVotes(node: string, isMuted = true): void {
    if (isMuted) this.voteless.add(node)
    else this.voteless.delete(node)
  }

  setAccepts(node: string, peer: string, accepts: boolean): void {
    if (accepts) this.refusals.delete(`${node} ${peer}`)
    else this.refusals.add(`${node} ${peer}`)
  }

  /** True if two nodes have a working connection. */
  isConnected(a: string, b: string): boolean {
    const other = this.endpoints.get(b as NodeId)
    return other !== undefined && !other.host.isDead && this.accepts(a, b) && this.accepts(b, a) &&
      !this.link(a, b).isCut && !this.link(b, a).isCut && this.world.now >= this.link(a, b).closedUntil
  }

  /** True if `node` knows a member with this id and its incarnation. */
  hasMet(node: NodeId, peer: NodeId): boolean {
    return this.endpoints.get(node)?.hasMet(peer) ?? false
  }

  /** The advertised addresses of this node's process. */
  introductionOf(node: NodeId): Introduction | null {
    return this.endpoints.get(node)?.introduced ?? null
  }

  /** Delivers held packets, or those selected by `which`, immediately and in order. */
  release(which: (packet: Packet) => boolean = () => true): void {
    const released = this.held.filter(which)
    this.held = this.held.filter((packet) => !released.includes(packet))
    for (const packet of released) this.redeliver(packet)
  }

  /** Delivers a packet (again) immediately, whatever the state of the links. */
  redeliver(packet: Packet): void {
    const endpoint = this.endpoints.get(packet.from)
    this.arrive(packet, endpoint ?? { identity: null, clusterId: null })
  }

  /** Delivers a message with any envelope, as a foreign node could send it. False if the node is not listening. */
  inject(to: string, envelope: Envelope): boolean {
    const endpoint = this.endpoints.get(to as NodeId)
    if (endpoint === undefined || endpoint.host.isDead) return false
    this.world.timeline.record(this.world.now, to, () => `<~ ${envelope.from}: ${messageText(envelope.message)}`)
    endpoint.host.arrive(() => endpoint.deliver(envelope))
    this.world.drain()
    return true
  }

  /** Sends a message for an endpoint. False if it is dropped immediately. */
  send(endpoint: Endpoint, to: NodeId, message: PeerMessage, claim?: DurableClaim): boolean {
    const from = endpoint.identity.nodeId
    if (endpoint.host.isDead || this.endpoints.get(from) !== endpoint) return false
    this.observer?.sent(from, to, message, claim)
    const bytes = encodeMessage(message)
    this.counts.sent++
    this.world.timeline.mix(crc32(bytes))
    const packet: Packet = { from, to, message, bytes, sentAt: this.world.now }
    const link = this.link(from, to)
    // One message is always accepted, or messages larger than the limit would never arrive.
    const isFull = link.bytesInFlight > 0 && link.bytesInFlight + bytes.length > this.faults.linkBytes
    if (bytes.length > maxFrameBytes || isFull) {
      this.counts.overflowed++
      return false
    }
    const receiver = this.endpoints.get(to)
    const isCall = (message._tag === "AdminRequest" || message._tag === "AdminReply") && message.id >= firstCallId
    if (receiver !== undefined && !isCall && !endpoint.connectsTo(receiver)) return false
    if (receiver !== undefined && !isCall && receiver.refusesRemoved(endpoint)) {
      this.notifyRemoved(receiver, endpoint)
      return false
    }
    if (this.voteless.has(from) && isOfVotes(message)) return true
    const verdict = this.filter?.(packet) ?? "deliver"
    if (verdict !== "deliver") {
      if (verdict === "hold") this.held.push(packet)
      else this.note(packet, "filtered")
      return true
    }
    // A sender notices a lost connection after a while.
    if (!this.isConnected(from, to) && this.random.chance(0.5)) {
      this.counts.cut++
      return false
    }
    this.dispatch(endpoint, packet, link)
    const point = sendPoints.get(message._tag)
    if (point !== undefined) endpoint.host.trap.pass(point)
    return true
  }

  /** Opens a connection, which the receiver refuses if it knows the endpoint's node as removed. */
  dial(endpoint: Endpoint, to: NodeId): void {
    const receiver = this.endpoints.get(to)
    if (receiver === undefined || endpoint.host.isDead || this.endpoints.get(endpoint.identity.nodeId) !== endpoint) {
      return
    }
    if (receiver.refusesRemoved(endpoint)) this.notifyRemoved(receiver, endpoint)
  }

  /** Notifies a removed member that its connection is refused. */
  private notifyRemoved(from: Endpoint, removed: Endpoint): void {
    const [speaker, to] = [from.identity.nodeId, removed.identity.nodeId]
    if (from.host.isDead || !this.isConnected(speaker, to)) return
    const bytes = encodeMessage(removedNotice)
    const packet: Packet = { from: speaker, to, message: removedNotice, bytes, sentAt: this.world.now }
    this.dispatch(from, packet, this.link(speaker, to))
  }

  private dispatch(endpoint: Endpoint, packet: Packet, link: LinkState): void {
    const faults = this.faults
    const random = this.random
    const ofType = faults.dropTypes.get(packet.message._tag) ?? 0
    if (random.chance(Math.max(faults.dropChance, ofType))) {
      this.counts[ofType > faults.dropChance ? "droppedByType" : "dropped"]++
      this.note(packet, "lost")
      return
    }
    let delay = link.extraMs + faults.minDelayMs + random.exponential(faults.meanDelayMs)
    if (random.chance(faults.spikeChance)) {
      this.counts.spiked++
      delay += random.between(0, faults.spikeMs)
    }
    const lane = laneOf(packet.message)
    if (link.passedAt > this.world.now) this.counts.queued++
    link.passedAt = Math.max(this.world.now, link.passedAt) +
      packet.bytes.length / (link.bytesPerMs ?? faults.bytesPerMs)
    if (link.passedAt > this.world.now + 1) link.saturatedUntil = link.passedAt
    let arrival = link.passedAt + delay
    if (!faults.reorders) arrival = Math.max(arrival, link.lastArrival[lane])
    else if (arrival < link.lastArrival[lane]) this.counts.reordered++
    link.lastArrival[lane] = Math.max(arrival, link.lastArrival[lane])
    link.bytesInFlight += packet.bytes.length
    this.travel(endpoint, packet, link, arrival, () => void (link.bytesInFlight -= packet.bytes.length))
    if (random.chance(faults.duplicateChance)) {
      this.counts.duplicated++
      this.travel(endpoint, packet, link, arrival + random.exponential(faults.meanDelayMs))
    }
    if (random.chance(faults.replayChance)) {
      this.counts.replayed++
      // A command replayed after the end of all faults would be an unexpected change.
      const isStale = () => packet.message._tag === "AdminRequest" && faults.replayChance === 0
      this.travel(endpoint, packet, link, arrival + random.between(0, faults.replayMs), () => {}, isStale)
    }
  }

  private travel(
    sender: Speaker,
    packet: Packet,
    link: LinkState,
    arrival: number,
    left = () => {},
    isStale = () => false
  ): void {
    // The sender announces its identity when the connection opens.
    const speaker: Speaker = { identity: sender.identity, clusterId: sender.clusterId }
    const land = () => {
      if (this.world.now < link.clogUntil) {
        this.counts.clogged++
        this.world.after(link.clogUntil - this.world.now, land)
        return
      }
      left()
      if (isStale()) return
      const isLost = link.isCut || packet.sentAt < link.closedUntil
      if (isLost || !this.accepts(packet.to, packet.from) || !this.accepts(packet.from, packet.to)) {
        this.counts.cut++
        this.note(packet, "cut")
        return
      }
      this.arrive(packet, speaker)
    }
    this.world.after(arrival - this.world.now, land)
  }

  private arrive(packet: Packet, speaker: Speaker): void {
    const receiver = this.endpoints.get(packet.to)
    if (receiver === undefined || receiver.host.isDead || speaker.identity === null) return
    if (this.voteless.has(packet.to) && isOfVotes(packet.message)) return
    const identity = speaker.identity
    receiver.host.arrive(() => {
      this.counts.delivered++
      this.observer?.received(packet.to, packet.message)
      this.world.timeline.record(this.world.now, packet.to, () => `<- ${packet.from}: ${messageText(packet.message)}`)
      receiver.deliver({
        from: packet.from,
        incarnation: identity.incarnation,
        publicKey: publicKeyOf(packet.from),
        level: this.levels.of(packet.from),
        clusterId: speaker.clusterId,
        // Each copy is decoded from its own bytes, as on a real network.
        message: decodeMessage(Uint8Array.from(packet.bytes))
      })
    })
    this.world.drain()
  }

  private note(packet: Packet, fate: string): void {
    this.world.timeline.record(
      this.world.now,
      packet.from,
      () => `-> ${packet.to} ${fate}: ${messageText(packet.message)}`
    )
  }

  private link(from: string, to: string): LinkState {
    const name = `${from} ${to}`
    let link = this.links.get(name)
    if (link === undefined) {
      link = makeLinkState()
      this.links.set(name, link)
    }
    return link
  }
}
