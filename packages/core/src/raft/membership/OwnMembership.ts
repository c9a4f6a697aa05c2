/**
 * This node's own membership, and the peer list it gives the transport.
 *
 * Invariant: a refused node stays refused, also after a restart. The transport treats no member as removed before the
 * removal is committed.
 */
import type { NodeId, Refusal } from "../../domain/Identity.ts"
import { findMember, type Member, type Membership, voterIds } from "../../domain/Membership.ts"
import { directoryOf } from "../../domain/PeerDirectory.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { OpenTransport } from "../../ports/Transport.ts"
import type { MembershipLog } from "./MembershipLog.ts"

export interface OwnMembershipParts {
  readonly id: NodeId
  readonly memberships: MembershipLog
  readonly transport: OpenTransport
  /** A replica without a log dials only voters (`needsLink`). */
  readonly isReplica: boolean
  /** The refusal that an earlier run of this node received, or null. */
  readonly refused: Refusal | null
  /** Asks that a refusal be made durable. */
  readonly saveRefusal: (reason: Refusal) => void
}

export class OwnMembership {
  readonly memberships: MembershipLog
  /**
   * Why the cluster refuses this node for good; null if it does not. A refused node neither campaigns, votes nor
   * acknowledges.
   */
  refused: Refusal | null
  private readonly parts: OwnMembershipParts
  /** The members according to the node that admitted this one. */
  private welcomedBy: ReadonlyArray<Member> = []
  /** True if the transport has yet to learn of a committed membership. */
  private owesDirectory = false

  constructor(parts: OwnMembershipParts) {
    this.parts = parts
    this.memberships = parts.memberships
    this.refused = parts.refused
    if (this.isRemoved) this.refuse("removed")
    if (this.inForce.members.length > 0) this.tellTransport()
  }

  get inForce(): Membership {
    return this.memberships.current
  }

  get isVoter(): boolean {
    return findMember(this.inForce, this.parts.id)?.standing === "voter"
  }

  get isSoleVoter(): boolean {
    return this.isVoter && voterIds(this.inForce).length === 1
  }

  /**
   * True if this node may campaign. A node that loses its vote by an uncommitted entry may still have to: perhaps no
   * other node holds that entry (thesis §4.2.2).
   */
  get mayCampaign(): boolean {
    if (this.refused !== null) return false
    return this.isVoter ||
      this.memberships.possible.some((one) => findMember(one, this.parts.id)?.standing === "voter")
  }

  /**
   * This node was admitted to a cluster with these members. Their keys are trusted until its own log lists the members:
   * otherwise a leader whose key is in no local file could not send that log.
   */
  welcome(members: ReadonlyArray<Member>): void {
    this.welcomedBy = members
    this.tellTransport()
  }

  /** A config entry joined the log and takes effect at once (thesis §4.1). */
  append(index: LogIndex, membership: Membership): void {
    this.memberships.append(index, membership)
    this.tellTransport()
  }

  /** The entry at `index` and all later ones were removed from the log. */
  truncateFrom(index: LogIndex): void {
    if (this.memberships.truncateFrom(index)) this.tellTransport()
  }

  /**
   * The log begins anew after a snapshot with this committed membership. This node may be among the removed members.
   */
  reset(index: LogIndex, membership: Membership): void {
    this.memberships.reset(index, membership)
    this.owesDirectory = true
    if (this.isRemoved) this.refuse("removed")
  }

  /** The log is committed up to `index`. Returns true if that commits a membership. */
  commitTo(index: LogIndex): boolean {
    if (!this.memberships.isChanging || !this.memberships.commitTo(index)) return false
    // The transport learns of it at the end of the turn, because a removed peer must be told before it is disconnected.
    this.owesDirectory = true
    if (this.isRemoved) this.refuse("removed")
    return true
  }

  /** True if `id` is a member by the last committed membership. */
  readonly isCommittedMember = (id: NodeId): boolean => findMember(this.memberships.lastCommitted, id) !== undefined

  /** The cluster refuses this node for good. */
  refuse(reason: Refusal): void {
    if (this.refused !== null) return
    this.refused = reason
    this.owesDirectory = true
    this.parts.saveRefusal(reason)
  }

  /** Called once the messages of a turn were sent. */
  endTurn(): void {
    if (this.owesDirectory) this.tellTransport()
  }

  /** True if this node's removal is committed. */
  private get isRemoved(): boolean {
    return this.memberships.lastCommitted.tombstones.some((gone) => gone.id === this.parts.id)
  }

  private tellTransport(): void {
    this.owesDirectory = false
    const directory = directoryOf(this.inForce, this.memberships.lastCommitted)
    const members = directory.members.length > 0
      ? directory.members
      : this.welcomedBy.filter(({ standing }) => !this.parts.isReplica || standing === "voter")
    // No member talks to a removed node, so it connects to none.
    const isRemoved = this.refused === "removed"
    this.parts.transport.setMembership({ ...directory, members: isRemoved ? [] : members }, this.trusted())
  }

  /** The members whose keys are trusted: the committed ones, and those that this node was told about. */
  private trusted(): Membership {
    const committed = this.memberships.lastCommitted
    if (findMember(committed, this.parts.id) !== undefined) return committed
    // This node was admitted by an entry that it does not know to be committed yet.
    const told = this.welcomedBy.length > 0 ? this.welcomedBy : this.inForce.members
    const others = told.filter((member) => findMember(committed, member.id) === undefined)
    return { ...committed, members: [...committed.members, ...others] }
  }
}
