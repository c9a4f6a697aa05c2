/**
 * The members' zones. Leaders put them into the membership, so that all members know them, also of those who are down.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PromotionCheck } from "./PromotionCheck.ts"

type Zones = NonNullable<NonNullable<Membership["upkeep"]>["zones"]>

export const findZone = ({ upkeep }: Membership, id: NodeId): string | null =>
  upkeep?.zones?.find((one) => one.id === id)?.zone ?? null

/** All zones, if a member has told this leader of one that the membership lacks; otherwise null. */
export const findNewZones = (node: NodeState, { reports }: PromotionCheck): Zones | null => {
  const { membership, replica } = node
  const told = membership.members.map(({ id }) => {
    const report = id === node.id ? replica : reports.get(id)
    return { id, zone: report === undefined ? findZone(membership, id) : report?.zone ?? null }
  })
  return told.every(({ id, zone }) => zone === findZone(membership, id))
    ? null
    : told.flatMap(({ id, zone }) => zone === null ? [] : [{ id, zone }])
}
