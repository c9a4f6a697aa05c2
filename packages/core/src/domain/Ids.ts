/** The names of nodes, directories and clusters, and the addresses and keys of nodes. */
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
