/** The identity of a node, and the cluster it belongs to. */
import { Schema } from "effect"
import { ClusterId, Incarnation, NodeId } from "./Ids.ts"
import { Membership } from "./Membership.ts"

export * from "./Ids.ts"

/**
 * Why the cluster refuses a node for good.
 *
 * `removed`: it is no longer a member. `rolledBack`: it came back without entries that it had acknowledged, so its
 * directory is an older copy. It does not know what it has promised since, and must neither vote nor acknowledge.
 */
export const Refusal = Schema.Literals(["removed", "rolledBack"])
export type Refusal = typeof Refusal.Type

/** The message of a refused node, with the way to repair it. */
export const refusalText: Readonly<Record<Refusal, string>> = {
  removed:
    "this node was permanently removed from its cluster; to rejoin, start it with an empty directory and a new id",
  rolledBack:
    "this node's directory is an older copy: it lacks entries that the node had acknowledged, so the cluster " +
    "ignores the node. Remove it from the cluster, then join as a new node with an empty directory"
}

/** What a rolled-back replica waits for if it needs no operator. */
export const awaitsSettingAside = "this data directory is an older copy. Once the cluster has a leader without it, " +
  "this replica sets its data aside and joins as a new one"

/** One attempt to found a cluster. A replica never uses a round twice. */
export const Ballot = Schema.Struct({ round: Schema.Int, by: Incarnation })
export type Ballot = typeof Ballot.Type

/** What an empty replica has promised to those that want to found a cluster with it (`replicas/Founding.ts`). */
export const Pledge = Schema.Struct({
  /** The replica takes part in no attempt before this one. */
  promised: Ballot,
  /** The first membership of the cluster, as the replica last accepted it. */
  accepted: Schema.NullOr(Schema.Struct({ ballot: Ballot, membership: Membership }))
})
export type Pledge = typeof Pledge.Type

/** Negative if `a` is the earlier ballot, 0 if both are the same. */
export const compareBallots = (a: Ballot, b: Ballot): number =>
  a.round - b.round || (a.by === b.by ? 0 : a.by < b.by ? -1 : 1)

/** The pledge of a replica that has promised nothing. */
export const noPledge = (own: Incarnation): Pledge => ({ promised: { round: 0, by: own }, accepted: null })

/**
 * The identity of a data directory; durable before the node's first message.
 *
 * `clusterId` is null until the node founds a cluster or is admitted to one. `founding` is true from the start of a
 * bootstrap until its first entry is durable, so that after a crash in between the next start completes it. `raftPort`
 * is a port that was chosen at random, so that the address survives a restart. `refused` is set once the cluster has
 * refused this node for good. `pledge` is set while a replica that may found a cluster belongs to none.
 * `replacedBy` is set once the node has stopped for a cluster that lacks some of its writes: a recovered one, or its
 * own after most voters went back to older copies.
 * `declinedVote` is true from a start with `voter: false` until the node can be promoted again.
 */
export const Identity = Schema.Struct({
  nodeId: NodeId,
  incarnation: Incarnation,
  clusterId: Schema.NullOr(ClusterId),
  founding: Schema.Boolean,
  raftPort: Schema.NullOr(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65535 }))),
  refused: Schema.optionalKey(Refusal),
  pledge: Schema.optionalKey(Pledge),
  replacedBy: Schema.optionalKey(ClusterId),
  declinedVote: Schema.optionalKey(Schema.Boolean)
})
export type Identity = typeof Identity.Type
