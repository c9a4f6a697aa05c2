/**
 * A node's connections, and which of them is the link to which member.
 *
 * Each pair of members that needs one (`needsLink`) has one link, which carries traffic in both directions. Both sides
 * may dial. If that creates two connections, the one dialled by the smaller node id stays. Of two dialled by the same
 * side, the newer one stays.
 * Another process of the peer gets a link only once the old one has ended, because it may run on a copy of the
 * directory.
 */
import {
  type ClusterId,
  emptyMembership,
  encodeMessage,
  type Envelope,
  envelopeOf,
  firstCallId,
  type Introduction,
  judgePeer,
  laneOf,
  type Link,
  type Membership,
  type NodeId,
  ownFeatures,
  type PeerIdentity,
  type PeerMessage,
  type PeerMessageOf,
  type PeerStanding,
  type PeerTraffic,
  SharedEncoding
} from "@distkv/core"
import { findMember, needsLink, ownLevel, type TakeLane } from "@distkv/core/internal"
import type { TrustedKeys } from "../keys/TrustedKeys.ts"
import { isIntroduced } from "../secrets/Introduction.ts"
import type { Log, SshCounters } from "../SshLog.ts"
import { computeTickMs, type SshSettings } from "../SshSettings.ts"
import { type Hello, type Purpose, wireVersion } from "../wire/Hello.ts"
import type { ConnectionEvents, PeerConnection } from "../wire/PeerConnection.ts"
import { maxFrameBytes } from "../wire/SshWire.ts"
import { MemberAddresses } from "./MemberAddresses.ts"
import { MemberDialer } from "./MemberDialer.ts"
import { choosePace, describePeer, Peer } from "./Peer.ts"
import { PendingCalls } from "./PendingCalls.ts"
import { Refusals } from "./Refusals.ts"

/** Tries to connect to a member and reports whether that succeeded. The returned function cancels the attempt. */
export type ReachMember = (id: NodeId, done: (reached: boolean) => void) => () => void

/** In election timeouts: a link that is not needed is closed after this long without a message. */
const unusedFor = 3
/** Maximum number of simultaneous connections per key: a link, its successor, and calls. */
const maxPerKey = 16
/** Maximum duration of a call's connection; a call takes at most a minute. */
const callConnectionMs = 70_000

export class Links {
  identity: PeerIdentity
  membership: Membership = emptyMembership
  readonly addresses = new MemberAddresses()
  /** Called when the other side has closed the link to a peer. */
  onLinkClosed: ((peer: NodeId) => void) | undefined
  onLinkOpened: ((peer: NodeId) => void) | undefined
  private introduced: Introduction | null = null
  readonly events: ConnectionEvents
  private readonly settings: SshSettings
  private readonly run: string
  private readonly trusted: TrustedKeys
  private readonly receive: (envelope: Envelope) => void
  private readonly reach: ReachMember
  private readonly counters: SshCounters
  private readonly log: Log
  private readonly peers = new Map<NodeId, Peer>()
  private readonly connections = new Set<PeerConnection>()
  private readonly unflushed = new Set<PeerConnection>()
  private readonly encoding = new SharedEncoding()
  private readonly calls = new PendingCalls()
  private readonly refusals: Refusals
  private tickedAt = performance.now()
  private closing = false

  constructor(
    settings: SshSettings,
    identity: PeerIdentity,
    run: string,
    trusted: TrustedKeys,
    receive: (envelope: Envelope) => void,
    reach: ReachMember,
    counters: SshCounters,
    log: Log,
    takeLane?: TakeLane
  ) {
    this.settings = settings
    this.identity = identity
    this.run = run
    this.trusted = trusted
    this.receive = receive
    this.reach = reach
    this.counters = counters
    this.log = log
    this.refusals = new Refusals(log)
    this.events = {
      hello: (purpose) => this.hello(purpose),
      judge: (peer) => this.judge(peer),
      established: (connection) => this.established(connection),
      message: (connection, message, bytes) => this.message(connection, message, bytes),
      malformed: (connection, flaw) => this.malformed(connection, flaw),
      refused: (connection, reason) => this.refused(connection, reason),
      closed: (connection, reason) => this.closed(connection, reason),
      takeLane
    }
  }

  /** The current number of authenticated connections. */
  get connectionCount(): number {
    return this.connections.size
  }

  send(to: NodeId, message: PeerMessage): boolean {
    if (message._tag === "AdminReply" && message.id >= firstCallId) return this.answer(message)
    const peer = this.ensurePeer(to)
    const body = this.encoding.encode(message)
    const lane = laneOf(message)
    if (peer.link === null || !this.hasRoom(peer.link, body) || !peer.link.hasLane(lane)) {
      peer.droppedMessages++
      return false
    }
    peer.link.push(lane, body)
    peer.sentBytes += body.length
    this.unflushed.add(peer.link)
    return true
  }

  flush(): void {
    if (this.unflushed.size === 0) return
    for (const connection of this.unflushed) connection.flush()
    this.unflushed.clear()
    this.encoding.forget()
  }

  setMembership(membership: Membership, committed = membership): void {
    this.membership = membership
    this.addresses.setMembers(membership.members)
    const lost = this.settings.trust === "members" &&
      this.trusted.setMembers(committed.members.map((member) => member.publicKey))
    if (this.closing) return
    for (const member of membership.members) {
      if (member.id === this.identity.nodeId) continue
      const peer = this.ensurePeer(member.id)
      peer.dialer ??= this.makeDialer(peer)
      peer.dialer.kick()
    }
    for (const peer of this.peers.values()) {
      if (findMember(membership, peer.id) !== undefined) continue
      peer.dialer?.stop()
      peer.dialer = null
      if (peer.link === null && membership.members.length > 0) this.peers.delete(peer.id)
    }
    for (const connection of [...this.connections]) connection.judgeAgain()
    if (lost) this.recheckTrust()
  }

  introduce(own: Introduction): void {
    this.introduced = own
    for (const connection of [...this.connections]) connection.greetAgain()
  }

  introductions(): ReadonlyMap<NodeId, Introduction> {
    const all = new Map<NodeId, Introduction>()
    for (const { id, link } of this.peers.values()) {
      const own = link?.hello?.introduction ?? null
      if (own !== null) all.set(id, own)
    }
    return all
  }

  setClusterId(clusterId: ClusterId): void {
    this.identity = { ...this.identity, clusterId }
    for (const connection of [...this.connections]) {
      connection.judgeAgain()
      connection.greetAgain()
    }
  }

  links(): ReadonlyArray<Link> {
    return this.membership.members.filter((member) => member.id !== this.identity.nodeId).map((member) => ({
      id: member.id,
      accepts: this.trusted.has(member.publicKey),
      connected: (this.peers.get(member.id)?.link ?? null) !== null
    })).sort((left, right) => left.id < right.id ? -1 : 1)
  }

  traffic(): ReadonlyArray<PeerTraffic> {
    return [...this.peers.values()].map((peer) => ({
      id: peer.id,
      connected: peer.link !== null,
      sentBytes: peer.sentBytes,
      receivedBytes: peer.receivedBytes,
      droppedMessages: peer.droppedMessages
    })).sort((left, right) => left.id < right.id ? -1 : 1)
  }

  readonly level = (id: NodeId): number | null => this.peers.get(id)?.level ?? null
  readonly silentMs = (id: NodeId): number => performance.now() - (this.peers.get(id)?.link?.heardAt ?? -Infinity)

  /** Registers an authenticated connection. Checks its key again, which may have been revoked in the meantime. */
  adopt(connection: PeerConnection): void {
    const sameKey = [...this.connections].filter((one) => one.key.publicKey === connection.key.publicKey).length
    this.connections.add(connection)
    if (this.closing) connection.close("this node is closing")
    else if (!this.trusts(connection)) this.revoke(connection)
    else if (sameKey >= maxPerKey) {
      this.refused(connection, `its key already has ${maxPerKey} connections`)
      connection.close("too many connections with one key")
    }
  }

  readonly isDown = (id: NodeId): boolean => this.peers.get(id)?.isDown === true
  readonly isStarved = (id: NodeId): boolean => this.peers.get(id)?.link?.pings.isPeerSlow === true

  /** Notes and logs a failed attempt to reach a member, unless it has connected meanwhile, as from a new address. */
  unreached(id: NodeId, reason: string): void {
    const peer = this.peers.get(id)
    if (peer?.link !== null) return
    peer.isDown = reason.includes("ECONNREFUSED")
    this.refusals.report(id, `${id} cannot be reached: ${reason}`)
  }

  /** Closes connections whose keys are no longer trusted. */
  recheckTrust(): void {
    for (const connection of [...this.connections]) if (!this.trusts(connection)) this.revoke(connection)
  }

  private trusts({ key }: PeerConnection): boolean {
    return isIntroduced(key) || this.trusted.has(key.publicKey)
  }

  private revoke(connection: PeerConnection): void {
    this.counters.revoked++
    this.log("warn", `the key ${connection.key.fingerprint} is no longer trusted; closing its connection`)
    connection.close("its key is no longer trusted")
  }

  /** Called every `computeTickMs`. Sends pings, closes silent and expired connections, and renews session keys. */
  tick(graceMs: number): void {
    const now = performance.now()
    const { electionTimeoutMs, loginGraceMs, rekeyAfterMs, rekeyBytes } = this.settings
    const ticks = (now - this.tickedAt) / computeTickMs(this.settings)
    this.tickedAt = now
    for (const connection of [...this.connections]) {
      const age = now - connection.startedAt
      if (!connection.established && age > loginGraceMs) connection.destroy("it did not identify itself in time")
      else if (connection.purpose === "call" && age > callConnectionMs) connection.close("the call took too long")
      else if (connection.purpose === "link" && connection.established) {
        const pace = choosePace(this.membership, this.identity.nodeId, connection.peer?.nodeId)
        if (connection.isSilent(ticks, graceMs / electionTimeoutMs)) {
          this.counters.silentPeers++
          connection.destroy("it sent nothing for an election timeout")
        } else connection.pingIfIdle(ticks, pace, graceMs > 0)
      }
      connection.rekeyIfDue(rekeyAfterMs, rekeyBytes)
    }
    for (const peer of this.peers.values()) {
      peer.closeIfUnused(peer.link !== null && this.needs(peer), now, unusedFor * electionTimeoutMs)
    }
  }

  close(): void {
    this.closing = true
    for (const peer of this.peers.values()) peer.dialer?.stop()
    for (const connection of [...this.connections]) connection.close("this node is closing")
  }

  private hello(purpose: Purpose): Hello {
    const { clusterId, incarnation, nodeId } = this.identity
    return {
      lowest: wireVersion,
      highest: wireVersion,
      purpose,
      features: BigInt(ownFeatures),
      level: ownLevel,
      run: this.run,
      nodeId,
      incarnation,
      clusterId,
      introduction: this.introduced
    }
  }

  private judge(peer: PeerIdentity): PeerStanding {
    return judgePeer(this.identity, this.membership, peer)
  }

  private ensurePeer(id: NodeId): Peer {
    const known = this.peers.get(id)
    if (known !== undefined) return known
    const peer = new Peer(id)
    this.peers.set(id, peer)
    return peer
  }

  private needs({ id }: Peer): boolean {
    return needsLink(this.membership, this.identity.nodeId, id)
  }

  private makeDialer(peer: Peer): MemberDialer {
    const { electionTimeoutMs, heartbeatMs } = this.settings
    // The smaller id dials first, because its connection would be preferred anyway.
    const firstMs = this.identity.nodeId < peer.id ? 1 : 2 * heartbeatMs
    const limits = { firstMs, baseMs: heartbeatMs, maxMs: Math.max(250, electionTimeoutMs) }
    const isIdle = () => peer.link !== null || this.closing || !this.needs(peer)
    return new MemberDialer(limits, isIdle, (done) => {
      this.counters.dials++
      return this.reach(peer.id, done)
    })
  }

  private established(connection: PeerConnection): void {
    if (connection.purpose === "call" || connection.peer === null) return
    const peer = this.ensurePeer(connection.peer.nodeId)
    if (!connection.dialled) this.addresses.cameFrom(peer.id, connection.source)
    const old = peer.link
    if (old !== null && !this.replaces(connection, old)) {
      this.counters.superseded++
      return connection.close("the pair has another connection")
    }
    peer.link = connection
    peer.isDown = false
    peer.level = connection.peer.level ?? null
    peer.dialer?.connected()
    this.refusals.clear(connection.key.publicKey)
    this.refusals.clear(peer.id)
    this.onLinkOpened?.(peer.id)
    if (old === null) return this.log("info", `connected to ${peer.id}`)
    this.counters.superseded++
    old.close("the pair has a better connection")
  }

  private replaces(fresh: PeerConnection, old: PeerConnection): boolean {
    if (fresh.key.publicKey !== old.key.publicKey || fresh.hello?.run !== old.hello?.run) return false
    const preferred = (one: PeerConnection) =>
      one.peer !== null && one.dialled === (this.identity.nodeId < one.peer.nodeId)
    return preferred(fresh) || !preferred(old)
  }

  private message(connection: PeerConnection, message: PeerMessage, bytes: number): void {
    const { peer } = connection
    if (peer === null) return
    // It precedes the end of a refused connection, which never becomes a link.
    if (message._tag === "Refused" && message.reason === "removed") return this.receive(envelopeOf(peer, message))
    if (connection.purpose === "link") {
      const known = this.peers.get(peer.nodeId)
      // Ignores messages on connections that are not the pair's link.
      if (known?.link !== connection) return
      known.receivedBytes += bytes
      return this.receive(envelopeOf(peer, message))
    }
    const request = message._tag === "AdminRequest" ? this.calls.take(connection, message) : null
    if (request !== null) this.receive(envelopeOf(peer, request))
  }

  private answer(message: PeerMessageOf<"AdminReply">): boolean {
    const caller = this.calls.settle(message.id)
    if (caller === undefined) return false
    caller.connection.push("control", encodeMessage({ ...message, id: caller.id }))
    this.unflushed.add(caller.connection)
    return true
  }

  private hasRoom(link: PeerConnection, body: Uint8Array): boolean {
    return body.length < maxFrameBytes && link.buffered + body.length <= this.settings.sendBufferBytes
  }

  private malformed(connection: PeerConnection, flaw: string): void {
    this.counters.malformedFrames++
    this.log("warn", `${describePeer(connection)} violated the protocol; closing its connection: ${flaw}`)
  }

  private refused(connection: PeerConnection, reason: string): void {
    this.counters.refusedPeers++
    this.refusals.report(connection.key.publicKey, `refused ${describePeer(connection)}: ${reason}`)
  }

  private closed(connection: PeerConnection, reason: string): void {
    this.connections.delete(connection)
    this.unflushed.delete(connection)
    this.calls.forget(connection)
    const peer = connection.peer === null ? undefined : this.peers.get(connection.peer.nodeId)
    if (peer?.link === connection) {
      peer.link = null
      this.log("info", `the connection to ${peer.id} ended: ${reason}`)
      if (connection.isClosedRemotely) this.onLinkClosed?.(peer.id)
    }
    // Even if the connection never became a link, because a dialer may have waited for it.
    for (const one of this.peers.values()) one.dialer?.kick()
  }
}
