/** I140: a cluster below the lowest supported level is raised to it before this program serves. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { MembershipRejected } from "../../../src/DistKvError.ts"
import { feature, floorLevel, ownFeatures } from "../../../src/domain/Features.ts"
import { emptyMembership, levelOf, type Membership } from "../../../src/domain/Membership.ts"
import { judgePeer } from "../../../src/domain/PeerDirectory.ts"
import { logLevelFloor } from "../../../src/raft/membership/LevelFloor.ts"
import { readUpgradeStatus } from "../../../src/raft/membership/Upgrade.ts"
import { readiness } from "../../../src/service/NodeStatus.ts"
import { cluster, clusterId, incarnationOf } from "../Clusters.ts"
import { configure } from "../Entries.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer } from "../PeerMessages.ts"
import { member, node as id } from "../rules/Voters.ts"

const { level: _, ...unleveled } = cluster(3)
const atLevel0: Membership = { ...unleveled, features: feature.past - 1 }
const atLevel4: Membership = { ...cluster(3), level: 4 }
const raise = { _tag: "RaiseLevel", level: floorLevel } as const
const away = "n3 cannot be reached, and may run an older version: start or remove it first"

const isReadyMember = ({ node }: NodeHarness): boolean => readiness(node, false, false).member

/** Appends a membership as the next entry of the leader n2. */
const receive = (harness: NodeHarness, membership: Membership, isCommitted = true): void => {
  const { last } = harness.node.log
  const [entries, committed] = [[configure(1, last + 1, membership)], isCommitted ? last + 1 : last]
  harness.deliver(append({ from: 2, term: 1, previous: [Math.min(1, last), last], entries, committed })).persist()
}

/** A node that has joined with an empty log, and follows n2. */
const follow = (membership: Membership): NodeHarness => {
  const harness = new NodeHarness({ membership: emptyMembership, term: 1, sessionless: true })
  receive(harness, membership)
  return harness
}

/** Answers the follower's request as a leader of 0.9.0 does while a member is away. */
const refuse = (harness: NodeHarness): void => {
  const [request] = harness.take("AdminRequest")
  const result = { _tag: "Failed", error: new MembershipRejected({ reason: away, final: false }) } as const
  harness.deliver(peer(2, { _tag: "AdminReply", id: request!.message.id, result }))
}

describe.each([[0, atLevel0], [4, atLevel4]])("in a cluster of level %i", (level, membership) => {
  // fails-with: leader-keeps-an-unsupported-level, leader-writes-below-the-floor
  it("a leader raises the level without waiting for an absent member, and only then takes writes", () => {
    const harness = new NodeHarness({ membership, log: [1], term: 1 })
    const { node } = harness
    harness.unreachable.add(id(3))
    const ends = harness.lead([2]).propose("a")
    assert.deepStrictEqual([levelOf(node.membership), node.log.last], [level, 2])
    harness.deliver(accepted({ from: 2, term: 2, index: 2 }))
    assert.deepStrictEqual([levelOf(node.membership), node.membership.features], [floorLevel, ownFeatures])
    harness.persist().persist().deliver(accepted({ from: 2, term: 2, index: node.log.last }))
    assert.deepInclude<unknown>(ends[0], { _tag: "Applied", index: 4 })
  })

  // fails-with: follower-never-asks-for-the-floor, follower-writes-below-the-floor, ready-below-the-floor
  it("a follower asks its leader once, and neither is ready nor forwards a write before the raise", () => {
    const harness = follow(membership)
    const ends = harness.propose("a")
    const sent = harness.sent.splice(0).map(({ message }) => message)
    assert.deepStrictEqual(sent.flatMap((one) => one._tag === "AdminRequest" ? one.command : []), [raise])
    assert.notInclude(sent.map(({ _tag }) => _tag), "ForwardRequest")
    assert.isFalse(isReadyMember(harness))
    assert.strictEqual(readUpgradeStatus(harness.node)?.rollbackTo, "a version before 0.9.0")
    receive(harness, cluster(3), false)
    assert.isFalse(isReadyMember(harness), "the entry may still be undone")
    assert.deepStrictEqual([harness.take("ForwardRequest").length, ends], [1, []])
    receive(harness, cluster(3))
    assert.isTrue(isReadyMember(harness))
  })

  // fails-with: refused-follower-lets-writes-wait
  it("a follower whose leader refuses fails writes at once with NoLeader, and asks again later", () => {
    const harness = follow(membership)
    refuse(harness)
    const ends = harness.propose("a")
    harness.elapse(50).deliver({ _tag: "SweepDue" })
    const error = ends[0]?._tag === "Failed" ? ends[0].error : null
    assert.strictEqual(error?._tag, "NoLeader")
    assert.include(error?.message, `finished its upgrade to 0.9.0: ${away}`)
    assert.isEmpty(harness.take("AdminRequest"))
    assert.lengthOf(harness.elapse(electionTimeout / 2).deliver({ _tag: "SweepDue" }).take("AdminRequest"), 1)
  })
})

it.live("a follower logs its leader's refusal once, and the end of the way back", () => {
  const lines: Array<string> = []
  return Effect.gen(function*() {
    const harness = follow(atLevel4)
    const logging = yield* Effect.forkChild(logLevelFloor(harness.node), { startImmediately: true })
    for (let i = 0; i < 3; i++) {
      refuse(harness)
      harness.node.conditions.check()
      harness.elapse(electionTimeout / 2).deliver({ _tag: "SweepDue" })
    }
    receive(harness, cluster(3))
    harness.node.conditions.check()
    assert.isDefined(logging.pollUnsafe())
    assert.deepStrictEqual(lines, [
      `n1 cannot serve until the cluster has finished its upgrade to 0.9.0: ${away}`,
      "the upgrade to 0.9.0 is finished: this cluster can no longer be rolled back to an earlier version"
    ])
  }).pipe(Effect.provide(Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])))
})

it("a follower of a supported cluster asks for nothing", () => {
  assert.isEmpty(follow(cluster(3)).take("AdminRequest"))
})

// fails-with: admits-a-peer-below-the-floor
it("a peer below that level is refused with the two ways to upgrade, even if it is a member", () => {
  const identityOf = (n: number) => ({ ...member(id(n)), nodeId: id(n), incarnation: incarnationOf(id(n)), clusterId })
  const judge = (level: number | undefined) => judgePeer(identityOf(1), atLevel4, { ...identityOf(2), level })
  assert.deepStrictEqual([floorLevel, undefined].map((level) => judge(level)._tag), ["member", "member"])
  for (const level of [0, 4]) {
    assert.match(JSON.stringify(judge(level)), /refused.*before 0\.9\.0.*to 0\.9\.0 first, or stop all and start them/)
  }
})
