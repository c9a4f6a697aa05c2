/** Replicas that close in order, and do not come back. */
import { Platform, type ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { DistKv } from "../../src/DistKv.ts"
import { expectCloseOf } from "../../src/ExpectClose.ts"
import { followerOf, sparesOf, waitingOf, wholeCluster } from "./worlds.ts"

const withKey = (count: number, expect = 3): readonly [ReplicaWorld, Platform] => {
  const replicas = wholeCluster(count, { expect, settings: { ephemeral: true } })
  replicas.call("r1", (kv) => kv.set("k", "v"))
  return [replicas, new Platform(replicas)]
}

const assertServes = (replicas: ReplicaWorld): void =>
  assert.isTrue(replicas.call(replicas.all[0]!.id, (kv) => kv.list()).entries.some(({ key }) => key === "k"))

const errorsOf = ({ logged }: ReplicaWorld): ReadonlyArray<string> => logged.filter((line) => line.includes(" Error: "))

describe("three voters with successors", () => {
  for (const ephemeral of [true, false]) {
    it(`hand over within 3 T, with ephemeral: ${ephemeral}`, () => {
      const replicas = wholeCluster(6, { settings: { ephemeral } })
      const spares = sparesOf(replicas)
      assert.isBelow(new Platform(replicas).close(replicas.voters), 3 * T)
      assert.sameMembers([...replicas.voters], [...spares])
    })
  }
})

describe("a voter that expects to close", () => {
  it("hands over, serves on, and stands for a vote again if no close comes", () => {
    const replicas = wholeCluster(2, { expect: 2, settings: { ephemeral: true }, checksRaft: false })
    const { id } = replicas.leader!
    replicas.view.going.add(id)
    replicas.node(id).fork(DistKv.use((kv) => expectCloseOf({ ...kv })))
    replicas.run(50 * T)
    assert.notInclude(replicas.voters, id)
    replicas.call(id, (kv) => kv.set("k", "v"))
    replicas.awaitWhole(13 * T)
  })
})

describe("an ephemeral cluster", () => {
  it("shrinks from five to two to one, warns, and grows back", () => {
    const [replicas, platform] = withKey(5)
    platform.close(replicas.voters)
    assert.lengthOf(replicas.voters, 2)
    platform.close([replicas.leader!.id])
    platform.checkVotes()
    assertServes(replicas)
    assert.match(waitingOf(replicas, replicas.voters[0]!), /1 of 3 voters, and ends if r\d is lost/)
    replicas.add(2)
    replicas.awaitWhole(5 * T)
    assert.isEmpty(errorsOf(replicas))
  })

  it("of two outlasts the eviction of one", () => {
    const [replicas, platform] = withKey(2, 2)
    assert.isBelow(platform.close([followerOf(replicas)]), T)
    assertServes(replicas)
  })

  it("takes the vote of a dead voter first, since it would be needed for a quorum", () => {
    const [replicas, platform] = withKey(3)
    replicas.lose(followerOf(replicas))
    platform.close([replicas.leader!.id])
    assert.lengthOf(replicas.voters, 1)
    assertServes(replicas)
  })

  it("gives its data to a newcomer after all have begun to close", () => {
    const [replicas, platform] = withKey(3)
    for (const node of replicas.all) platform.stop(node)
    replicas.run(10 * T)
    assert.lengthOf(replicas.all, 1)
    replicas.add()
    assert.isBelow(platform.awaitStopped(), 4 * T)
    assertServes(replicas)
    assert.isEmpty(errorsOf(replicas))
  })

  it("says once that its data ends if none comes within the grace period", () => {
    const [replicas, platform] = withKey(4)
    assert.closeTo(platform.close([...replicas.replicas.keys()]), 26 * T, T)
    assert.deepStrictEqual(errorsOf(replicas).map((line) => line.includes("the data ends here")), [true])
  })
})
