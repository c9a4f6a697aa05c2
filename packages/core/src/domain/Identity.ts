/** The identity of a node, and the cluster it belongs to. */
import { Schema } from "effect"

/** A node's name within its cluster, fixed at its first start. */
export const NodeId = Schema.String.check(Schema.isPattern(/^[A-Za-z0-9._-]{1,64}$/)).pipe(Schema.brand("NodeId"))
export type NodeId = typeof NodeId.Type

/** A random id of one data directory: 32 lower-case hexadecimal digits. A wiped directory is another node. */
export const Incarnation = Schema.String.check(Schema.isPattern(/^[0-9a-f]{32}$/)).pipe(Schema.brand("Incarnation"))
export type Incarnation = typeof Incarnation.Type

/** A random id of one cluster: 32 lower-case hexadecimal digits, drawn when it is bootstrapped. */
export const ClusterId = Schema.String.check(Schema.isPattern(/^[0-9a-f]{32}$/)).pipe(Schema.brand("ClusterId"))
export type ClusterId = typeof ClusterId.Type

/** The `host:port` on which a node listens for peers. It may change, so it never identifies a node. */
export const Address = Schema.String.check(Schema.isPattern(/^\S{1,255}:\d{1,5}$/)).pipe(Schema.brand("Address"))
export type Address = typeof Address.Type

/** The URL of a node's HTTP interface. Every member stores those of all, so its length is limited. */
export const HttpAddress = Schema.String.check(Schema.isMaxLength(1024))

/** A public key as OpenSSH writes it, `type base64`, without a comment. */
export const PublicKey = Schema.String.check(Schema.isPattern(/^\S+ \S+$/)).pipe(Schema.brand("PublicKey"))
export type PublicKey = typeof PublicKey.Type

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

/**
 * The identity of a data directory; durable before the node's first message.
 *
 * `clusterId` is null until the node founds a cluster or is admitted to one. `founding` is true from the start of a
 * bootstrap until its first entry is durable, so that after a crash in between the next start completes it. `raftPort`
 * is a port that was chosen at random, so that the address survives a restart. `refused` is set once the cluster has
 * refused this node for good.
 */
export const Identity = Schema.Struct({
  nodeId: NodeId,
  incarnation: Incarnation,
  clusterId: Schema.NullOr(ClusterId),
  founding: Schema.Boolean,
  raftPort: Schema.NullOr(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65535 }))),
  refused: Schema.optionalKey(Refusal)
})
export type Identity = typeof Identity.Type
