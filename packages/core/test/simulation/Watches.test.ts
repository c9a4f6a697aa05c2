/** Watches on followers: when they get changes, and what they say without a leader. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, record, sentBy, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { DistKv, type WatchMessage, type WatchOptions, type WatchRange } from "../../src/DistKv.ts"
import { Guard, Op } from "../../src/Txn.ts"

const electionTimeout = 1000
const heartbeat = 100

/** Watches keys on a node. The list gets the messages, each with its time. */
const watching = (cluster: SimCluster, id: string, options?: WatchOptions, range: WatchRange = { all: true }) => {
  const seen: Array<{ readonly at: number; readonly message: WatchMessage }> = []
  cluster.fork(
    id,
    Effect.flatMap(
      DistKv,
      (kv) =>
        Stream.runForEach(
          kv.watch(range, options),
          (message) => Effect.sync(() => void seen.push({ at: cluster.now, message }))
        )
    )
  )
  cluster.until("the watch has begun", () => seen.length > 0)
  return seen
}

type Service = DistKv["Service"]

/** Every kind of command that can change the key `w/k`, which has the lease 7. */
const changes: Readonly<Record<string, (kv: Service) => Effect.Effect<unknown, unknown>>> = {
  "a set": (kv) => kv.set("w/k", ""),
  "a delete": (kv) => kv.delete("w/k"),
  "a range delete": (kv) => kv.deleteRange({ prefix: "w" }),
  "setMany": (kv) => kv.setMany([["a", ""], ["w/k", ""]]),
  "a txn that sets": (kv) => kv.txn({ then: [Op.set("a", ""), Op.set("w/k", "")] }),
  "a txn that deletes otherwise": (kv) => kv.txn({ if: [Guard.absent("w/k")], else: [Op.delete("w/k")] }),
  "a txn that deletes a range": (kv) => kv.txn({ then: [Op.deleteRange({ prefix: "w" })] }),
  "the end of a lease": (kv) => kv.leases.revoke(7),
  "the end of a time to live": (kv) => kv.set("w/k", "", { ttl: 3 * electionTimeout })
}

describe("a watch on a follower that was idle for long", () => {
  for (const [name, change] of Object.entries(changes)) {
    it(`gets ${name} at once`, () => {
      const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout, heartbeat } })
      const leader = leaderOf(cluster)
      cluster.call(leader, DistKv.use((kv) => kv.leases.grant({ id: 7, ttl: "1 hour" })))
      cluster.call(leader, DistKv.use((kv) => kv.set("w/k", "", { lease: 7 })))
      cluster.run(heartbeat)
      const [there, here] = [leader, followersOf(cluster)[0]].map((id) => watching(cluster, id, {}, { prefix: "w/" }))
      cluster.run(2 * electionTimeout + heartbeat / 10)
      cluster.call(leader, DistKv.use(change))
      cluster.run(4 * electionTimeout)
      assert.isAbove(there!.length, 1)
      assert.deepStrictEqual(here!.map(({ message }) => message), there!.map(({ message }) => message))
      for (let i = 1; i < there!.length; i++) assert.isBelow(here![i]!.at - there![i]!.at, heartbeat / 10)
    })
  }

  it("costs writes of other keys no message", () => {
    const appendsWith = (hasWatch: boolean) => {
      const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout, heartbeat } })
      const leader = leaderOf(cluster)
      if (hasWatch) { for (const id of followersOf(cluster)) watching(cluster, id, {}, { prefix: "w/" }) }
      cluster.run(2 * electionTimeout)
      const packets = record(cluster)
      for (let i = 0; i < 100; i++) cluster.call(leader, set("other", ""))
      return sentBy(packets, leader, "AppendRequest").length
    }
    assert.closeTo(appendsWith(true), appendsWith(false), 10)
  })
})

describe("a watch on a follower", () => {
  it("gets a change as soon as it is committed, not with the next heartbeat", () => {
    const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout, heartbeat } })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    const seen = watching(cluster, follower)
    for (let i = 1; i <= 20; i++) {
      cluster.run(heartbeat / 3)
      const { revision } = cluster.call(leader, set("k", String(i)))
      const written = cluster.now
      cluster.until("the change", () => seen.at(-1)?.message.revision === revision)
      assert.isBelow(cluster.now - written, heartbeat / 4)
    }
  })

  it("reports no progress without a leader, and then gets all that it has missed", () => {
    const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout, heartbeat } })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    const seen = watching(cluster, follower, { progress: 50 })
    cluster.run(500)
    assert.isAbove(seen.length, 5)
    cluster.isolate(follower)
    cluster.run(electionTimeout)
    const before = seen.length
    const revisions = [1, 2, 3].map((i) => cluster.call(leader, set("k", String(i))).revision)
    cluster.run(5 * electionTimeout)
    assert.lengthOf(seen, before)
    cluster.heal()
    cluster.until("the last change", () => seen.at(-1)?.message.revision === revisions.at(-1))
    const changes = seen.slice(before).filter(({ message }) => message._tag === "Changes")
    assert.deepStrictEqual(changes.map(({ message }): number => message.revision), revisions)
  })
})
