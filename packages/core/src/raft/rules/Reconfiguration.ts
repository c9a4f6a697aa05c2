/**
 * Which changes of the membership are legal (thesis §4.1, §4.2; errata of 2015).
 *
 * Invariant: memberships follow one another by at most one voter, at most one of them is uncommitted, and none is
 * appended before the leader has committed an entry of its own term; so any two that could both elect or commit share
 * a voter. From its first contact on, an id, an incarnation and a key name the same member, also after its removal,
 * unless it was a learner and is forgotten. No change leaves fewer live voters than a quorum, unless it is
 * forced, and none leaves no voter at all.
 */
import type { Address, Incarnation, NodeId, PublicKey } from "../../domain/Identity.ts"
import type { Member, Membership, Standing } from "../../domain/Membership.ts"
import { findMember, voterIds } from "../../domain/Membership.ts"
import { majority } from "./Quorum.ts"

/** A node to admit. `incarnation` is null if an operator adds a node that has not been met. */
export interface Applicant {
  readonly id: NodeId
  readonly incarnation: Incarnation | null
  readonly publicKey: PublicKey
  readonly address: Address
  readonly http: string | null
  readonly learner: boolean
}

export type Change =
  /** The membership to append. */
  | { readonly _tag: "Change"; readonly membership: Membership }
  /** There is nothing to do. `member` is null if it was removed before, as requested. */
  | { readonly _tag: "Already"; readonly member: Member | null }
  /** Refused, for good if `final`. */
  | { readonly _tag: "Refused"; readonly reason: string; readonly final: boolean }
  /** There is no member of this id, and never was. */
  | { readonly _tag: "Unknown" }

/** If live voters count for a change, and which ones are live. */
export interface Liveness {
  readonly isLive: (id: NodeId) => boolean
  /** True to make the change even if it leaves no live quorum. */
  readonly force: boolean
}

/**
 * The limit on the size of all members and tombstones, in bytes, for admitting another member: the whole membership is
 * one entry. It suffices for more than 5,000 past and present members with keys of the usual kind.
 */
const maxWeight = 1024 * 1024
/** The size of one of them without its id and key. */
const overheadBytes = 128

const refused = (reason: string): Change => ({ _tag: "Refused", reason, final: true })

/** Admits the applicant as a learner, to be promoted later unless it asked to stay one. */
export const admit = (membership: Membership, applicant: Applicant): Change => {
  const { id } = applicant
  if (membership.tombstones.some((gone) => gone.id === id)) {
    return refused(
      `${id} was removed from this cluster, and removed ids are never reused: start a new node with a new id`
    )
  }
  if (membership.tombstones.some((gone) => gone.publicKey === applicant.publicKey)) {
    return refused("this key belonged to a removed member: a new node needs a new key")
  }
  const owner = membership.members.find((member) => member.publicKey === applicant.publicKey)
  if (owner !== undefined && owner.id !== id) return refused(`this key already belongs to member ${owner.id}`)
  const known = findMember(membership, id)
  if (known === undefined) {
    const { members, tombstones } = membership
    const weight = [...members, ...tombstones].reduce((sum, one) => sum + weightOf(one), weightOf(applicant))
    if (weight > maxWeight) {
      return refused("there are too many members and removed members: create a new cluster from a backup")
    }
    return change(membership, [...membership.members, { ...withoutWish(applicant), standing: standingOf(applicant) }])
  }
  if (known.publicKey !== applicant.publicKey) return refused(`${id} is already a member, with another key`)
  if (known.incarnation !== null && applicant.incarnation !== null && known.incarnation !== applicant.incarnation) {
    return refused(
      `${id} is already a member, with another data directory: a node whose directory was wiped needs a new id`
    )
  }
  return known.incarnation === null && applicant.incarnation !== null
    ? bind(membership, id, applicant.incarnation)
    : { _tag: "Already", member: known }
}

/** Binds the incarnation of a member that was added by an operator, at its first contact. */
export const bind = (membership: Membership, id: NodeId, incarnation: Incarnation): Change =>
  replace(membership, id, (member) => ({ ...member, incarnation }))

/** Makes a learner a voter. The caller has checked that it has caught up and that every member reaches it. */
export const promote = (membership: Membership, id: NodeId, liveness: Liveness): Change =>
  stand(membership, id, "voter", liveness)

/** Makes a voter a learner; one that joins stays a learner. */
export const demote = (membership: Membership, id: NodeId, liveness: Liveness): Change =>
  stand(membership, id, "learner", liveness)

/** Makes a voter a learner that may be promoted again. */
export const standBy = (membership: Membership, id: NodeId, liveness: Liveness): Change =>
  stand(membership, id, "joining", liveness)

/** Drops a learner without a tombstone, so that it may join again. */
export const forget = (membership: Membership, id: NodeId): Change =>
  findMember(membership, id)?.standing === "voter"
    ? refused(`${id} is a voter`)
    : change(membership, membership.members.filter((member) => member.id !== id))

/**
 * Removes a member for good: its id and key are remembered, and refused from then on. One that has never connected (its
 * incarnation is unknown) has promised nothing and is forgotten, so that a slip of the operator costs no key.
 */
export const remove = (membership: Membership, id: NodeId, liveness: Liveness): Change => {
  if (membership.tombstones.some((gone) => gone.id === id)) return { _tag: "Already", member: null }
  const member = findMember(membership, id)
  if (member === undefined) return { _tag: "Unknown" }
  const { publicKey } = member
  const hasConnected = member.incarnation !== null || member.standing === "voter"
  const next = {
    ...membership,
    members: membership.members.filter((other) => other.id !== id),
    tombstones: hasConnected
      ? [...membership.tombstones, { id, publicKey }].sort((a, b) => a.id < b.id ? -1 : 1)
      : membership.tombstones
  }
  return member.standing === "voter"
    ? alive(next, `without ${id}`, liveness)
    : { _tag: "Change", membership: next }
}

/** Records the address of a member, as reported by itself or by an operator. */
export const relocate = (
  membership: Membership,
  id: NodeId,
  place: Partial<Pick<Member, "address" | "http">>
): Change => replace(membership, id, (member) => ({ ...member, ...place }))

/** The founder's membership: itself, alone. */
export const founding = (founder: Omit<Member, "standing">): Membership => ({
  members: [{ ...founder, standing: "voter" }],
  tombstones: [],
  outgoing: null
})

const standingOf = (applicant: Applicant) => applicant.learner ? "learner" as const : "joining" as const

const withoutWish = ({ id, incarnation, publicKey, address, http }: Applicant) => ({
  id,
  incarnation,
  publicKey,
  address,
  http
})

const weightOf = ({ id, publicKey }: { readonly id: string; readonly publicKey: string }): number =>
  id.length + publicKey.length + overheadBytes

/** Changes a member's standing. If that changes the voters, the live ones must be a quorum of the new ones. */
const stand = (membership: Membership, id: NodeId, standing: Standing, liveness: Liveness): Change => {
  const next = replace(membership, id, (member) => ({ ...member, standing }))
  const before = findMember(membership, id)?.standing
  if (next._tag !== "Change" || (before !== "voter" && standing !== "voter")) return next
  return alive(next.membership, standing === "voter" ? `with ${id} as a voter` : `without ${id}`, liveness)
}

/** Makes the change if it leaves a live quorum or is forced. A cluster without voters is never allowed. */
const alive = (membership: Membership, what: string, { force, isLive }: Liveness): Change => {
  const voters = voterIds(membership)
  if (voters.length === 0) return refused(`${what}, no voter would be left`)
  if (force || voters.filter(isLive).length >= majority(voters.length)) return { _tag: "Change", membership }
  return {
    _tag: "Refused",
    reason: `${what}, the live voters would not form a quorum: start the other voters first`,
    final: false
  }
}

const replace = (membership: Membership, id: NodeId, f: (member: Member) => Member): Change => {
  const before = findMember(membership, id)
  if (before === undefined) return { _tag: "Unknown" }
  const after = f(before)
  return isSame(before, after)
    ? { _tag: "Already", member: before }
    : change(membership, membership.members.map((member) => member.id === id ? after : member))
}

const isSame = (a: Member, b: Member): boolean =>
  a.standing === b.standing && a.incarnation === b.incarnation && a.address === b.address && a.http === b.http

const change = (membership: Membership, members: ReadonlyArray<Member>): Change => ({
  _tag: "Change",
  membership: { ...membership, members: members.slice().sort((a, b) => a.id < b.id ? -1 : 1) }
})
