/** Until the upgrade is finished, a subscriber is closed if the others have gone on without its replica (I216). */
import { assert, describe, it } from "vitest"
import { ownerKey } from "../../src/replication/Layout.ts"
import { beginCluster, type RedisClusterOptions, unfinishedUpgrade } from "../simulation/RedisCluster.ts"

const begin = (options?: RedisClusterOptions) => {
  const scene = beginCluster({ ...unfinishedUpgrade, ...options })
  const { cluster, sim } = scene
  const subscribers = new Map(sim.ids.map((id: string) => [id, cluster.connect(id)]))
  for (const client of subscribers.values()) cluster.ask(client, "SUBSCRIBE news")
  sim.run(100)
  /** The messages that a replica's subscriber has got, and whether it is closed. */
  const describeOne = (id: string): string => {
    const { isClosed, replies } = subscribers.get(id)!
    return [...replies.map((message) => (message as Array<string>)[2]), ...isClosed ? ["closed"] : []].join()
  }
  const publish = (via: string, text: string): void => {
    cluster.ask(via, `PUBLISH news ${text}`)
    sim.run(300)
  }
  return { ...scene, describeOne, publish }
}

it.for(["crash", "pause", "isolate"] as const)(
  "after the fault %s of the owner, the others miss no message",
  (fault) => {
    const { cluster, describeOne, other, owner, publish, sim, third } = begin()
    cluster.lanes.delayMs = 20
    sim[fault](owner)
    cluster.connect(third).send("PUBLISH news hello")
    publish(other, "hello")
    assert.deepStrictEqual([other, third].map(describeOne), ["hello,hello", "hello,hello"])
    sim.converge()
    cluster.awaitOwner()
    assert.deepStrictEqual([owner, other, third].map(describeOne), ["closed", "hello,hello", "hello,hello"])
  }
)

it("all stay if the owner's thread dies, and through each loss of the quorum", () => {
  const { cluster, describeOne, other, owner, publish, sim, third } = begin({ outageTimeoutMs: 12_000 })
  cluster.deadRunners.add(owner)
  cluster.ask(owner, "PING")
  for (const text of ["one", "two"]) {
    for (const id of [owner, third]) sim.crash(id)
    sim.run(9000)
    sim.converge()
    cluster.awaitOwner()
    if (text === "two") publish(other, text)
  }
  assert.strictEqual(describeOne(other), "two")
})

it("a subscription that only the stored replies show goes on, with the held replies before its messages", () => {
  const { cluster, other, sim } = begin({ pieceBytes: 2 ** 19 })
  const [client, page] = [cluster.connect(other), "p".repeat(10_000)]
  cluster.ask(client, "HELLO 3", `SET page ${page}`)
  cluster.afterNextPiece((owner) => sim.crash(owner))
  client.send("SUBSCRIBE late", "GETDEL page")
  sim.until("the crash", () => cluster.afterPiece === null)
  client.send("PUBLISH late hello")
  sim.until("the replies", () => client.replies.length === 4)
  assert.deepStrictEqual(client.replies, [["subscribe", "late", 1], page, ["message", "late", "hello"], 1])
})

describe("a subscriber is closed", () => {
  it("if the crashed owner had gone on without its replica", () => {
    const { describeOne, other, owner, publish, sim, third } = begin()
    sim.isolate(third)
    sim.run(3000)
    publish(other, "missed")
    sim.crash(owner)
    sim.heal()
    publish(other, "later")
    assert.deepStrictEqual([other, third].map(describeOne), ["missed,later", "closed"])
  })

  it("if its replica does not come within half a second", () => {
    const { cluster, describeOne, other, owner, publish, sim, third } = begin({ nodes: 5 })
    cluster.store(owner, (kv) => kv.members.demote(third))
    cluster.lanes.deaf.add(third)
    sim.crash(owner)
    sim.until("a leader", () => sim.leader() !== null)
    const began = sim.now
    publish(other, "missed")
    assert.isBelow(sim.now - began, 1200)
    cluster.lanes.deaf.clear()
    sim.run(300)
    assert.deepStrictEqual([other, third].map(describeOne), ["missed", "closed"])
  })

  it("if its replica finds no owner for the outage timeout (I178)", () => {
    const { describeOne, owner, sim } = begin({ outageTimeoutMs: 3000 })
    sim.isolate(owner)
    sim.run(12_000)
    assert.strictEqual(describeOne(owner), "closed")
  })
})

it.for([undefined, false])(
  "a store whose owner record has no default closes them, unless the option is false: %s",
  (option) => {
    const given = option === undefined ? {} : { closeSubscribers: option }
    const { cluster, other, owner, sim, third } = beginCluster({ ...unfinishedUpgrade, ...given })
    cluster.store(owner, (kv) => kv.set(ownerKey, JSON.stringify({ version: 1, node: null, replicas: [] })))
    cluster.ask(other, "SET a 1")
    cluster.store(owner, (kv) => kv.transferLeadership(third))
    assert.strictEqual(cluster.awaitOwner(), third)
    const subscriber = cluster.connect(other)
    cluster.ask(subscriber, "SUBSCRIBE news")
    sim.crash(third)
    cluster.ask(other, "SET a 2")
    const namesOption = cluster.logged.some((line) => line.includes("redis.closeSubscribers"))
    assert.deepStrictEqual([subscriber.isClosed, namesOption], [option ?? true, option ?? true])
  }
)
