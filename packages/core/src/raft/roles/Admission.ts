/**
 * Bounds what may enter a node's inbox, which itself has no bound: the node's own callers by count and bytes, each peer
 * by its unread bytes and messages, and cluster changes by count.
 *
 * If a peer exceeds its bound, forwarded writes are refused as `Overloaded` and their bytes are not kept. Appends with
 * entries and pieces of snapshots are dropped, as if the network had lost them. The small messages that hold the
 * cluster together (votes, heartbeats, acknowledgements) are accepted up to a second bound, on their number. All
 * dropped messages are counted.
 */
import type { ServiceError } from "../../DistKvError.ts"
import type { Limits } from "../../DistKvSettings.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { makeOverloadCounts, type OverloadCounts } from "../../domain/overload/Reason.ts"
import type { Envelope, PeerMessage } from "../../domain/PeerMessage.ts"
import type { NodeMessage } from "./NodeMessage.ts"

/** Unread bytes allowed per peer, unless a follower's window is larger. */
const unreadBytes = 16 * 1024 * 1024
/** Unread messages allowed per peer; beyond that, all its messages are dropped. */
const unreadMessages = 65_536
/** The size of a message without its entries or record. */
const messageBytes = 128
/** Cluster changes in progress on this node, from its own callers and from peers. */
const changesMost = 1024
const reserveFactor = 1.25

interface Unread {
  turn: number
  bytes: number
  messages: number
}

export class Admission {
  /** Admitted requests of callers on this node that are not answered yet. */
  writes = 0
  writeBytes = 0
  reads = 0
  /** How long the last answered one has waited, in milliseconds. */
  lastWaitMs = 0
  /** Cluster changes in progress, including those of peers. */
  changes = 0
  /** Peers' messages that were dropped, and their writes that were refused, before they entered the inbox. */
  dropped = 0
  shed = 0
  /** The calls of this node's callers that got `Overloaded`, wherever they were refused. */
  readonly refusals: Record<keyof OverloadCounts, number> = makeOverloadCounts()
  readonly limits: Limits
  /** For the calls that keep or end leases. They wait in the same queue, so they overtake nothing. */
  readonly limitsWithReserve: Limits
  private readonly mostBytes: number
  private readonly unread = new Map<NodeId, Unread>()
  /** How often the inbox was emptied. Counts of an earlier turn no longer apply. */
  private turn = 0

  constructor(limits: Limits) {
    this.limits = limits
    this.limitsWithReserve = {
      ...limits,
      pendingWrites: reserveFactor * limits.pendingWrites,
      pendingBytes: reserveFactor * limits.pendingBytes,
      pendingReads: reserveFactor * limits.pendingReads
    }
    this.mostBytes = Math.max(unreadBytes, 4 * limits.inflightBytes)
  }

  takesWrite(limits: Limits): boolean {
    return this.writes < limits.pendingWrites && this.writeBytes < limits.pendingBytes
  }

  takesRead(limits: Limits): boolean {
    return this.reads < limits.pendingReads
  }

  get takesChange(): boolean {
    return this.changes < changesMost
  }

  /** Counts the error if it is `Overloaded`. */
  countRefusal(error: ServiceError): void {
    if (error._tag === "Overloaded") this.refusals[error.reason ?? "unknown"]++
  }

  /** All messages in the inbox are being read. */
  emptied(): void {
    this.turn++
  }

  /** Returns the transport's callback, which puts peers' messages into the inbox. */
  door(offer: (message: NodeMessage) => void): (envelope: Envelope) => void {
    return (envelope) => {
      const message = this.ofPeer(envelope)
      if (message !== null) offer(message)
    }
  }

  /** Returns the message to put into the inbox: the whole one, a write without its bytes, or null if it is dropped. */
  ofPeer(envelope: Envelope): NodeMessage | null {
    const { from, message } = envelope
    let unread = this.unread.get(from)
    if (unread === undefined) this.unread.set(from, unread = { turn: this.turn, bytes: 0, messages: 0 })
    else if (unread.turn !== this.turn) {
      unread.turn = this.turn
      unread.bytes = 0
      unread.messages = 0
    }
    const weight = messageBytes + bytesOf(message)
    if (unread.messages >= unreadMessages) return this.drop()
    if (unread.bytes + weight > this.mostBytes && weight > messageBytes) {
      if (message._tag !== "ForwardRequest") return this.drop()
      this.shed++
      unread.messages++
      return { _tag: "Shed", envelope: { ...envelope, message: { ...message, record: nothing } } }
    }
    unread.messages++
    unread.bytes += weight
    return { _tag: "Peer", envelope }
  }

  /** Forgets peers that are no longer members. */
  keep(isMember: (id: NodeId) => boolean): void {
    for (const id of this.unread.keys()) if (!isMember(id)) this.unread.delete(id)
  }

  private drop(): null {
    this.dropped++
    return null
  }
}

const nothing = new Uint8Array(0)

const bytesOf = (message: PeerMessage): number => {
  switch (message._tag) {
    case "ForwardRequest":
      return message.record.length
    case "SnapshotPiece":
      return message.data.length
    case "AppendRequest": {
      let bytes = 0
      for (let i = 0; i < message.entries.length; i++) bytes += message.entries[i]!.record.length
      return bytes
    }
    default:
      return 0
  }
}
