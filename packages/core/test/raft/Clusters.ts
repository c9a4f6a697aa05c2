/** Memberships for tests of one node's roles. */
import { ownFeatures, ownLevel } from "../../src/domain/Features.ts"
import type { ClusterId, Incarnation, NodeId } from "../../src/domain/Identity.ts"
import type { Membership, Standing } from "../../src/domain/Membership.ts"
import { member, node as idOf } from "./rules/Voters.ts"

export const clusterId = "c".repeat(32) as ClusterId
export const incarnationOf = (id: NodeId): Incarnation => (id.charCodeAt(1).toString(16).repeat(16)) as Incarnation

/** `n1` to `nN` as voters and the next ones as learners, their incarnations bound. */
export const cluster = (voters: number, learners = 0, standing: Standing = "learner"): Membership => ({
  members: Array.from({ length: voters + learners }, (_, i) => {
    const id = idOf(i + 1)
    return { ...member(id, i < voters ? "voter" : standing), incarnation: incarnationOf(id) }
  }),
  tombstones: [],
  outgoing: null,
  features: ownFeatures,
  level: ownLevel
})
