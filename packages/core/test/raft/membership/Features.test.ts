/** A program takes no part in a cluster that uses something which it cannot read. */
import { assert, describe, it } from "@effect/vitest"
import { feature, flawOfFeatures, missingFeatures, ownFeatures, ownLevel } from "../../../src/domain/Features.ts"
import type { Membership } from "../../../src/domain/Membership.ts"
import { cluster, incarnationOf } from "../Clusters.ts"
import { configure } from "../Entries.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { append, peer } from "../PeerMessages.ts"
import { member, node as id } from "../rules/Voters.ts"

const appendMembership = (change: Partial<Membership>): void => {
  const entries = [configure(1, 2, { ...cluster(3), ...change })]
  new NodeHarness({ log: [1], term: 1 }).deliver(append({ from: 2, term: 1, previous: [1, 1], entries }))
}

describe("features", () => {
  it("keep a program that lacks one from taking part, and say which", () => {
    assert.throws(() => appendMembership({ features: ownFeatures | 2 ** 29 }), /too old.*0x20000000/u)
    assert.deepStrictEqual(missingFeatures(ownFeatures, 0), Object.keys(feature))
    assert.isNull(flawOfFeatures(ownFeatures))
  })

  it("keep this program out of a cluster of a higher level", () => {
    assert.throws(() => appendMembership({ level: ownLevel + 1 }), `level ${ownLevel + 1}`)
  })

  it("are asked of a node that wants to join", () => {
    const harness = new NodeHarness({ log: [1], term: 1 })
    const [{ address, publicKey }, incarnation] = [member(id(4)), incarnationOf(id(4))]
    const command = { _tag: "Join" as const, id: id(4), incarnation, publicKey, address, http: null, learner: false }
    const ask = (features: number | undefined) => {
      const message = { _tag: "AdminRequest" as const, id: 1, hops: 0, remainingMs: 1000, command }
      harness.deliver(peer(4, message, { incarnation, publicKey, clusterId: null, features }))
      return harness.take("AdminReply").map(({ message: { result } }) => result)
    }
    const [refused] = ask(ownFeatures & ~feature.limitedDeletes)
    assert.strictEqual(refused?._tag, "Failed")
    assert.match(refused?._tag === "Failed" ? refused.error.message : "", /too old.*limitedDeletes/u)
    assert.deepStrictEqual(ask(ownFeatures), [])
    assert.strictEqual(harness.node.changes.waitingCount, 1)
  })

  it("are all still announced, because nodes of 0.9.0 choose their messages by them", () => {
    assert.strictEqual(ownFeatures, 2 ** 28 - 1)
  })
})
