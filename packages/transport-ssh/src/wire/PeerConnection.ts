/**
 * One authenticated SSH connection, incoming or outgoing: its lanes, their hellos, and the frames that follow.
 *
 * A violation of the protocol closes this connection only. Nothing is passed on after the close, so frames of a
 * replaced connection are discarded.
 */
import {
  decodeMessage,
  encodeMessage,
  firstCallId,
  laneOf,
  maySay,
  type PeerIdentity,
  type PeerMessage,
  type PeerStanding,
  removedNotice
} from "@distkv/core"
import { describeThrown, type LaneReceiver, type TakeLane } from "@distkv/core/internal"
import type { Socket } from "node:net"
import type { Duplex } from "node:stream"
import { sourceAddress } from "../accepting/LoginLimiter.ts"
import type { AuthorizedKey } from "../keys/AuthorizedKeys.ts"
import { emitAtOnce } from "./emitAtOnce.ts"
import { decodeHello, encodeHello, type Hello, pickLatestHello, type Purpose } from "./Hello.ts"
import { Lane, packetBytes, takesPackets } from "./Lane.ts"
import { Pings } from "./Pings.ts"
import { frameKind, type LaneName, largePackets, maxFrameBytes } from "./SshWire.ts"

/** The underlying SSH connection. */
export interface SshEnd {
  readonly socket: Socket
  /** Closes the SSH connection. */
  readonly end: () => void
  /** Starts a new key exchange; only the accepting side can do that. */
  readonly rekey: ((done: () => void) => void) | null
  /** True if the peer may send large packets. */
  readonly takesLargePackets?: boolean
}

export interface ConnectionEvents {
  /** This node's current hello. */
  readonly hello: (purpose: Purpose) => Hello
  /** The peer's standing in the cluster. Checked at each hello and whenever it may have changed. */
  readonly judge: (peer: PeerIdentity) => PeerStanding
  readonly established: (connection: PeerConnection) => void
  readonly message: (connection: PeerConnection, message: PeerMessage, bytes: number) => void
  readonly malformed: (connection: PeerConnection, flaw: string) => void
  readonly refused: (connection: PeerConnection, reason: string) => void
  readonly closed: (connection: PeerConnection, reason: string) => void
  /** Absent unless the node has `MemberLanes`. */
  readonly takeLane?: TakeLane | undefined
}

/** A closed connection's socket is destroyed after this time, in milliseconds. */
const farewellMs = 500

/** The feature bits that fit in a small integer. */
const knowableFeatures = 2n ** 30n - 1n

export class PeerConnection {
  readonly key: AuthorizedKey
  /** True if this side dialled. */
  readonly dialled: boolean
  readonly pings = new Pings()
  readonly startedAt = performance.now()
  /** When the last bytes were read, by `performance.now`. */
  heardAt = performance.now()
  /** True once the peer's hello has arrived on every required lane. */
  established = false
  closed = false
  /** True if the other side or the network has ended it, and not a decision of this node. */
  isClosedRemotely = false
  purpose: Purpose
  peer: PeerIdentity | null = null
  /** The peer's latest hello; its `run` identifies the run of the process. */
  hello: Hello | null = null
  private standing: PeerStanding = { _tag: "refused", reason: "it has not identified itself" }
  private readonly end: SshEnd
  private readonly events: ConnectionEvents
  private readonly lanes: Readonly<Record<LaneName, Lane>>
  private service: LaneReceiver | undefined
  private rekeyedAt = performance.now()
  private rekeyedBytes = 0
  private rekeying = false

  constructor(end: SshEnd, key: AuthorizedKey, dialled: Purpose | null, events: ConnectionEvents) {
    this.end = end
    this.key = key
    this.dialled = dialled !== null
    this.purpose = dialled ?? "link"
    this.events = events
    this.lanes = {
      raft: this.makeLane("raft"),
      control: this.makeLane("control"),
      bulk: this.makeLane("bulk"),
      service: this.makeLane("service")
    }
    emitAtOnce(end.socket, () => this.heardAt = performance.now())
    end.socket.once("close", () => this.fail("the connection was lost"))
  }

  /** Number of bytes waiting to be sent. */
  get buffered(): number {
    return this.lanes.raft.buffered + this.lanes.control.buffered + this.lanes.bulk.buffered
  }

  get source(): string {
    return sourceAddress(this.end.socket)
  }

  hasLane(name: LaneName): boolean {
    return this.lanes[name].open
  }

  /** Uses an open channel as a lane, and sends this node's hello on it. */
  attach(name: LaneName, channel: Duplex): void {
    if (this.closed || !takesPackets(channel)) {
      channel.on("error", () => undefined)
      channel.resume()
      if (!this.closed) this.destroy("it accepts only packets of a few bytes")
      return
    }
    const lane = this.lanes[name]
    lane.attach(channel)
    this.greet(lane)
    lane.flush()
  }

  private greet(lane: Lane): void {
    const hello = this.events.hello(this.purpose)
    const features = this.end.takesLargePackets === true ? hello.features | largePackets : hello.features
    lane.push(frameKind.hello, encodeHello({ ...hello, features }))
  }

  /** Queues an encoded message. */
  push(lane: LaneName, body: Uint8Array): void {
    this.lanes[lane].push(frameKind.message, body)
  }

  /** Sends the queued frames, with one write per lane. */
  flush(): void {
    if (this.closed) return
    const { bulk, control, raft } = this.lanes
    if (control.unflushed + bulk.unflushed === 0) return this.flushLane(raft)
    const { socket } = this.end
    socket.cork()
    raft.flush()
    control.flush()
    bulk.flush()
    socket.uncork()
  }

  /** Several packets leave in one system call. A single one needs no cork for that. */
  private flushLane(lane: Lane): void {
    if (lane.unflushed < packetBytes) return lane.flush()
    this.end.socket.cork()
    lane.flush()
    this.end.socket.uncork()
  }

  /** Sends a new hello on all lanes, because this node's cluster or address has changed. */
  greetAgain(): void {
    // A caller needs only one answer, and the first hello was sufficient.
    if (this.closed || this.purpose === "call") return
    for (const lane of [this.lanes.raft, this.lanes.control, this.lanes.bulk]) {
      if (lane.open) this.greet(lane)
    }
    this.flush()
  }

  /** Called with every tick. Sends a ping if one is due, and nothing is queued. */
  pingIfIdle(ticks: number, pace: number, isStarved: boolean): void {
    const { socket } = this.end
    const announced = this.pings.chooseAnnouncement(ticks, pace, isStarved)
    if (!this.pings.isDue(socket.bytesWritten, ticks, pace, announced) || this.lanes.raft.buffered > 0) return
    this.lanes.raft.push(frameKind.ping, Uint8Array.of(announced))
    this.flush()
    this.pings.noteSent(socket.bytesWritten, announced)
  }

  /** Called with every tick. All bytes count, even those of SSH itself, because only the peer can produce them. */
  isSilent(ticks: number, grace: number): boolean {
    return this.pings.isPeerSilent(this.end.socket.bytesRead, ticks, grace)
  }

  /** Checks the peer's standing again, and closes the connection if it is no longer sufficient. */
  judgeAgain(): void {
    if (this.peer === null || this.closed) return
    this.standing = this.events.judge(this.peer)
    if (this.standing._tag === "removed" && this.purpose === "link") this.tellRemoved()
    const flaw = this.standing._tag === "refused"
      ? this.standing.reason
      : this.standing._tag === "removed" && this.purpose === "link"
      ? "it was removed from the cluster; a removed id or key is never accepted again"
      : this.standing._tag === "guest" && this.purpose === "link"
      ? "it is not a member of this node's cluster, so it may only ask to join"
      : null
    if (flaw === null) return
    this.events.refused(this, flaw)
    this.close(flaw)
  }

  /** Sends the notice on any open lane, because the connection will be closed. */
  private tellRemoved(): void {
    const lane = [this.lanes.raft, this.lanes.control].find(({ open }) => open)
    lane?.push(frameKind.message, encodeMessage(removedNotice))
  }

  /** Starts a new key exchange if the time or the bytes since the last one exceed these limits. True if it did. */
  rekeyIfDue(afterMs: number, afterBytes: number): boolean {
    const { socket } = this.end
    const now = performance.now()
    const bytes = socket.bytesRead + socket.bytesWritten
    if (this.end.rekey === null || this.rekeying || !this.established || this.closed) return false
    if (now - this.rekeyedAt < afterMs && bytes - this.rekeyedBytes < afterBytes) return false
    this.rekeying = true
    this.rekeyedAt = now
    this.rekeyedBytes = bytes
    this.end.rekey(() => (this.rekeying = false))
    return true
  }

  /** Closes the connection. Queued frames may still be sent, but nothing more is received. */
  close(reason: string): void {
    if (this.closed) return
    this.flush()
    this.lost(reason)
    this.end.end()
    this.end.socket.destroySoon()
    setTimeout(() => this.end.socket.destroy(), farewellMs).unref()
  }

  /** Closes a connection immediately, because the peer does not respond. */
  destroy(reason: string): void {
    this.lost(reason)
    this.end.socket.destroy()
  }

  /** The socket or SSH has reported the end of the connection. */
  fail(reason: string): void {
    if (!this.closed) this.isClosedRemotely = true
    this.destroy(reason)
  }

  private lost(reason: string): void {
    if (this.closed) return
    this.closed = true
    this.lanes.raft.drop()
    this.lanes.control.drop()
    this.lanes.bulk.drop()
    this.lanes.service.drop()
    this.service?.closed()
    this.events.closed(this, reason)
  }

  private makeLane(name: LaneName): Lane {
    return new Lane({
      frame: (kind, body) => {
        if (this.closed) return false
        this.take(name, kind, body)
        return !this.closed
      },
      broken: (reason, malformed) => {
        if (this.closed) return
        this.isClosedRemotely = !malformed
        if (malformed) this.fault(reason)
        else this.close(reason)
      }
    })
  }

  private fault(flaw: string): void {
    this.events.malformed(this, flaw)
    this.close(flaw)
  }

  private take(name: LaneName, kind: number, body: Uint8Array): void {
    if (kind === frameKind.hello) this.takeHello(name, body)
    else if (!this.lanes[name].hasHello) this.fault("it sent data before its hello")
    else if (kind === frameKind.message && name === "service") this.service?.receive(body)
    else if (kind === frameKind.message) this.takeMessage(name, body)
    else if (kind === frameKind.ping && name === "raft") this.pings.takePing(body)
    else this.fault(`an unknown frame of kind ${kind}`)
  }

  private takeHello(name: LaneName, body: Uint8Array): void {
    const sent = decodeHello(body)
    if (typeof sent === "string") return this.fault(sent)
    const hello = pickLatestHello(this.hello, sent, this.lanes[name].hasClusterId)
    if (hello === null) return this.fault("its identity has changed")
    this.lanes[name].hasClusterId = sent.clusterId !== null
    this.hello = hello
    if (!this.dialled) this.purpose = hello.purpose
    const { clusterId, incarnation, level, nodeId } = hello
    const features = Number(hello.features & knowableFeatures)
    this.peer = { nodeId, incarnation, clusterId, publicKey: this.key.publicKey, features, level }
    this.judgeAgain()
    if (this.closed) return
    this.lanes[name].hasHello = true
    this.lanes[name].reader.limit = maxFrameBytes
    if ((sent.features & largePackets) !== 0n) this.lanes[name].useLargePackets()
    if (name === "service" && this.purpose === "link") {
      this.service ??= this.events.takeLane?.(nodeId, (frame) => this.sendToService(frame))
    }
    const { control, raft } = this.lanes
    if (this.established || !control.hasHello || (this.purpose === "link" && !raft.hasHello)) return
    this.established = true
    this.events.established(this)
  }

  /** These frames do not count as `buffered`, so they never make a message of Raft drop. */
  private sendToService(frame: Uint8Array): void {
    if (this.closed) return
    this.push("service", frame)
    this.flushLane(this.lanes.service)
  }

  private takeMessage(name: LaneName, body: Uint8Array): void {
    const message = this.decode(body)
    if (typeof message === "string") return this.fault(message)
    if (laneOf(message) !== name && message._tag !== "Refused") {
      return this.fault(`a ${message._tag} message on the ${name} channel`)
    }
    if (this.peer === null || !this.mayTake(this.peer, message)) {
      this.events.refused(this, `it is not allowed to send ${message._tag}`)
      return this.close(`it is not allowed to send ${message._tag}`)
    }
    this.events.message(this, message, body.length)
  }

  /** A call carries only a request and its reply; a link carries everything except calls. */
  private mayTake(peer: PeerIdentity, message: PeerMessage): boolean {
    if (this.purpose === "link") {
      const isCall = (message._tag === "AdminRequest" || message._tag === "AdminReply") && message.id >= firstCallId
      return this.standing._tag === "member" && !isCall
    }
    if (this.dialled) return message._tag === "AdminReply"
    return message._tag === "AdminRequest" && maySay(this.standing, peer, message)
  }

  private decode(body: Uint8Array): PeerMessage | string {
    try {
      return decodeMessage(body)
    } catch (cause) {
      return describeThrown(cause)
    }
  }
}
