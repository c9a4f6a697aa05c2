/** The `Transport` of one process in the simulated network, from `open` until its scope closes or its host dies. */
import {
  type Address,
  type AdminCommand,
  type AdminResult,
  type ClusterId,
  emptyMembership,
  type Envelope,
  firstCallId,
  type Identity,
  type Introduction,
  judgePeer,
  type Link,
  maySay,
  type Membership,
  type NodeId,
  NoLeader,
  type OpenTransport,
  type PeerIdentity,
  type PeerStanding,
  type PeerTraffic,
  type PublicKey,
  type Timing
} from "@distkv/core"
import { Effect, type Scope } from "effect"
import type { SimHost } from "./SimHost.ts"
import type { SimNetwork } from "./SimNetwork.ts"

/** The identity that a node announces when it opens a connection. */
export interface Speaker {
  readonly identity: Identity | null
  readonly clusterId: ClusterId | null
}

/** A listening process. */
export interface Endpoint extends Speaker {
  readonly identity: Identity
  readonly address: Address
  readonly host: SimHost
  readonly deliver: (envelope: Envelope) => void
  readonly linkClosed?: ((peer: NodeId) => void) | undefined
  readonly connectsTo: (peer: Endpoint) => boolean
  /** True if it knows a member with this id and its incarnation. */
  readonly hasMet: (peer: NodeId) => boolean
  /** True if it refuses this peer as a removed member, and notifies it. */
  readonly refusesRemoved: (peer: Endpoint) => boolean
  /** Its advertised addresses. */
  readonly introduced: Introduction | null
}

/** The key of a simulated node, derived from its id. */
export const publicKeyOf = (node: string): PublicKey => `ssh-sim ${node}` as PublicKey

/** Interval at which a node dials its members, in simulated milliseconds. */
const dialEveryMs = 500

/** What a node gives to its transport. */
interface Listener extends Pick<Endpoint, "linkClosed"> {
  readonly receive: (envelope: Envelope) => void
  readonly timing?: Timing | undefined
}

class OpenEndpoint implements Endpoint {
  readonly linkClosed: Endpoint["linkClosed"]
  readonly identity: Identity
  readonly address: Address
  readonly host: SimHost
  clusterId: ClusterId | null
  introduced: Introduction | null = null
  private readonly network: SimNetwork
  private readonly receive: (envelope: Envelope) => void
  private membership: Membership = emptyMembership
  private readonly calls = new Map<number, (result: AdminResult) => void>()
  private nextCall: number
  private readonly sent = new Map<NodeId, number>()
  private readonly received = new Map<NodeId, number>()
  private readonly heardAt = new Map<NodeId, number>()
  private readonly dropped = new Map<NodeId, number>()

  constructor(
    network: SimNetwork,
    host: SimHost,
    identity: Identity,
    address: Address,
    { linkClosed, receive, timing }: Listener
  ) {
    this.network = network
    this.host = host
    this.identity = identity
    this.address = address
    this.clusterId = identity.clusterId
    this.receive = receive
    this.linkClosed = linkClosed
    // Each process starts at a random id, so that late answers to a previous process match no call.
    this.nextCall = firstCallId + host.random.int(0, 2 ** 40)
    if (timing !== undefined) network.starvedPeers.open(this, timing)
    this.dial()
  }

  /** Dials all members repeatedly, so that a removed member is notified even if it sends nothing. */
  private dial(): void {
    this.host.after(dialEveryMs, () => {
      for (const id of this.peers()) this.network.dial(this, id)
      this.dial()
    })
  }

  readonly deliver = (envelope: Envelope): void => {
    const { message } = envelope
    const { clusterId, from, incarnation, publicKey } = envelope
    const peer = { nodeId: from, clusterId, incarnation, publicKey }
    const isAnswer = message._tag === "AdminReply" && this.calls.has(message.id)
    if (!isAnswer && !maySay(judgePeer(this.own, this.membership, peer), peer, message)) return
    count(this.received, envelope.from, 1)
    this.heardAt.set(from, this.network.world.now)
    if (message._tag === "AdminReply" && message.id >= firstCallId) {
      this.calls.get(message.id)?.(message.result)
      return
    }
    this.receive(envelope)
  }

  /** The identity that this process announces. */
  private get own(): PeerIdentity {
    const { incarnation, nodeId } = this.identity
    return { nodeId, incarnation, clusterId: this.clusterId, publicKey: publicKeyOf(nodeId) }
  }

  /** True if it accepts this peer as a member with the right identity. */
  connectsTo(peer: Endpoint): boolean {
    return this.judge(peer)._tag === "member"
  }

  hasMet(peer: NodeId): boolean {
    return this.membership.members.some(({ id, incarnation }) => id === peer && incarnation !== null)
  }

  refusesRemoved(peer: Endpoint): boolean {
    return this.judge(peer)._tag === "removed"
  }

  private judge(peer: Endpoint): PeerStanding {
    const { incarnation, nodeId } = peer.identity
    const identity = { nodeId, incarnation, clusterId: peer.clusterId, publicKey: publicKeyOf(nodeId) }
    return judgePeer(this.own, this.membership, identity)
  }

  get port(): OpenTransport {
    const starvedPeers = this.network.starvedPeers
    return {
      address: this.address,
      send: (to, message, claim) => {
        const queued = this.network.send(this, to, message, claim)
        count(queued ? this.sent : this.dropped, to, 1)
        return queued
      },
      flush: () => starvedPeers.notice(this),
      setMembership: (membership) => void (this.membership = membership),
      introduce: (own) => void (this.introduced = own),
      introductions: () => this.introductions(),
      setClusterId: (clusterId) => void (this.clusterId = clusterId),
      links: () => this.links(),
      traffic: () => this.traffic(),
      level: (id) => this.network.levels.of(id),
      isStarved: (id) => starvedPeers.isStarved(this, id),
      silentMs: (id) => this.network.silentLinks.measure(this, id, this.heardAt.get(id) ?? 0),
      call: (address, command, remainingMs) => this.call(address, command, remainingMs)
    }
  }

  private peers(): ReadonlyArray<NodeId> {
    return this.membership.members.map((member) => member.id).filter((id) => id !== this.identity.nodeId)
  }

  private introductions(): ReadonlyMap<NodeId, Introduction> {
    const self = this.identity.nodeId
    const said = this.peers().filter((id) => this.network.isConnected(self, id))
      .map((id) => [id, this.network.introductionOf(id)] as const)
    return new Map(said.filter((one): one is readonly [NodeId, Introduction] => one[1] !== null))
  }

  private links(): ReadonlyArray<Link> {
    const self = this.identity.nodeId
    return this.peers().map((id) => ({
      id,
      accepts: this.network.accepts(self, id),
      connected: this.network.isConnected(self, id)
    }))
  }

  private traffic(): ReadonlyArray<PeerTraffic> {
    return this.peers().map((id) => ({
      id,
      connected: this.network.isConnected(this.identity.nodeId, id),
      sentBytes: this.sent.get(id) ?? 0,
      receivedBytes: this.received.get(id) ?? 0,
      droppedMessages: this.dropped.get(id) ?? 0
    }))
  }

  private call(address: Address, command: AdminCommand, remainingMs: number): Effect.Effect<AdminResult, NoLeader> {
    return Effect.callback<AdminResult, NoLeader>((resume) => {
      const id = this.nextCall++
      const target = this.network.endpointAt(address)
      const isReached = target !== undefined &&
        this.network.send(this, target.identity.nodeId, {
          _tag: "AdminRequest",
          id,
          hops: 0,
          remainingMs: Math.floor(remainingMs),
          command
        })
      // A refused connection is noticed quickly, a lost request only at the timeout.
      const wait = isReached ? remainingMs : Math.min(remainingMs, 20)
      const timer = this.host.after(wait, () => {
        this.calls.delete(id)
        resume(Effect.fail(new NoLeader({ message: `${address} cannot be reached` })))
      })
      this.calls.set(id, (result) => {
        this.calls.delete(id)
        timer.cancel()
        resume(Effect.succeed(result))
      })
      return Effect.sync(() => {
        timer.cancel()
        this.calls.delete(id)
      })
    })
  }
}

const count = (counter: Map<NodeId, number>, id: NodeId, by: number): void => {
  counter.set(id, (counter.get(id) ?? 0) + by)
}

/** Opens an endpoint, which is closed with the scope. */
export const openEndpoint = (
  network: SimNetwork,
  host: SimHost,
  identity: Identity,
  address: string,
  listener: Listener
): Effect.Effect<OpenTransport, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const endpoint = new OpenEndpoint(network, host, identity, address as Address, listener)
      network.register(endpoint)
      return endpoint
    }),
    (endpoint) =>
      Effect.sync(() => {
        network.unregister(endpoint)
        network.closedLinks.closeAll(identity.nodeId)
      })
  ).pipe(Effect.map((endpoint) => endpoint.port))
