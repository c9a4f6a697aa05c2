/** Messages of a node that belongs to no cluster yet: why its calls fail, and how to add it to one. */
import { NoLeader } from "../DistKvError.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"

/** What a replica waits for, or else the command that adds this node to a cluster. */
export const awaitsJoin = ({ address, id, parts: { permit, publicKey }, replica }: NodeState): string =>
  replica !== null && replica.peers.length > 0
    ? `${id} does not belong to a cluster yet: ${replica.report.waiting ?? "it is looking for other replicas"}`
    : permit?.readStatus().problem != null
    ? `${id} does not belong to a cluster yet: ${permit.readStatus().problem}`
    : `${id} does not belong to a cluster yet. Start it with peers and a secret (DISTKV_PEERS, DISTKV_SECRET), ` +
      "or as a single node with --bootstrap-if-new (DISTKV_BOOTSTRAP_IF_NEW=true; bootstrap in code). " +
      "To add it to a cluster made by hand, run this command on the machine of a member (or add --endpoint URL): " +
      `distkv member add ${id} --address ${address} --public-key '${publicKey}'`

/** Explains a missing leader if the reason is that this node belongs to no cluster. Other errors stay the same. */
export const explained = <E extends { readonly _tag: string }>(node: NodeState, error: E): E | NoLeader =>
  error._tag === "NoLeader" && node.clusterId === null && node.ownMembership.refused === null
    ? new NoLeader({ message: awaitsJoin(node) })
    : error
