/** `/v1/cluster`: a node's view of its cluster, and changes of the membership. */
import type { ClusterJson, EncryptionJson, MemberJson } from "@distkv/client/internal"
import { type DistKvError, InvalidRequest, type Member, type MemberStatus, type Status } from "@distkv/core"
import { Effect } from "effect"
import { createHash } from "node:crypto"
import { type Action, actions, audit } from "../../access/Audit.ts"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"

/** The fingerprint of a public key, in the format of OpenSSH. */
const fingerprintOf = (publicKey: string): string =>
  `SHA256:${
    createHash("sha256").update(Buffer.from(publicKey.split(" ")[1] ?? "", "base64")).digest("base64").replace(
      /=+$/,
      ""
    )
  }`

const memberJson = (status: Status, member: MemberStatus): MemberJson => ({
  id: member.id,
  address: member.address,
  http: member.http,
  role: member.id === status.nodeId
    ? status.role
    : member.id === status.leader
    ? "leader"
    : member.standing === "voter"
    ? "follower"
    : "learner",
  voter: member.standing === "voter",
  healthy: member.healthy,
  ...(member.connected === undefined ? {} : { connected: member.connected }),
  lastContactMs: member.lastContactMs,
  match: member.match,
  lag: member.lag,
  version: member.version,
  fingerprint: fingerprintOf(member.publicKey),
  missingKeys: member.missingKeys,
  ...(member.snapshot === undefined || member.snapshot === null ? {} : { snapshot: member.snapshot }),
  publicKey: member.publicKey,
  incarnation: member.incarnation,
  standing: member.standing,
  rolledBack: member.rolledBack
})

export const clusterJson = (status: Status, encryption: EncryptionJson | null): ClusterJson => ({
  clusterId: status.clusterId,
  nodeId: status.nodeId,
  role: status.role,
  term: status.term,
  leader: status.leader,
  commit: status.commit,
  applied: status.applied,
  failureTolerance: status.failureTolerance,
  ...(encryption === null ? {} : { encryption }),
  ...(status.refused === null ? {} : { refused: status.refused }),
  ...(status.snapshot === undefined || status.snapshot === null ? {} : { snapshot: status.snapshot }),
  address: status.address,
  publicKey: status.publicKey,
  revision: status.revision,
  ready: status.ready,
  ...(status.replica === undefined ? {} : { replica: status.replica }),
  ...(status.backup === undefined ? {} : { backup: status.backup }),
  ...(status.redis === undefined ? {} : { redis: status.redis }),
  ...(status.disk === undefined ? {} : { disk: status.disk }),
  ...(status.upgrade === undefined ? {} : { upgrade: status.upgrade }),
  members: status.members.map((member) => memberJson(status, member))
})

/** A number as a decimal string, as the contract requires for indexes. */
const text = (value: number | null): string | null => (value === null ? null : String(value))

export const encodeCluster = (json: ClusterJson): string =>
  JSON.stringify({
    ...json,
    term: text(json.term),
    commit: text(json.commit),
    applied: text(json.applied),
    revision: String(json.revision),
    ...(json.backup && { backup: { ...json.backup, revision: text(json.backup.revision) } }),
    members: json.members.map((member) => ({ ...member, match: text(member.match) }))
  })

const memberAnswer = ({ caller, view }: Serving, action: Action, change: Effect.Effect<Member, DistKvError>) =>
  Effect.map(
    audit(caller, action, change),
    ({ address, http, id, incarnation, publicKey, standing }) =>
      jsonAnswer(JSON.stringify({ id, address, http, publicKey, standing, incarnation }), view.headers())
  )

export const cluster: Rows<"cluster"> = {
  cluster: {
    operation: "cluster",
    rights: "read",
    local: true,
    call: ({ backend, encryption, view }) =>
      Effect.map(
        backend.status,
        (status) => jsonAnswer(encodeCluster(clusterJson(status, encryption)), view.headers(status.revision))
      )
  },
  addMember: {
    operation: "cluster",
    rights: "admin",
    call: (serving, { payload, query }) =>
      memberAnswer(serving, actions.member(payload.id, "added"), serving.kv.members.add(payload, query))
  },
  removeMember: {
    operation: "cluster",
    rights: "admin",
    call: ({ caller, kv, view }, { params: { id }, query }) =>
      Effect.map(
        audit(caller, actions.member(id, "removed"), kv.members.remove(id, query)),
        () => jsonAnswer(JSON.stringify({ id }), view.headers())
      )
  },
  updateAddress: {
    operation: "cluster",
    rights: "admin",
    call: (serving, { params, payload, query }) =>
      memberAnswer(
        serving,
        actions.address(params.id, payload.address),
        serving.kv.members.updateAddress(params.id, payload.address, query)
      )
  },
  promoteMember: {
    operation: "cluster",
    rights: "admin",
    call: (serving, { params, query }) =>
      memberAnswer(serving, actions.member(params.id, "promoted"), serving.kv.members.promote(params.id, query))
  },
  demoteMember: {
    operation: "cluster",
    rights: "admin",
    call: (serving, { params, query }) =>
      memberAnswer(serving, actions.member(params.id, "demoted"), serving.kv.members.demote(params.id, query))
  },
  transfer: {
    operation: "cluster",
    rights: "admin",
    call: ({ caller, kv, view }, { payload, query }) =>
      Effect.map(
        audit(caller, actions.transfer(payload.to), kv.transferLeadership(payload.to, query)),
        ({ leader, term }) => jsonAnswer(JSON.stringify({ leader, term: String(term) }), view.headers())
      )
  },
  finishUpgrade: {
    operation: "cluster",
    rights: "admin",
    call: ({ backend: { access }, caller, view }, { query }) =>
      access === undefined
        ? Effect.fail(new InvalidRequest({ message: "this server has no node that could finish the upgrade" }))
        : Effect.map(audit(caller, actions.upgrade, access.finishUpgrade(query)), () =>
          jsonAnswer(`{"upgrade":null}`, view.headers()))
  },
  compact: {
    operation: "compact",
    rights: "write",
    call: ({ caller, kv, view }, { payload, query }) =>
      Effect.map(
        audit(caller, actions.compact(payload.revision), kv.compact(payload.revision, query)),
        ({ compactRevision }) => jsonAnswer(`{"compactRevision":"${compactRevision}"}`, view.headers())
      )
  }
}
