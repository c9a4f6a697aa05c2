/** Forged messages: from unknown nodes, members of another cluster, and senders with a false identity. */
import {
  type ClusterId,
  type Envelope,
  type Incarnation,
  type LogIndex,
  logStart,
  type NodeId,
  type PeerMessage,
  type PublicKey,
  type Term
} from "@distkv/core"
import { forgedTerm } from "../invariants/membership/Identity.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimDisk } from "../world/SimDisk.ts"
import { publicKeyOf } from "../world/SimEndpoint.ts"

const unknownNode = "mallory" as NodeId
const foreignIncarnation = "f".repeat(32) as Incarnation
const foreignCluster = "f".repeat(32) as ClusterId

/** A harmful message to the cluster `clusterId` from an invalid sender, which may claim to be `member`. */
export const forgeEnvelope = (random: Prng, clusterId: ClusterId, member: SimDisk): Envelope => {
  const from = member.node
  const incarnation = member.identity?.incarnation ?? foreignIncarnation
  const publicKey = publicKeyOf(from)
  const unknownKey = publicKeyOf(unknownNode)
  const sender = random.pick<Omit<Envelope, "message">>([
    // Unknown nodes, of another cluster and of none.
    { from: unknownNode, incarnation: foreignIncarnation, publicKey: unknownKey, clusterId: foreignCluster },
    { from: unknownNode, incarnation: foreignIncarnation, publicKey: unknownKey, clusterId: null },
    // A member's id with another key, or with another incarnation.
    { from, incarnation, publicKey: "ssh-sim other" as PublicKey, clusterId },
    { from, incarnation: foreignIncarnation, publicKey, clusterId },
    // A member with another cluster id.
    { from, incarnation, publicKey, clusterId: foreignCluster }
  ])
  return { ...sender, message: forgedMessage(random) }
}

const forgedMessage = (random: Prng): PeerMessage => {
  const term = (forgedTerm + random.int(0, 1000)) as Term
  const round = random.int(0, 1000)
  return random.pick<PeerMessage>([
    { _tag: "VoteRequest", term, preVote: false, transfer: true, lastLog: { term, index: 1_000_000 as LogIndex } },
    { _tag: "AppendRequest", term, previous: logStart, committed: 0 as LogIndex, round, entries: [] },
    { _tag: "AppendReply", term, matched: true, index: 1_000_000 as LogIndex, hint: logStart, round },
    { _tag: "TimeoutNow", term },
    { _tag: "VoteReply", term, preVote: false, granted: false },
    { _tag: "Refused", term, reason: random.pick(["removed", "rolledBack"]), lost: logStart }
  ])
}
