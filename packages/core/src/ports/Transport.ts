/**
 * The port to the other nodes. Laws, checked by `simulator/src/laws/TransportLaws.ts` on every implementation:
 *
 * - a message may be lost, repeated, delayed, and reordered across connections; it is never invented or changed;
 * - the sender named on an arriving envelope is the authenticated one;
 * - the buffer for each peer is bounded; messages that do not fit are dropped and counted, and never block the sender;
 * - `send` and `flush` are synchronous and never throw; messages of one turn may travel together.
 */
import { Context, type Effect, type Scope } from "effect"
import type { InvalidRequest, MembershipRejected, NoLeader, StartError } from "../DistKvError.ts"
import type { Address, ClusterId, Identity, NodeId, PublicKey } from "../domain/Identity.ts"
import type { Membership } from "../domain/Membership.ts"
import type { Introduction, PeerIdentity } from "../domain/PeerDirectory.ts"
import type { AdminCommand, AdminResult, Envelope, Link, PeerMessage } from "../domain/PeerMessage.ts"
import type { LogIndex, Term } from "../domain/Position.ts"

/**
 * A message's claim about its sender's disk. A real transport ignores it. The simulated network reports a message
 * whose claim is ahead of the sender's durable data.
 */
export interface DurableClaim {
  readonly term: Term
  readonly votedFor: NodeId | null
  /** Every entry up to here is durable; 0 claims nothing. */
  readonly index: LogIndex
}

/** Counters of one peer's link since the start of the process. */
export interface PeerTraffic {
  readonly id: NodeId
  readonly connected: boolean
  readonly sentBytes: number
  readonly receivedBytes: number
  readonly droppedMessages: number
}

/** The timing of the node in milliseconds, by which a transport can tell that a peer is silent. */
export interface Timing {
  readonly electionTimeout: number
  readonly heartbeat: number
  /** How much longer a peer may be silent at the moment, because this node is short of CPU time. */
  readonly graceMs?: (() => number) | undefined
}

/** The answer of a node that was met at an address. */
export interface Met {
  /** The key that the node has proved to own. */
  readonly publicKey: PublicKey
  readonly reply: string
  /** This node's own address on the network over which it reached the other one; null if that is unknown. */
  readonly ownAddress: Address | null
}

/**
 * The operations with which replicas find each other. A meeting is one request and its reply, as text that the
 * transport does not read. Any two nodes that trust each other's key or share a secret can meet, whatever cluster they
 * belong to. A node can meet itself.
 */
export interface Meetings {
  /** The addresses that a `host:port` stands for. Fails with the reason if it has none. */
  readonly resolve: (peer: string) => Effect.Effect<ReadonlyArray<Address>, string>
  /** Fails with the reason if the node does not answer within `timeoutMs`. */
  readonly meet: (address: Address, request: string, timeoutMs: number) => Effect.Effect<Met, string>
  /** Sets the function that answers requests. It may never call `reply`. */
  readonly answer: (handler: (publicKey: PublicKey, request: string, reply: (text: string) => void) => void) => void
  /** A member was met at this address. The next attempt to connect to it goes there. */
  readonly locate: (id: NodeId, address: Address) => void
  /**
   * True if the last attempt to connect to a member was refused, so that no process listens at its address. Silence
   * does not show that: a process whose event loop is blocked loses its links too, and then returns.
   */
  readonly isDown?: (id: NodeId) => boolean
}

/** The transport once it listens. */
export interface OpenTransport {
  /** The address of this node for its peers. It differs from the setting if the port was chosen at random. */
  readonly address: Address
  /** Queues a message; false when it was dropped at once, and then it will never arrive. */
  readonly send: (to: NodeId, message: PeerMessage, claim?: DurableClaim) => boolean
  /** Ends a turn: sends the messages queued since the last call, in one write per peer and lane. */
  readonly flush: () => void
  /**
   * Sets the members to stay connected with, their keys and addresses. It is called when a config entry is appended,
   * undone or committed. `committed` is the last committed membership; a transport that trusts the keys of members
   * takes them from there. A peer among the tombstones of `membership` gets a notice (`removedNotice`) instead of a
   * connection.
   */
  readonly setMembership: (membership: Membership, committed?: Membership) => void
  /**
   * Sets the addresses that this node states to others. It is called once, before anything else. Only a replica that
   * listens on all interfaces calls it later, whenever it has found its address.
   */
  readonly introduce: (own: Introduction) => void
  /** The addresses that connected members state. */
  readonly introductions: () => ReadonlyMap<NodeId, Introduction>
  /** Sets the cluster of this node; called once, when it is admitted. */
  readonly setClusterId: (clusterId: ClusterId) => void
  /** This node's view of its links to the members, in order of id. */
  readonly links: () => ReadonlyArray<Link>
  readonly traffic: () => ReadonlyArray<PeerTraffic>
  /**
   * The level that a peer announced when it last connected to this process; else null. This operation is optional.
   * Without it, only a leader learns the levels, from the reports of its followers.
   */
  readonly level?: ((id: NodeId) => number | null) | undefined
  /**
   * True if another voter has lately been short of CPU time, as its own `graceMs` shows. Only voters ask. This
   * operation is optional. Without it, a long garbage collection of an overloaded leader can cause an election.
   */
  readonly isStarved?: ((id: NodeId) => boolean) | undefined
  /**
   * The milliseconds since the last byte from a peer was read; infinite without a link. Parts of a message count, so
   * that a saturated link is not silent. This operation is optional. Without it, a frozen leader is replaced only after
   * the election timeout.
   */
  readonly silentMs?: ((id: NodeId) => number) | undefined
  /**
   * Sends a request to a node of which only the address is known, and waits for its answer. Its key must be trusted.
   * Fails with `NoLeader` if the node cannot be reached in time; the message says why, and which key to authorise on
   * which node.
   */
  readonly call: (
    address: Address,
    command: AdminCommand,
    remainingMs: number
  ) => Effect.Effect<AdminResult, NoLeader | InvalidRequest>
  /**
   * Asks the node at an address for its identity only. Any key other than `publicKey` is `MembershipRejected`. Fails
   * with `NoLeader` if the node cannot be asked. This operation is optional; without it, nodes that an operator adds
   * are not asked.
   */
  readonly identify?: (
    address: Address,
    publicKey: PublicKey,
    remainingMs: number
  ) => Effect.Effect<PeerIdentity, NoLeader | InvalidRequest | MembershipRejected>
  /** Optional; without it, nodes cannot start with `peers`. */
  readonly meetings?: Meetings | undefined
}

/** The port to the other nodes. `testTransport` tests an implementation. */
export class Transport extends Context.Service<Transport, {
  /** This node's own public key. */
  readonly publicKey: PublicKey
  /** True if a secret introduces unknown keys. The transport then has `meetings`, and the node is a replica. */
  readonly hasSecret?: boolean | undefined
  /** The name of this machine, with which the default id of a replica begins. */
  readonly hostName?: string | undefined
  /**
   * Listens and keeps connections until the scope closes.
   *
   * `receive` is called synchronously for every arriving message and must not throw. A request by `call` arrives as an
   * `AdminRequest`, and the transport returns its reply to the caller by its id.
   *
   * A transport may call `linkClosed` when the other side has closed or reset the link to a peer, after the last
   * message of that link. If the peer was the leader, the node then does not wait for its election timeout. A wrong or
   * missing report costs only time.
   *
   * It may also call `linkOpened` when it begins to use a new connection to a peer, however the previous one ended. The
   * node then asks at once about requests that may have been lost.
   */
  readonly open: (
    identity: Identity,
    receive: (envelope: Envelope) => void,
    timing?: Timing,
    linkClosed?: (peer: NodeId) => void,
    linkOpened?: (peer: NodeId) => void
  ) => Effect.Effect<OpenTransport, StartError, Scope.Scope>
}>()("@distkv/core/Transport") {}
