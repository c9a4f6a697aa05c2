/** The initial state of simulated nodes that start as an existing cluster. */
import {
  type Address,
  type ClusterId,
  type Identity,
  type Incarnation,
  type LogEntry,
  type LogIndex,
  type Member,
  type Membership,
  type NodeId,
  ownFeatures,
  type Term
} from "@distkv/core"
import { encodeCommand, ownLevel, stamp } from "@distkv/core/internal/simulator"
import { publicKeyOf } from "./SimEndpoint.ts"

const clusterId = "5".repeat(32) as ClusterId

/** The address of a simulated node. */
export const addressOf = (id: string): Address => `${id}:7000` as Address

/** The identity of a simulated node. */
export const identityOf = (id: string): Identity => ({
  nodeId: id as NodeId,
  incarnation: incarnationOf(id),
  clusterId,
  founding: false,
  raftPort: 7000
})

const incarnationOf = (id: string): Incarnation =>
  Buffer.from(id).toString("hex").padStart(32, "0").slice(-32) as Incarnation

/** The initial membership of `founded` nodes, with these voters. */
export const membershipOf = (
  voters: ReadonlyArray<string>,
  stored: Pick<Membership, "features" | "level"> = { features: ownFeatures, level: ownLevel }
): Membership => ({
  members: voters.map((id): Member => ({
    id: id as NodeId,
    incarnation: incarnationOf(id),
    publicKey: publicKeyOf(id),
    address: addressOf(id),
    http: null,
    standing: "voter"
  })),
  tombstones: [],
  outgoing: null,
  ...stored
})

/** The config entry for these voters, as entry 1 of term 1. */
export const foundingEntry = (...args: Parameters<typeof membershipOf>): LogEntry =>
  stamp(encodeCommand({ _tag: "Configure", membership: membershipOf(...args) }), 1 as Term, 1 as LogIndex)
