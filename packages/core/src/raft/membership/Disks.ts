/**
 * What a replica knows about the disks of the members. Followers report theirs to the leader. Meetings tell them too,
 * so that learners know them, and a new leader knows that of a voter which has died before its term.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { findMember, voterIds } from "../../domain/Membership.ts"
import type { DiskKind } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** A replica meets others before they, or it, are members. It remembers about this many of those. */
const mostStrangers = 64

export const noteDisk = ({ membership, replica }: NodeState, id: NodeId, disk: DiskKind | undefined): void => {
  if (replica === null) return
  const { disks } = replica
  if (disk === undefined) return void disks.delete(id)
  disks.set(id, disk)
  for (const oldest of disks.keys()) {
    if (disks.size <= membership.members.length + mostStrangers) return
    if (findMember(membership, oldest) === undefined) disks.delete(oldest)
  }
}

/** Undefined if the member has told none. */
export const findDisk = ({ id: own, replica }: NodeState, id: NodeId): DiskKind | undefined =>
  id === own ? replica?.disk : replica?.disks.get(id)

/** True if a member's disk is fleeting, and that of a voter lasts. */
export const isFleetingAmongLasting = (node: NodeState, member: NodeId = node.id): boolean =>
  findDisk(node, member) === "fleeting" && voterIds(node.membership).some((id) => findDisk(node, id) === "lasting")
