/** Replicas find the cluster that exists, and found no other. */
import { clustersOf, ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Address } from "../../src/domain/Identity.ts"
import { discover, followerOf, waitingOf, wholeCluster } from "./worlds.ts"

describe("a cluster that exists", () => {
  it("is not founded again if two of three lose their disks, and all say what to do", () => {
    const replicas = wholeCluster(3)
    const before = clustersOf(replicas)
    replicas.lose("r1")
    replicas.lose("r2")
    replicas.add(3)
    replicas.run(6 * T)
    assert.match(waitingOf(replicas, "r4"), /Start most of its voters with their disks$/, "too early to recover")
    replicas.run(24 * T)
    assert.deepStrictEqual(clustersOf(replicas), before)
    assert.isNull(replicas.status("r4")?.clusterId)
    for (const id of ["r3", "r4"]) assert.include(waitingOf(replicas, id), "distkv recover --force-new-cluster")
  })

  it("is remembered for a while by empty replicas whose discovery drops its last member", () => {
    const replicas = wholeCluster(3)
    replicas.lose("r1")
    replicas.lose("r2")
    const empty = replicas.add(3).map(({ address }) => address)
    replicas.run(3 * T)
    replicas.node("r3").crash()
    replicas.network.resolve = () => Effect.succeed(empty)
    replicas.run(7 * T)
    assert.lengthOf(clustersOf(replicas), 1)
  })

  it("is found again when all addresses change at once", () => {
    const replicas = wholeCluster(4)
    replicas.network.isWildcard = true
    replicas.call("r1", (kv) => kv.set("k", "v"))
    const old = replicas.all.map(({ address }) => address)
    for (const node of replicas.all) node.crash()
    // Two of them swap their addresses.
    const moved: ReadonlyArray<Address> = [old[1]!, old[0]!, replicas.newAddress(), replicas.newAddress()]
    replicas.all.forEach((node, place) => void (node.address = moved[place]!))
    for (const node of replicas.all) node.start()
    replicas.awaitWhole(8 * T)
    assert.strictEqual(replicas.call("r4", (kv) => kv.get("k")).version, 1)
  })

  it("admits a replica without waiting for an address that hangs", () => {
    const replicas = wholeCluster(5, { expect: 5 })
    replicas.node(followerOf(replicas)).pause()
    const [fresh] = replicas.add()
    replicas.run(T)
    assert.isTrue(replicas.status(fresh!.id)?.ready.member)
  })

  it("never merges with another one, and both say so, even if only one discovers the other", () => {
    const replicas = new ReplicaWorld({ checksRaft: false, expect: 1 })
    discover(replicas, { r1: ["r1"], r2: ["r2"] })
    replicas.add(2)
    replicas.run(3 * T)
    const [first, second] = clustersOf(replicas)
    const othersOf = (id: string) => replicas.status(id)?.replica?.otherClusters.map(({ clusterId }) => clusterId)
    discover(replicas, { r1: ["r1", "r2"], r2: ["r2"] })
    replicas.run(30 * T)
    assert.deepStrictEqual([othersOf("r1"), othersOf("r2")], [[second], [first]])
    assert.deepStrictEqual(["r1", "r2"].map((id) => replicas.status(id)?.members.length), [1, 1])
    assert.lengthOf(replicas.world.timeline.last().filter(({ text }) => /another cluster/.test(String(text))), 2)
    discover(replicas, { r1: ["r1"], r2: ["r2"] })
    replicas.run(25 * T)
    assert.deepStrictEqual([othersOf("r1"), othersOf("r2")], [[], []])
  })

  it("costs no meetings while it is whole, but one in ten minutes", () => {
    const replicas = wholeCluster(5)
    replicas.run(10 * T)
    const before = replicas.network.meetingCount
    replicas.run(130 * T)
    assert.isAtMost(replicas.network.meetingCount - before, 5 * 5)
  })
})
