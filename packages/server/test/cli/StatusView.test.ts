import { ClusterJson, type MemberJson } from "@distkv/client/internal"
import type { NodeId, Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { stripVTControlCharacters } from "node:util"
import { memberTable, statusLines } from "../../src/cli/commands/StatusView.ts"

const publicKey = `ssh-ed25519 ${"A".repeat(68)}` as MemberJson["publicKey"]

const memberOf = (n: number, over: Partial<MemberJson> = {}): MemberJson => ({
  id: `n${n}` as NodeId,
  address: `127.0.0.1:1200${n}`,
  http: null,
  role: n === 1 ? "leader" : "follower",
  voter: true,
  healthy: true,
  connected: true,
  lastContactMs: 3,
  match: null,
  lag: 0,
  version: "0.9.0",
  fingerprint: "SHA256:x",
  missingKeys: [],
  publicKey,
  incarnation: null,
  standing: "voter",
  rolledBack: false,
  ...over
})

const unknown = { healthy: null, lastContactMs: null, lag: null, version: null, missingKeys: null } as const
const dead = { ...unknown, role: "follower", healthy: false, connected: false } as const

const clusterOf = (members: ReadonlyArray<MemberJson>, over: Partial<ClusterJson> = {}): ClusterJson => ({
  clusterId: "0123456789abcdef0123456789abcdef" as NonNullable<ClusterJson["clusterId"]>,
  nodeId: "n3" as NodeId,
  role: "follower",
  term: 4 as Term,
  leader: "n1" as NodeId,
  commit: 9 as ClusterJson["commit"],
  applied: 9 as ClusterJson["applied"],
  failureTolerance: 1,
  address: "127.0.0.1:12003" as ClusterJson["address"],
  publicKey,
  revision: 7 as ClusterJson["revision"],
  ready: { leader: true, applied: true, storage: true, open: true, member: true },
  members,
  ...over
})

const textOf = (lines: ReadonlyArray<string>): string => stripVTControlCharacters(lines.join("\n"))

describe("the status of a cluster", () => {
  it("names a disk that is slow", () => {
    const disk = { state: "slow", problem: "writes wait" } as const
    assert.include(textOf(statusLines(clusterOf([memberOf(1)], { disk }))), "disk      writes wait")
    assert.notInclude(textOf(statusLines(clusterOf([memberOf(1)]))), "disk")
  })

  it("says if the loss of one zone would end the quorum", () => {
    const replica = { expect: 3, waiting: null, missing: [], otherClusters: [], changes: [], changeCount: 0 }
    const show = (criticalZones?: ReadonlyArray<string>) =>
      textOf(statusLines(clusterOf([memberOf(1)], { replica: { ...replica, criticalZones } })))
    assert.include(show(["a", "b"]), "zones     the loss of a or b would end the quorum")
    assert.include(show([]), "zones     the quorum survives")
    assert.notInclude(show(), "zones")
  })

  it("begins with the loss of the quorum: who is not reached, and what to do", () => {
    const text = textOf(statusLines(
      clusterOf([memberOf(1, dead), memberOf(2, dead), memberOf(3, unknown)], { leader: null, failureTolerance: null })
    ))
    assert.match(text, /^QUORUM LOST: n3 can reach only 1 of 3 voters, but 2 are needed/)
    assert.include(text, "Unreachable: n1 (127.0.0.1:12001), n2 (127.0.0.1:12002)")
    assert.match(text, /Restart these nodes/)
    assert.match(text, /If their addresses have changed, .* --peers/)
    assert.match(text, /^n1 +unreachable +yes +NO /m)
    assert.notMatch(text, /^n1 +follower/m)
  })

  it("does not call the quorum lost while there is a leader, or enough voters to elect one", () => {
    const isAlarmed = (cluster: ClusterJson) => textOf(statusLines(cluster)).includes("LOST")
    const [one, two, three] = [memberOf(1, dead), memberOf(2), memberOf(3, unknown)]
    assert.isFalse(isAlarmed(clusterOf([one, two, three], { leader: null, failureTolerance: null })))
    assert.isFalse(isAlarmed(clusterOf([one, memberOf(2, dead), three])))
    assert.isFalse(
      isAlarmed(clusterOf([], { leader: null, clusterId: null, failureTolerance: null })),
      "a node that awaits a join"
    )
  })

  it("does not call a member unreachable that the leader is in contact with", () => {
    const [, row] = memberTable(clusterOf([memberOf(2, { connected: false })]))
    assert.match(row ?? "", /^n2 +follower +yes +yes/)
  })

  it("says of a snapshot that arrives how far it is, here and at others", () => {
    const snapshot = { receivedBytes: 34_500_000, sizeBytes: 100_000_000 }
    const members = [memberOf(1), memberOf(2, { snapshot: { receivedBytes: 0, sizeBytes: null } }), memberOf(3)]
    const text = textOf(statusLines(clusterOf(members, { snapshot })))
    assert.include(text, "snapshot  being received: 34 % of 100 MB; this node is not ready")
    assert.include(text, "snapshot  for n2: the leader is building it")
  })

  it("shows no link as lost if the transport does not tell", () => {
    const json = Schema.encodeSync(ClusterJson)(clusterOf([memberOf(1), memberOf(2)]))
    const members = json.members.map(({ connected: _, ...member }) => member)
    assert.notInclude(textOf(statusLines(Schema.decodeUnknownSync(ClusterJson)({ ...json, members }))), "LOST")
  })
})
