/** Rolling updates of replicas without lasting disks, by an orchestrator that only waits for readiness. */
import { replaceOldest, simulateReplacements, T, Writer } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { followerOf, sparesOf, wholeCluster } from "./worlds.ts"

describe("a rolling update", () => {
  for (const order of ["stop first", "start first"] as const) {
    for (const stop of ["close", "kill"] as const) {
      it(`(${order}, ${stop}) loses neither the quorum nor a write`, () => {
        const replicas = wholeCluster(3, { settings: { replaceAfter: 3 * T } })
        const writer = new Writer(replicas, T / 5)
        for (let i = 0; i < 4; i++) replaceOldest(replicas, { order, stop })
        replicas.awaitWhole()
        writer.verify()
        assert.isAbove(writer.acknowledged.length, 10)
        assert.isBelow(writer.longestGapMs, stop === "close" ? T : 3 * T)
      })
    }
  }

  it("of 40 replicas leaves the membership as small as one of ten", () => {
    const { mostMembers, tombstones } = simulateReplacements(40)
    assert.isAtMost(mostMembers, 14)
    assert.strictEqual(tombstones, 0)
  })
})

describe("a learner", () => {
  it("is not ready between the demotion of a voter and its own promotion", () => {
    const replicas = wholeCluster(3, { settings: { replaceAfter: 2 * T } })
    replicas.lose(followerOf(replicas))
    const [fresh] = replicas.add()
    replicas.until("its readiness", () => replicas.isReady(fresh!.id), 10 * T)
    assert.include(replicas.voters, fresh!.id)
  })

  it("that was ready stays so when a voter fails", () => {
    const replicas = wholeCluster(4)
    const [spare] = sparesOf(replicas)
    replicas.node(followerOf(replicas)).crash()
    replicas.run(3 * T)
    assert.isTrue(replicas.isReady(spare!))
  })
})
