/** The members of a cluster. A config entry of the log holds a whole `Membership`. */
import { Schema } from "effect"
import { feature, floorLevel } from "./Features.ts"
import { Address, type ClusterId, Incarnation, NodeId, PublicKey } from "./Ids.ts"
import { type LogIndex, Revision } from "./Position.ts"

/**
 * How a member takes part.
 *
 * `voter` counts in quorums. `learner` only receives the log. `joining` is a learner that the leader promotes by
 * itself once it has caught up and every live voter reaches it; being part of the entry, the wish survives the leader.
 * If the cluster has its expected number of voters, such a learner stands by.
 */
export const Standing = Schema.Literals(["voter", "learner", "joining"])
export type Standing = typeof Standing.Type

/** One member. `incarnation` is null until the first contact sets it; `http` is null if it is unknown. */
export const Member = Schema.Struct({
  id: NodeId,
  incarnation: Schema.NullOr(Incarnation),
  publicKey: PublicKey,
  address: Address,
  http: Schema.NullOr(Schema.String),
  standing: Standing
})
export type Member = typeof Member.Type

/** A removed member. Its id and key can never join again. */
export const Tombstone = Schema.Struct({ id: NodeId, publicKey: PublicKey })
export type Tombstone = typeof Tombstone.Type

/** A change of the membership that a leader made by itself. */
export const MemberChange = Schema.Struct({
  /** The leader's wall clock, in milliseconds since 1970. */
  at: Schema.Int,
  member: NodeId,
  action: Schema.Literals(["promoted", "demoted", "forgotten"]),
  reason: Schema.String
})
export type MemberChange = typeof MemberChange.Type

/** The number of voters that leaders keep, the number of changes that they have made for it, and the latest ones. */
const Upkeep = Schema.Struct({
  expect: Schema.Int,
  changeCount: Schema.Int,
  changes: Schema.Array(MemberChange),
  /** The zones that members have told a leader. */
  zones: Schema.optionalKey(Schema.Array(Schema.Struct({ id: NodeId, zone: Schema.String })))
})

/**
 * The whole membership, in force from the moment its entry is appended (thesis §4.1).
 *
 * `members` is sorted by id, each id and each key once. `outgoing` is room for the outgoing voters of a joint
 * configuration; it is null, since voters change one at a time. `features` are the bits of `Features.ts` that all
 * members have announced; only an empty membership has none. `upkeep` is absent in a cluster that is managed by hand.
 * `origin` is the revision at which replicas founded the cluster; it is absent in other clusters, and never changes.
 */
export const Membership = Schema.Struct({
  members: Schema.Array(Member),
  tombstones: Schema.Array(Tombstone),
  outgoing: Schema.NullOr(Schema.Array(NodeId)),
  features: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 2 ** 30 - 1 }))),
  upkeep: Schema.optionalKey(Upkeep),
  origin: Schema.optionalKey(Revision),
  /** The lowest level of the members' programs (`Features.ts`). A stored membership of level 1 or 0 lacks it. */
  level: Schema.optionalKey(Schema.Int)
})
export type Membership = typeof Membership.Type

/** The membership of a node that has neither founded nor joined a cluster. */
export const emptyMembership: Membership = { members: [], tombstones: [], outgoing: null }

/** The member with this id, if there is one. */
export const findMember = (membership: Membership, id: NodeId): Member | undefined => {
  for (const member of membership.members) if (member.id === id) return member
  return undefined
}

/** The level whose formats may be used in the log (`Features.ts`). It is 0 for the empty membership. */
export const levelOf = ({ features = 0, level = 1 }: Membership): number => (features & feature.level) === 0 ? 0 : level

/** True for a cluster whose log is from an unsupported release, and has not been raised yet. */
export const isBelowFloor = (membership: Membership): boolean =>
  membership.members.length > 0 && levelOf(membership) < floorLevel

/** True if the member counts in quorums. */
export const votes = (member: Member): boolean => member.standing === "voter"

/** The ids of the voters, in order of id. */
export const voterIds = (membership: Membership): ReadonlyArray<NodeId> => {
  const ids: Array<NodeId> = []
  for (const member of membership.members) if (votes(member)) ids.push(member.id)
  return ids
}

/**
 * False for two learners among replicas, which have nothing to tell each other. So links grow with the number of
 * replicas, not with its square.
 *
 * `one` is the node that asks. If it is not listed, it is still joining; if `other` is not, that may be the leader.
 */
export const needsLink = (membership: Membership, one: NodeId, other: NodeId): boolean =>
  membership.upkeep === undefined ||
  findMember(membership, one)?.standing === "voter" || (findMember(membership, other)?.standing ?? "voter") === "voter"

/**
 * The number of a session that the entry at `index` opens. Like revisions, these numbers rise from one cluster to the
 * next, so that the session of an earlier cluster is never taken for that of another client.
 */
export const sessionNumber = ({ origin }: Membership, index: LogIndex): number => (origin ?? 0) + index

/** The id of the cluster that replicas found with this membership. It is as random as their incarnations. */
export const foundedClusterId = ({ members }: Membership): ClusterId =>
  members.reduce((id, { incarnation }) => id ^ BigInt(`0x${incarnation ?? 0}`), 0n).toString(16)
    .padStart(32, "0") as ClusterId
