/**
 * How this node treats a peer, and which messages the peer may send. All transports use these rules.
 *
 * The transport has already checked that the peer's key is trusted.
 */
import { belowFloorRefusal, floorLevel } from "./Features.ts"
import type { Address, ClusterId, Incarnation, NodeId, PublicKey } from "./Identity.ts"
import { findMember, type Membership } from "./Membership.ts"
import type { Envelope, PeerMessage } from "./PeerMessage.ts"
import { logStart, type Term } from "./Position.ts"

/** A node's claims when a connection begins, beside the key that it has proved to own. */
export interface PeerIdentity {
  readonly nodeId: NodeId
  readonly incarnation: Incarnation
  /** Null while it belongs to no cluster. */
  readonly clusterId: ClusterId | null
  readonly publicKey: PublicKey
  /** The bits of `Features.ts` that it announces. */
  readonly features?: number | undefined
  /** The level of `Features.ts` that it announces. */
  readonly level?: number | undefined
}

/** The addresses that a node states for itself; `http` is null if it serves no HTTP. */
export interface Introduction {
  readonly address: Address
  readonly http: string | null
}

/**
 * The members to stay connected with: those in force, and those whose removal is not committed yet, since they must
 * learn of it. A tombstone counts once it is committed; until then the removal may be undone.
 */
export const directoryOf = (inForce: Membership, committed: Membership): Membership => {
  const departing = committed.members.filter((member) => findMember(inForce, member.id) === undefined)
  return { ...inForce, members: [...inForce.members, ...departing], tombstones: committed.tombstones }
}

/**
 * The standing of a peer.
 *
 * `member`: it may send every message. `guest`: its key is trusted, but it is not a member; it may only ask to join.
 * `removed`: it has the key or the id of a removed member. It gets a notice, then the link ends; requests that it sends
 * as a guest get the same notice. `refused`: the connection ends; `reason` is for the log and says what to change.
 */
export type PeerStanding =
  | { readonly _tag: "member" }
  | { readonly _tag: "guest" }
  | { readonly _tag: "removed" }
  | { readonly _tag: "refused"; readonly reason: string }

const member: PeerStanding = { _tag: "member" }
const guest: PeerStanding = { _tag: "guest" }
const removed: PeerStanding = { _tag: "removed" }
const refused = (reason: string): PeerStanding => ({ _tag: "refused", reason })

/**
 * Judges a peer by this node's identity and by the membership it knows.
 *
 * A node without a cluster or a membership accepts raft traffic from every trusted key, because it must learn the
 * members from a peer. The same is true for a member that was away while another one was added: a trusted key that
 * states this node's own cluster, and an id that no member has, counts as a new member (thesis §4.1). Until the
 * membership contains that peer, the Raft state accepts only its appends and vote requests.
 */
export const judgePeer = (own: PeerIdentity, membership: Membership, peer: PeerIdentity): PeerStanding => {
  if (peer.publicKey === own.publicKey) return refused("it uses this node's own key")
  if (peer.level !== undefined && peer.level < floorLevel) return refused(belowFloorRefusal)
  if (own.clusterId !== null && peer.clusterId !== null && own.clusterId !== peer.clusterId) {
    return refused(`it belongs to cluster ${peer.clusterId}, but this node belongs to ${own.clusterId}`)
  }
  if (membership.tombstones.some((gone) => gone.publicKey === peer.publicKey || gone.id === peer.nodeId)) {
    return removed
  }
  const known = findMember(membership, peer.nodeId)
  if (known === undefined) {
    const ownsOther = membership.members.some((other) => other.publicKey === peer.publicKey)
    const isOurs = own.clusterId === null || membership.members.length === 0 || peer.clusterId === own.clusterId
    return isOurs && !ownsOther ? member : guest
  }
  if (known.publicKey !== peer.publicKey) return guest
  return known.incarnation === null || known.incarnation === peer.incarnation ? member : guest
}

/** The notice that a removed member gets instead of a connection. */
export const removedNotice: PeerMessage = {
  _tag: "Refused",
  term: 0 as Term,
  reason: "removed",
  lost: logStart
}

/** True if a peer of this standing may send the message. A guest speaks only for itself, and not through others. */
export const maySay = (standing: PeerStanding, peer: PeerIdentity, message: PeerMessage): boolean => {
  if (standing._tag === "member") return true
  if (standing._tag === "refused" || message._tag !== "AdminRequest" || message.hops !== 0) return false
  const { command } = message
  return command._tag === "Join" && command.id === peer.nodeId && command.publicKey === peer.publicKey &&
    command.incarnation === peer.incarnation
}

/**
 * Requests that arrive by `call` get ids from here on. The transport assigns them, so that each answer returns to its
 * sender, whatever id the sender chose. Requests over a member's link have lower ids.
 */
export const firstCallId = 2 ** 52

/** A message with what the transport knows of its sender. */
export const envelopeOf = (peer: PeerIdentity, message: PeerMessage): Envelope => {
  const { clusterId, features, incarnation, level, nodeId: from, publicKey } = peer
  // Spreading the level would call into V8's runtime for each message.
  return level === undefined
    ? { from, incarnation, publicKey, clusterId, features, message }
    : { from, incarnation, publicKey, clusterId, features, level, message }
}
