import { assert, describe, it } from "vitest"
import { findingsOf } from "../../dashboard/model/Findings.ts"
import { visible } from "../../dashboard/model/Format.ts"
import { describeContact, EventFinder } from "../../dashboard/model/Health.ts"
import { queuesOf } from "../../dashboard/model/Queues.ts"
import { ratesBetween, type Sample } from "../../dashboard/model/Rates.ts"
import { nameRole } from "../../dashboard/model/Replicas.ts"
import { type Format, formats, fromEditable, indentedTokens, toEditable } from "../../dashboard/model/Value.ts"
import type { Cluster, Entry, Member, Replica } from "../../dashboard/model/Wire.ts"

const member = (id: string): Member => ({
  id,
  address: `${id}:1`,
  http: null,
  role: "follower",
  voter: true,
  healthy: true,
  connected: true,
  lastContactMs: 1,
  match: "1",
  lag: 0,
  version: "1",
  fingerprint: "",
  missingKeys: [],
  publicKey: "",
  incarnation: null,
  standing: "voter",
  rolledBack: false
})

const cluster = (third: Partial<Member> = {}, changes: Partial<Cluster> = {}): Cluster => ({
  clusterId: null,
  nodeId: "a",
  role: "leader",
  term: "1",
  leader: "a",
  commit: "1",
  applied: "1",
  failureTolerance: 1,
  address: "a:1",
  publicKey: "",
  revision: "1",
  ready: { leader: true, applied: true, storage: true, open: true, member: true },
  members: [member("a"), member("b"), { ...member("c"), ...third }],
  ...changes
})

const sample = (node: Partial<Sample["node"]>, changes: Partial<Sample> = {}): Sample => ({
  uptimeMs: 0,
  revision: 0,
  bounds: [0.001, 0.011],
  durations: {},
  startedWith: "flags",
  node: node as Sample["node"],
  ...changes
})

describe("the dashboard's model", () => {
  it("passes any bytes through a text area unchanged", () => {
    const pieces = [[], [97], [13], [10], [13, 10], [0], [255], [0xef, 0xbb, 0xbf], [0xc3, 0xa4], [0xc3]]
    for (
      const bytes of pieces.flatMap((a) => pieces.flatMap((b) => pieces.map((c) => Uint8Array.of(...a, ...b, ...c))))
    ) {
      for (const format of formats.filter((one) => one !== "JSON")) {
        const editable = toEditable(bytes, format)
        assert.notInclude(editable.text, "\r")
        assert.deepStrictEqual(fromEditable(editable), bytes)
      }
    }
  })

  it.each<[Format, string, RegExp]>([
    ["Bytes", "0 0", /"0" is not bytes/],
    ["Bytes", "0xff", /"0xff" is not bytes/],
    ["JSON", "{a}", /not JSON/],
    ["Text", "\ud800", /half of a character/]
  ])("refuses invalid %s", (format, text, message) => {
    assert.throws(() => fromEditable({ format, text, newline: "\n" }), message)
  })

  it("indents JSON without changing numbers, strings or repeated names", () => {
    assert.strictEqual(
      indentedTokens('{"a":[12345678901234567890,1.0,{}],"a":"\\"{, "}').join(""),
      '{\n  "a": [\n    12345678901234567890,\n    1.0,\n    {}\n  ],\n  "a": "\\"{, "\n}'
    )
  })

  it("shows invisible characters", () => {
    assert.strictEqual(visible("ä b\u202e\n "), "ä b\\u{202e}\\u{a}\\u{20}")
  })

  it("computes rates and percentiles between samples, but not across a restart", () => {
    const before = sample({ reads: 10 }, { durations: { set: [500, 0, 0] } })
    const after = sample({ reads: 30 }, {
      uptimeMs: 2000,
      revision: 100,
      durations: { set: [525, 50, 0], txn: [0, 0, 25] }
    })
    const rates = ratesBetween(before, after)
    assert.include(rates, { writes: 50, reads: 10, writeTail: 11, readMedian: null })
    assert.closeTo(rates?.writeMedian ?? 0, 6, 1e-9)
    assert.isNull(ratesBetween(after, before))
  })

  it("takes latencies from the node's calls, which include the requests", () => {
    const before = sample({ reads: 0 }, { calls: { read: [0, 0, 0], write: [9, 0, 0] } })
    const calls = { read: [2, 0, 0], write: [9, 4, 0] }
    const after = sample({ reads: 2 }, { uptimeMs: 1000, calls, durations: { set: [0, 0, 1] } })
    assert.include(ratesBetween(before, after), { readMedian: 0.5 })
    assert.closeTo(ratesBetween(before, after)?.writeMedian ?? 0, 6, 1e-9)
  })

  it.each<[string, Cluster]>([
    ["", cluster()],
    ["c is behind by 9 entries", cluster({ healthy: false, lag: 9 })],
    ["c is unreachable", cluster({ healthy: false, lag: 9, lastContactMs: 5000 })],
    ["c is receiving a snapshot", cluster({ healthy: false, snapshot: { receivedBytes: 1, sizeBytes: 2 } })],
    ["c runs on an older copy of its directory", cluster({ rolledBack: true })],
    ["c does not trust or cannot reach b", cluster({ missingKeys: ["b"] })],
    ["Members run different versions: 1, 2", cluster({ version: "2" })],
    ["With 2 voters, the cluster survives no failure", cluster({ voter: false })],
    ["There is no leader", cluster({}, { leader: null, failureTolerance: null })],
    ["a was removed from the cluster", cluster({}, { refused: "removed" })],
    ["a has not joined a cluster", cluster({}, { members: [] })]
  ])("finds %j", (title, view) => {
    assert.strictEqual(findingsOf(view, []).map((finding) => finding.title).join(), title)
  })

  it.each<Partial<Member>>([{ connected: false }, { lag: 9 }, { rolledBack: true }])(
    "gives one finding for the voter %j, which also says that no other may fail",
    (third) => {
      const findings = findingsOf(cluster({ healthy: false, ...third }, { failureTolerance: 0 }), [])
      assert.lengthOf(findings, 1)
      assert.match(`${findings[0]!.title} ${findings[0]!.remedy}`, /^c .* One more failure stops the cluster/)
    }
  )

  it("offers a recovery only together with its loss", () => {
    const members = [member("a"), ...["b", "c"].map((id) => ({ ...member(id), connected: false, healthy: false }))]
    const [lost] = findingsOf(cluster({}, { leader: null, failureTolerance: null, members }), [])
    assert.match(lost!.remedy, /--force-new-cluster.* loses all writes/)
  })

  it("says why a dead member has no time of last contact", () => {
    const dead = { ...member("c"), healthy: false, lastContactMs: null }
    assert.strictEqual(describeContact(dead, cluster()), "not since the election")
    assert.strictEqual(describeContact(dead, cluster({}, { leader: null })), "unknown")
    assert.strictEqual(describeContact({ ...dead, lastContactMs: 7600 }, cluster()), "7.6 s ago")
  })

  it.each(["overloaded", "snapshotsFailed", "leaderPauses", "leaderChanges"])("warns only while %s rises", (name) => {
    assert.lengthOf(findingsOf(cluster(), [sample({ [name]: 1 }), sample({ [name]: 9 })]), 1)
    assert.isEmpty(findingsOf(cluster(), [sample({ [name]: 9 }), sample({ [name]: 9 })]))
  })

  it("names the commonest reason of the recent refusals", () => {
    const others = { load: 0, memory: 0, follower: 0, takeover: 0, bucket: 0, limit: 0, quota: 0, unknown: 0 }
    const before = sample({ overloaded: 100, overloadedBy: { ...others, cpu: 100, disk: 0 } })
    const after = sample({ overloaded: 110, overloadedBy: { ...others, cpu: 103, disk: 7 } })
    assert.match(findingsOf(cluster(), [before, after])[0]!.title, /refused calls because a disk did not keep up$/)
  })

  it("reports each event once", () => {
    const finder = new EventFinder()
    const down = cluster({ healthy: false, connected: false })
    const views = [cluster(), down, down, cluster({ healthy: null }, { leader: null }), cluster({}, { term: "2" })]
    assert.deepStrictEqual(
      views.flatMap((view) => finder.next(view)).map(({ text }) => text),
      [
        "a is the leader in term 1",
        "c is unreachable",
        "No leader is known",
        "c is healthy",
        "a became the leader in term 2"
      ]
    )
  })

  it("names no holder of a lock whose queue is cut off", () => {
    const entries = ["lock/a/f", "lock/b/f"].map((key): Entry => ({
      key,
      lease: "15",
      value: "",
      createRevision: "1",
      modRevision: "1",
      version: 1,
      ttl: null
    }))
    assert.deepStrictEqual(queuesOf({ entries, more: true }).map(({ name }) => name), ["a"])
    assert.lengthOf(queuesOf({ entries, more: false }), 2)
  })
})

describe("the dashboard's model of replicas", () => {
  const whole: Replica = { expect: 3, waiting: null, missing: [], otherClusters: [], changes: [], changeCount: 0 }
  const replicas = (replica: Partial<Replica>, changes: Partial<Cluster> = {}, third: Partial<Member> = {}): Cluster =>
    cluster(third, { replica: { ...whole, ...replica }, ...changes })
  const standby: Member = { ...member("d"), role: "learner", voter: false, standing: "joining" }
  const down = { healthy: false, connected: false }
  const replaced: Member = { ...standby, ...down, version: "0", missingKeys: ["c"] }
  const beside = (learner: Member): Partial<Cluster> => ({ members: [...cluster().members, learner] })
  const leaderless = { leader: null, failureTolerance: null }
  const waiting = "`x` <b>"
  const otherClusters = [{ clusterId: "2", address: "e:1" }]

  it.each<[string, string, Cluster]>([
    ["a standby learner", "", replicas({}, beside(standby))],
    ["a replaced replica", "", replicas({ missing: [{ address: "d:1", reason: "refused" }] }, beside(replaced))],
    ["a silent learner by hand", "d is unreachable", replicas({ expect: null }, beside({ ...standby, ...down }))],
    [
      "its own silence",
      "d is unreachable",
      replicas({}, { ...beside({ ...standby, healthy: false }), nodeId: "d" })
    ],
    ["a silent voter", `c is unreachable (${waiting})`, replicas({ waiting }, { failureTolerance: 0 }, down)],
    ["a voter that has just gone", `Not all voters are in place (${waiting})`, replicas({ waiting })],
    [
      "its own catching up",
      `a is waiting (${waiting})`,
      replicas({ waiting }, { ready: { leader: true, applied: true, storage: true, open: true, member: false } })
    ],
    [
      "too few voters",
      `One more failure stops the cluster (${waiting})`,
      replicas({ waiting }, { failureTolerance: 0 }, { voter: false })
    ],
    ["spread voters", "", replicas({ criticalZones: [] })],
    [
      "a critical zone",
      "One zone can take the quorum with it (the loss of x would end the quorum)",
      replicas({ criticalZones: ["x"] })
    ],
    ["no cluster", `a is waiting for a cluster (${waiting})`, replicas({ waiting }, { ...leaderless, members: [] })],
    ["no leader", `There is no leader (${waiting})`, replicas({ waiting }, leaderless)],
    [
      "another cluster",
      "a has met another cluster (this is cluster 1, but e:1 belongs to cluster 2),There is no leader",
      replicas({ otherClusters }, { ...leaderless, clusterId: "1" })
    ]
  ])("judges %s", (_, expected, view) => {
    const found = findingsOf(view, []).map(({ report, title }) => report === undefined ? title : `${title} (${report})`)
    assert.strictEqual(found.join(), expected)
  })

  it.each(["flags", "options"] as const)("advises in %s if the node was started with them", (startedWith) => {
    const samples = [1, 9].map((count) => sample({ leaderPauses: count, leaderChanges: count }, { startedWith }))
    const views = [
      cluster({ voter: false }),
      cluster({}, { members: [] }),
      replicas({ expect: 2 }, {}, { voter: false }),
      replicas({ otherClusters }, { clusterId: "1" })
    ]
    const remedies = views.flatMap((view) => findingsOf(view, samples)).map(({ remedy }) => remedy)
    assert.deepStrictEqual(remedies.map((remedy) => remedy.includes("--")), Array(12).fill(startedWith === "flags"))
  })

  it("advises no changes by hand", () => {
    const views = [
      replicas({}, {}, down),
      replicas({}, {}, { missingKeys: ["b"] }),
      replicas({ expect: 2 }, {}, { voter: false })
    ]
    const remedies = views.flatMap((view) => findingsOf(view, [])).map(({ remedy }) => remedy)
    assert.lengthOf(remedies, 3)
    assert.notMatch(remedies.join(), /member remove|authorized\.keys|--join/)
  })

  it("tells a standby learner from a learner on purpose, and from one that joins by hand", () => {
    assert.strictEqual(nameRole(standby, replicas({})), "standby")
    assert.strictEqual(nameRole({ ...standby, standing: "learner" }, replicas({})), "learner")
    assert.strictEqual(nameRole(standby, cluster()), "learner")
  })

  it("reports a silent learner as no fault, and forgets its health with it", () => {
    const finder = new EventFinder()
    finder.next(replicas({}, beside(standby)))
    const views = [beside(replaced), {}, beside(standby)].map((changes) => replicas({}, changes))
    assert.deepStrictEqual(
      views.flatMap((view) => finder.next(view)).map(({ text, tone }) => `${tone}: ${text}`),
      ["plain: d is silent", "plain: d was removed", "plain: d joined as a learner"]
    )
  })
})
