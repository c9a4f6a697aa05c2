/** The operations that concern members, leadership, the history and a node's metrics. */
import {
  type AddMember,
  type ChangeOptions,
  InvalidRequest,
  NodeId,
  type NodeMetrics,
  NotFound,
  Requests,
  type Revision
} from "@distkv/core/internal/contract"
import { Result, Schema } from "effect"
import type { DetailsTopic, NodeDetails } from "../calls/Call.ts"
import type { HttpCall } from "../connections/Pool.ts"
import { UpgradedJson } from "../contract/UpgradeWire.ts"
import { ClusterJson, CompactedJson, MemberChangedJson, RemovedJson, TransferredJson } from "../contract/Wire.ts"
import { decodeJson, jsonType, type Operation, timed, withQuery } from "./Operation.ts"

export const cluster: Operation<ClusterJson> = {
  kind: "read",
  call: timed({ method: "GET", target: "/v1/cluster" }),
  decode: decodeJson(ClusterJson)
}

/** These fields identify the reply as the metrics of a node, which has them in the form of `DistKv.metrics`. */
const decodeMetrics = decodeJson(Schema.StructWithRest(
  Schema.Struct({ keys: Schema.Int, logCommits: Schema.Int, peers: Schema.Array(Schema.Unknown) }),
  [Schema.Record(Schema.String, Schema.Unknown)]
))

export const metrics: Operation<NodeMetrics> = {
  kind: "read",
  call: () => ({ method: "GET", target: "/metrics", headers: { accept: "application/json" } }),
  decode: (reply) => Result.map(decodeMetrics(reply), (json) => json as unknown as NodeMetrics)
}

const decodeDetails = decodeJson(Schema.Struct({
  node: Schema.Record(Schema.String, Schema.Unknown),
  calls: Schema.optionalKey(Schema.Struct({ read: Schema.Array(Schema.Int), write: Schema.Array(Schema.Int) })),
  redis: Schema.optionalKey(Schema.Unknown)
}))

export const details = (topic: DetailsTopic): Operation<NodeMetrics & NodeDetails> => ({
  kind: "read",
  call: () => ({ method: "GET", target: topic === "redis" ? "/dashboard/redis" : "/dashboard/counters" }),
  decode: (reply) =>
    Result.map(decodeDetails(reply), ({ node, ...rest }) => ({ ...node as unknown as NodeMetrics, ...rest }))
})

const withJson = (json: object) => ({ headers: jsonType, body: JSON.stringify(json) })

const write = <A>(call: HttpCall, decode: Operation<A>["decode"]): Operation<A> => ({
  kind: "write",
  call: timed(call),
  decode
})

const decodeMember = decodeJson(MemberChangedJson)
const decodeRemoved = decodeJson(RemovedJson)

const isNodeId = Schema.is(NodeId)

/** A proxy may resolve `a/../b` in a path, which would name another member. No id has a slash. */
const atMember = <A>(id: string, make: (path: string) => Operation<A>): Operation<A> | NotFound =>
  !isNodeId(id)
    ? new NotFound({ message: `${JSON.stringify(id)} is not a member` })
    : make(`/v1/cluster/members/${id}`)

export const addMember = ({ address, id, learner, publicKey }: AddMember): Operation<MemberChangedJson> =>
  write(
    { method: "POST", target: "/v1/cluster/members", ...withJson({ id, address, publicKey, learner }) },
    decodeMember
  )

export const removeMember = (id: string, { force }: ChangeOptions = {}): Operation<void> | NotFound =>
  atMember(id, (path) =>
    write(
      { method: "DELETE", target: withQuery(path, { force }) },
      (reply) => Result.map(decodeRemoved(reply), () => undefined)
    ))

export const changeStanding = (
  id: string,
  verb: "promote" | "demote",
  { force }: ChangeOptions = {}
): Operation<MemberChangedJson> | NotFound =>
  atMember(id, (path) => write({ method: "POST", target: withQuery(`${path}/${verb}`, { force }) }, decodeMember))

export const updateAddress = (id: string, address: string): Operation<MemberChangedJson> | NotFound =>
  atMember(id, (target) => write({ method: "PATCH", target, ...withJson({ address }) }, decodeMember))

const decodeTransferred = decodeJson(TransferredJson)

export const transfer = (to: string | undefined): Operation<typeof TransferredJson.Type> =>
  write({ method: "POST", target: "/v1/cluster/transfer", ...withJson({ to }) }, decodeTransferred)

const decodeUpgraded = decodeJson(UpgradedJson)

export const finishUpgrade: Operation<void> = {
  kind: "keyed",
  call: timed({ method: "POST", target: "/v1/cluster/upgrade/finish" }),
  decode: (reply) => Result.map(decodeUpgraded(reply), () => undefined)
}

const decodeCompacted = decodeJson(CompactedJson)

/** Repeating it is safe, but may answer that the history is gone already. */
export const compact = (revision: number): Operation<{ readonly compactRevision: Revision }> | InvalidRequest => {
  const command = Requests.compactCommand(revision)
  if (command instanceof InvalidRequest) return command
  const content = withJson({ revision: String(revision) })
  return write({ method: "POST", target: "/v1/cluster/compact", ...content }, decodeCompacted)
}
