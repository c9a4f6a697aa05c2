/** Clusters with members of different versions: a new feature is used only once all members support it. */
import { assert, describe, it } from "@effect/vitest"
import {
  baseline,
  feature,
  flawOfFeatures,
  missingFeatures,
  ownFeatures,
  ownLevel
} from "../../../src/domain/Features.ts"
import { hasFeature, type Membership } from "../../../src/domain/Membership.ts"
import { cluster } from "../Clusters.ts"
import { configure } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { accepted, append, peer } from "../PeerMessages.ts"
import { member, node as id } from "../rules/Voters.ts"

/** A cluster as the first release founds it. */
const older = (voters: number): Membership => ({ ...cluster(voters), features: baseline, level: 1 })

/** Announced by a program between the first release and this one. */
const between = baseline | feature.inquiries

/** A leader of term 2 whose first entry is committed. `n3` announces `features`. */
const leading = (features: number | null): NodeHarness => {
  const harness = new NodeHarness({ membership: older(3), log: [1], term: 1 })
  harness.features.set(id(3), features)
  harness.lead()
  const { last } = harness.node.log
  return harness.deliver(accepted({ from: 2, term: 2, index: last }), accepted({ from: 3, term: 2, index: last }))
    .elapse(100)
}

const beat = (harness: NodeHarness): NodeHarness => harness.deliver({ _tag: "HeartbeatDue" })

describe("features", () => {
  it("are raised by a config entry once every member has announced them", () => {
    const harness = beat(leading(ownFeatures))
    assert.strictEqual(harness.node.membership.features, ownFeatures & ~feature.level)
    assert.isTrue(hasFeature(harness.node.membership, "limitedDeletes"))
    const { last } = harness.node.log
    beat(harness.persist().deliver(accepted({ from: 2, term: 2, index: last })).elapse(100))
    assert.strictEqual(harness.node.log.last, last, "and not a second time")
  })

  it("wait for a member that runs an older program, or was never met", () => {
    for (const features of [baseline, null]) {
      const harness = beat(leading(features))
      assert.strictEqual(harness.node.membership.features, baseline)
      assert.strictEqual(harness.node.log.last, 2)
      harness.features.set(id(3), between)
      beat(harness.elapse(100))
      assert.strictEqual(harness.node.membership.features, between, "what all have, and no more")
    }
  })

  it("are not raised on what a member that is away announced before: it may come back with an older program", () => {
    const harness = leading(ownFeatures)
    harness.unreachable.add(id(3))
    beat(harness)
    assert.strictEqual(harness.node.membership.features, baseline)
    harness.unreachable.clear()
    harness.features.set(id(3), between)
    beat(harness.elapse(100))
    assert.strictEqual(harness.node.membership.features, between, "what it can do now")
  })

  it("are gone again when their entry is truncated", () => {
    const harness = new NodeHarness({ membership: older(3), log: [1], term: 1 })
    const raised = { ...older(3), features: ownFeatures }
    harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [configure(1, 2, raised)] }))
    assert.isTrue(hasFeature(harness.node.membership, "limitedDeletes"))
    harness.deliver(append({ from: 3, term: 2, previous: [1, 1], entries: [configure(2, 2, older(3))] }))
    assert.isFalse(hasFeature(harness.node.membership, "limitedDeletes"))
  })

  it("keep a program that lacks one from taking part, and say which", () => {
    const harness = new NodeHarness({ membership: older(3), log: [1], term: 1 })
    const beyond = { ...older(3), features: ownFeatures | 2 ** 29 }
    assert.throws(
      () => harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries: [configure(1, 2, beyond)] })),
      /too old.*0x20000000/u
    )
    assert.deepStrictEqual(missingFeatures(ownFeatures, 0), Object.keys(feature))
    assert.isNull(flawOfFeatures(ownFeatures))
  })

  it("keep this program out of a cluster of a higher level", () => {
    const harness = new NodeHarness({ membership: cluster(3), log: [1], term: 1 })
    const entries = [configure(1, 2, { ...cluster(3), level: ownLevel + 1 })]
    assert.throws(() => harness.deliver(append({ from: 2, term: 1, previous: [1, 1], entries })), /too old.*level 6/u)
  })

  it("are asked of a node that wants to join", () => {
    const harness = new NodeHarness({ membership: cluster(3), log: [1], term: 1 })
    const { address, publicKey } = member(id(4))
    const incarnation = "4".repeat(32) as NonNullable<Membership["members"][number]["incarnation"]>
    const command = { _tag: "Join" as const, id: id(4), incarnation, publicKey, address, http: null, learner: false }
    const ask = (features: number | undefined) => {
      const message = { _tag: "AdminRequest" as const, id: 1, hops: 0, remainingMs: 1000, command }
      harness.deliver(peer(4, message, { incarnation, publicKey, clusterId: null, features }))
      return harness.take("AdminReply").map(({ message: { result } }) => result)
    }
    const [refused] = ask(baseline)
    assert.strictEqual(refused?._tag, "Failed")
    assert.match(refused?._tag === "Failed" ? refused.error.message : "", /too old.*limitedDeletes/u)
    assert.deepStrictEqual(ask(ownFeatures), [])
    assert.strictEqual(harness.node.changes.waitingCount, 1)
  })

  it("of the first release are still announced to its programs", () => {
    assert.strictEqual(baseline, 15)
    assert.strictEqual(ownFeatures & baseline, baseline)
  })
})
