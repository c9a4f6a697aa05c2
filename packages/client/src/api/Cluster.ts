/** `/v1/cluster`: the members and their roles. */
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { UpgradedJson } from "../contract/UpgradeWire.ts"
import {
  AddMemberJson,
  AddressJson,
  ClusterJson,
  CompactedJson,
  CompactJson,
  MemberChangedJson,
  RemovedJson,
  TransferJson,
  TransferredJson
} from "../contract/Wire.ts"
import { clusterFailures, Flag, problem, refused, timeout, writeFailures } from "./Fields.ts"

const cluster = HttpApiEndpoint.get("cluster", "/v1/cluster", {
  query: timeout,
  success: ClusterJson,
  error: [...refused, problem(503)]
}).annotate(
  OpenApi.Description,
  "Shows the cluster as this node sees it. Works without a quorum. Fields that only the leader knows are null if it " +
    "does not respond within half a second."
)

const addMember = HttpApiEndpoint.post("addMember", "/v1/cluster/members", {
  query: timeout,
  payload: AddMemberJson,
  success: MemberChangedJson,
  error: clusterFailures
}).annotate(
  OpenApi.Description,
  "Adds a node as a learner, and makes it a voter once it has caught up, unless `learner` is true. If a node " +
    "responds at the address, it must have this id and key; otherwise the status is 409."
)

const memberId = { id: Schema.String.annotate({ description: "The member's node id." }) }
const forcing = { ...timeout, force: Schema.optionalKey(Flag) }
const forced = "With `force`, the change is made even if it leaves no live quorum."

const removeMember = HttpApiEndpoint.delete("removeMember", "/v1/cluster/members/:id", {
  params: memberId,
  query: forcing,
  success: RemovedJson,
  error: clusterFailures
}).annotate(
  OpenApi.Description,
  `Removes a member permanently: its id and key cannot be used again. A leader hands over leadership first. ${forced}`
)

const updateAddress = HttpApiEndpoint.patch("updateAddress", "/v1/cluster/members/:id", {
  params: memberId,
  query: timeout,
  payload: AddressJson,
  success: MemberChangedJson,
  error: clusterFailures
}).annotate(
  OpenApi.Description,
  "Sets the address of a member that other nodes cannot reach. A connected member reports its own address, which " +
    "takes precedence."
)

const promote = HttpApiEndpoint.post("promoteMember", "/v1/cluster/members/:id/promote", {
  params: memberId,
  query: forcing,
  success: MemberChangedJson,
  error: clusterFailures
}).annotate(
  OpenApi.Description,
  `Makes a learner a voter, once it has caught up and every live voter can reach it. ${forced}`
)

const demote = HttpApiEndpoint.post("demoteMember", "/v1/cluster/members/:id/demote", {
  params: memberId,
  query: forcing,
  success: MemberChangedJson,
  error: clusterFailures
}).annotate(OpenApi.Description, `Makes a voter a learner, which does not vote. ${forced}`)

const transfer = HttpApiEndpoint.post("transfer", "/v1/cluster/transfer", {
  query: timeout,
  payload: TransferJson,
  success: TransferredJson,
  error: clusterFailures
}).annotate(OpenApi.Description, "Transfers leadership to `to`, or to the most up-to-date voter.")

const finishUpgrade = HttpApiEndpoint.post("finishUpgrade", "/v1/cluster/upgrade/finish", {
  query: timeout,
  success: UpgradedJson,
  error: clusterFailures
}).annotate(
  OpenApi.Description,
  "Switches all features of this version on, so that the cluster can no longer be rolled back. While a member is " +
    "older or cannot be reached, nothing changes, and the status is 400."
)

const compact = HttpApiEndpoint.post("compact", "/v1/cluster/compact", {
  query: timeout,
  payload: CompactJson,
  success: CompactedJson,
  error: [...writeFailures, problem(415)]
}).annotate(
  OpenApi.Description,
  "Drops the history up to `revision`, to free space. The store can then be read from this revision on. If that " +
    "history is gone already, the status is 410."
)

export const Cluster = HttpApiGroup.make("cluster").add(cluster).add(addMember).add(removeMember).add(updateAddress)
  .add(promote).add(demote).add(transfer).add(finishUpgrade).add(compact)
