/**
 * A simulated network in which addresses matter: two members have a link only if one of them knows where the other is.
 * It also has the meetings of replicas, which are lost, delayed and cut like messages.
 */
import {
  type Address,
  type DurableClaim,
  emptyMembership,
  firstCallId,
  type Meetings,
  type Membership,
  type Met,
  type NodeId,
  type OpenTransport,
  type PeerMessage,
  type Transport
} from "@distkv/core"
import { findMember, type Mac, needsLink } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { type Endpoint, publicKeyOf } from "../world/SimEndpoint.ts"
import type { SimHost } from "../world/SimHost.ts"
import { SimNetwork } from "../world/SimNetwork.ts"
import { macFor, SimSecrets } from "./SimSecrets.ts"

/** One process of a replica. */
interface Station {
  readonly id: NodeId
  readonly address: Address
  readonly host: SimHost
  readonly network: ReplicaNetwork
  readonly macs: ReadonlyArray<Mac>
  readonly located: Map<NodeId, Address>
  readonly linked: WeakSet<Station>
  membership: Membership
  handler: Parameters<Meetings["answer"]>[0] | null
}

/** Decides about a meeting's request or reply. True if it is lost. */
export type MeetingFilter = (from: string, to: string, text: string, isReply: boolean) => boolean

export class ReplicaNetwork extends SimNetwork {
  readonly secrets = new SimSecrets(this.world)
  /** The addresses at which a stranger listens. */
  readonly strangers = new Set<Address>()
  /** The networks of other worlds, whose replicas can be met, but get no messages. */
  neighbours: ReadonlyArray<ReplicaNetwork> = []
  /** The number of meetings that were begun. */
  meetingCount = 0
  /** True if replicas listen on all interfaces, and have to find their addresses. */
  isWildcard = false
  /** False if a replica's address goes silent when its process ends, as that of a pod does. */
  answersForDead = true
  /** The longest time that the processors add to a meeting. They add at least half of it. */
  handshakeMs = 0
  /** A process that is paused for this long loses its links, as over SSH. They return within that time after it. */
  silenceMs = Number.POSITIVE_INFINITY
  dropsMeeting: MeetingFilter | null = null
  /** The request or reply as it arrives. It lets a replica pass for another version. */
  changeMeeting: (from: string, to: string, text: string) => string = (_from, _to, text) => text
  resolve: (node: NodeId, host: SimHost) => Effect.Effect<ReadonlyArray<Address>, string> = () => Effect.succeed([])
  secretsOf: (node: NodeId) => ReadonlyArray<string> = () => ["the secret"]
  private readonly stations = new Map<string, Station>()
  private readonly open = new Map<string, Endpoint>()
  /** True while a call is sent, which needs no link. */
  private isCalling = false
  private readonly chance = this.world.random.fork("meetings")

  override transport(id: NodeId, address: string, host: SimHost): Transport["Service"] {
    const plain = super.transport(id, address, host)
    const station: Station = {
      id,
      address: address as Address,
      host,
      network: this,
      macs: this.secretsOf(id).map(macFor),
      located: new Map(),
      linked: new WeakSet(),
      membership: emptyMembership,
      handler: null
    }
    return {
      ...plain,
      hasSecret: true,
      open: (...args) => Effect.map(plain.open(...args), (port) => this.withMeetings(port, station))
    }
  }

  override register(endpoint: Endpoint): void {
    super.register(endpoint)
    this.open.set(endpoint.identity.nodeId, endpoint)
  }

  /** Drops all that is kept for a replica that will never run again. */
  retire(id: string): void {
    const endpoint = this.open.get(id)
    if (endpoint !== undefined) this.unregister(endpoint)
    this.open.delete(id)
    this.stations.delete(id)
  }

  /** True if no fault separates two running replicas. */
  reaches(a: string, b: string): boolean {
    return super.isConnected(a, b) && super.isConnected(b, a)
  }

  override isConnected(a: string, b: string): boolean {
    if (this.isCalling) return this.reaches(a, b)
    const [one, other] = [this.stations.get(a), this.stations.get(b)]
    if (one === undefined || other === undefined || this.isSilent(one) || this.isSilent(other)) return false
    const finds = (from: Station, to: Station) =>
      needsLink(from.membership, from.id, to.id) &&
      (from.located.get(to.id) ?? findMember(from.membership, to.id)?.address) === to.address
    const isKept = one.linked.has(other) &&
      (needsLink(one.membership, one.id, other.id) || needsLink(other.membership, other.id, one.id))
    const isLinked = super.isConnected(a, b) && (isKept || finds(one, other) || finds(other, one))
    for (const [from, to] of [[one, other], [other, one]] as const) from.linked[isLinked ? "add" : "delete"](to)
    return isLinked
  }

  override send(endpoint: Endpoint, to: NodeId, message: PeerMessage, claim?: DurableClaim): boolean {
    const isCall = (message._tag === "AdminRequest" || message._tag === "AdminReply") && message.id >= firstCallId
    const from = endpoint.identity.nodeId
    this.isCalling = isCall
    const isSent = this.isConnected(from, to) && super.send(endpoint, to, message, claim)
    this.isCalling = false
    return isSent
  }

  /** Lets the stranger dial every running replica. */
  intrude(): void {
    for (const { host, id, macs } of this.stations.values()) {
      if (!host.isDead) this.secrets.intrude(publicKeyOf(id), macs)
    }
  }

  private isSilent({ host: { lastPause } }: Station): boolean {
    if (lastPause === null) return false
    const { now } = this.world
    const lastedMs = (lastPause.until ?? now) - lastPause.since
    // The longer a member was away, the longer the others wait before they dial it again.
    return lastedMs >= this.silenceMs && now < (lastPause.until ?? now) + Math.min(this.silenceMs, lastedMs / 4)
  }

  private withMeetings(port: OpenTransport, station: Station): OpenTransport {
    this.stations.set(station.id, station)
    return {
      ...port,
      address: this.isWildcard ? "0.0.0.0:7000" as Address : port.address,
      setMembership: (membership, committed) => {
        station.membership = membership
        for (const id of station.located.keys()) if (!findMember(membership, id)) station.located.delete(id)
        port.setMembership(membership, committed)
      },
      meetings: {
        resolve: () => Effect.suspend(() => this.resolve(station.id, station.host)),
        meet: (address, request, timeoutMs) => this.meet(station, address, request, timeoutMs),
        answer: (handler) => void (station.handler = handler),
        locate: (id, address) => void station.located.set(id, address),
        isDown: (id) => this.answersForDead && (this.stations.get(id)?.host.isDead ?? true)
      }
    }
  }

  private findStation(address: Address): Station | undefined {
    return this.stations.get(this.endpointAt(address)?.identity.nodeId ?? "")
  }

  private meet(from: Station, address: Address, request: string, timeoutMs: number): Effect.Effect<Met, string> {
    return Effect.callback((resume) => {
      this.meetingCount++
      const fail = (reason: string) => () => resume(Effect.fail(reason))
      const timer = from.host.after(timeoutMs, fail("it did not answer"))
      const to = [this, ...this.neighbours].map((network) => network.findStation(address)).find(Boolean)
      const ends = { dialer: publicKeyOf(from.id), acceptor: publicKeyOf(to?.id ?? "") }
      if (this.strangers.has(address)) {
        this.secrets.pose(ends.dialer, from.macs)
        from.host.after(this.delayMs(), fail("wrong secret"))
      } else if (to === undefined) {
        // An address without a host gives no answer at all.
        if (this.chance.chance(0.5)) from.host.after(this.delayMs(), fail("the connection was refused"))
      } else if (!this.secrets.introduce(ends, from.macs, to.macs)) {
        from.host.after(this.delayMs(), fail("wrong secret"))
      } else {
        const met = (reply: string) =>
          resume(Effect.succeed({ publicKey: ends.acceptor, reply, ownAddress: from.address }))
        const reply = (text: string) =>
          this.pass(to, from, text, true, () => met(this.changeMeeting(to.id, from.id, text)))
        this.pass(
          from,
          to,
          request,
          false,
          () => to.handler?.(ends.dialer, this.changeMeeting(from.id, to.id, request), reply)
        )
      }
      return Effect.sync(timer.cancel)
    })
  }

  /** A request that has left arrives even if its sender has crashed since. */
  private pass(from: Station, to: Station, text: string, isReply: boolean, arrive: () => void): void {
    const isCut = from.network === to.network && !this.reaches(from.id, to.id)
    const isLost = from.host.isDead || isCut || this.chance.chance(this.faults.dropChance) ||
      this.dropsMeeting?.(from.id, to.id, text, isReply) === true
    if (isLost) return
    this.world.timeline.mixText(text)
    const busyMs = isReply || this.handshakeMs === 0 ? 0 : this.handshakeMs * this.chance.between(0.5, 1)
    this.world.after(busyMs + this.delayMs() * (isReply ? 1 : 5), () => {
      this.world.timeline.record(this.world.now, to.id, () => `<= ${from.id}: ${describeMeeting(text)}`)
      to.host.arrive(arrive)
    })
  }

  private delayMs(): number {
    const { meanDelayMs, minDelayMs, spikeChance, spikeMs } = this.faults
    const spike = this.chance.chance(spikeChance) ? this.chance.between(0, spikeMs) : 0
    return minDelayMs + this.chance.exponential(meanDelayMs) + spike
  }
}

const describeMeeting = (text: string): string =>
  [/"_tag":"(\w+)"/.exec(text)?.[1] ?? "reply", /"round":(\d+)/.exec(text)?.[1] ?? ""].join(" ")
