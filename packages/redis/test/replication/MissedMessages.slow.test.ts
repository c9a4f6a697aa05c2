/** A subscriber gets every message of a committed or answered request, or is closed (I320), and only then (I216). */
import { finishUpgrade } from "@distkv/simulator/internal"
import { assert, describe, it } from "vitest"
import { keptMessageBytes } from "../../src/keyspace/MessageLog.ts"
import { ownerKey } from "../../src/replication/Layout.ts"
import {
  beginCluster,
  type RedisClusterOptions,
  type SimClient,
  unfinishedUpgrade
} from "../simulation/RedisCluster.ts"

const large = { pieceBytes: 2 ** 19, leastLogBytes: 1e9 }

/** The texts that it has got, and whether it is closed. */
const describeOne = ({ isClosed, replies }: SimClient): string =>
  [...replies.map((message) => (message as Array<string>).at(-1)), ...isClosed ? ["closed"] : []].join()

const begin = (options?: RedisClusterOptions) => {
  const scene = beginCluster(options)
  const { cluster, sim } = scene
  const subscribe = (id: string, request: string = "SUBSCRIBE news"): SimClient => {
    const client = cluster.connect(id)
    cluster.ask(client, request)
    return client
  }
  /** The replica is away during `act`, and the owner knows that. */
  const whileAway = (id: string, act: () => void): void => {
    sim.pause(id)
    sim.run(3000)
    act()
    sim.resume(id)
    cluster.awaitOwner()
    sim.run(500)
  }
  const countCommits = (act: () => void): number => {
    const readRevision = (): number => cluster.store(scene.owner, (kv) => kv.status).revision
    sim.run(100)
    const before = readRevision()
    act()
    return readRevision() - before
  }
  return { ...scene, countCommits, subscribe, whileAway }
}

const kinds = [
  ["a transaction", "SUBSCRIBE news", ["MULTI", "SET a 1", "PUBLISH news one", "EXEC"]],
  ["a script", "PSUBSCRIBE n*", ["EVAL redis.call('set','a',1)redis.call('publish','news','one') 0"]],
  ["PUBLISH", "SUBSCRIBE news", ["PUBLISH news one"]],
  ["SPUBLISH", "SSUBSCRIBE news", ["SPUBLISH news one"]],
  ["a deletion", "SUBSCRIBE __keyevent@0__:del", ["SET one 1", "DEL one"]],
  ["an expiry", "SUBSCRIBE __keyevent@0__:expired", ["SET one 1 PX 50"]]
] as const

describe.for(kinds)("the message of %s arrives once", ([, subscription, requests]) => {
  const prepare = () => {
    const scene = begin()
    scene.cluster.ask(scene.owner, "CONFIG SET notify-keyspace-events Egx")
    return { ...scene, subscriber: scene.subscribe(scene.third, subscription) }
  }

  it.for(["owner", "other"] as const)("if it is on its way at a crash, from a client of the %s", (via) => {
    const { cluster, sim, subscriber, ...ids } = prepare()
    cluster.lanes.deaf.add(ids.third)
    cluster.ask(ids[via], ...requests)
    sim.run(100)
    sim.crash(ids.owner)
    cluster.lanes.reset(ids.third)
    cluster.lanes.deaf.clear()
    cluster.awaitOwner()
    sim.run(500)
    assert.strictEqual(describeOne(subscriber), "one")
  })

  it("if its replica was away", () => {
    const { cluster, other, sim, subscriber, third, whileAway } = prepare()
    whileAway(third, () => {
      cluster.ask(other, ...requests)
      sim.run(500)
    })
    whileAway(third, () => {})
    assert.strictEqual(describeOne(subscriber), "one")
  })
})

it("a PUBLISH whose reply was lost after its commit is not delivered again", () => {
  const { cluster, other, sim, subscribe, third } = begin()
  const subscribers = [other, third].map((id) => subscribe(id))
  cluster.afterNextPiece((owner) => sim.crash(owner))
  assert.deepStrictEqual(cluster.ask(other, "PUBLISH news one"), [2])
  sim.run(500)
  assert.deepStrictEqual(subscribers.map(describeOne), ["one", "one"])
})

it("an owner that loads the keys again finds the messages in the image, and its own subscribers get them", () => {
  const { cluster, other, owner, sim, subscribe, third, whileAway } = begin()
  const subscribers = [owner, third].map((id) => subscribe(id))
  whileAway(third, () => {
    cluster.ask(other, "PUBLISH news one", `SET a ${"v".repeat(10_000)}`)
    sim.run(1000)
    assert.isAbove(cluster.calls.startImage ?? 0, 0)
    cluster.afterNextPiece(() => cluster.deadRunners.add(owner))
    cluster.ask(other, "PUBLISH news two", "PING")
    cluster.ask(other, "GET a")
  })
  assert.deepStrictEqual(subscribers.map(describeOne), ["one,two", "one,two"])
})

it("an owner that was replaced unawares answers no PUBLISH that the others' subscribers miss", () => {
  const { cluster, other, owner, sim, subscribe } = begin()
  const publisher = cluster.connect(owner)
  cluster.ask(publisher, "SET a 1")
  sim.run(1)
  sim.isolate(owner)
  sim.until("another owner", () => ![null, owner].includes(cluster.find(other)!.readStatus().owner))
  const subscriber = subscribe(other)
  publisher.send("PUBLISH news one")
  sim.run(10)
  sim.heal()
  sim.run(8000)
  assert.deepStrictEqual([publisher.replies, describeOne(subscriber)], [[1], "one"])
})

it("a new subscriber gets no earlier message, and a refused script publishes nothing later either", () => {
  const { cluster, other, subscribe, third, whileAway } = begin(large)
  const early = subscribe(other)
  cluster.ask(other, "PUBLISH news before")
  const late = subscribe(third)
  const script = "redis.call('publish','news','refused')while(true)do\nredis.call('ping')end"
  whileAway(third, () => assert.match(cluster.ask(other, `EVAL ${script} 0`)[0] as string, /were discarded/))
  assert.deepStrictEqual([early, late].map(describeOne), ["before", ""])
})

it("only a message for another replica takes a commit", () => {
  const { cluster, countCommits, other, owner, subscribe } = begin(large)
  const subscribers = [subscribe(owner), subscribe(other, "SUBSCRIBE far")]
  const requests = ["PUBLISH news one", "PUBLISH nobody two", "PUBLISH far three"]
  assert.deepStrictEqual(requests.map((one) => countCommits(() => cluster.ask(owner, one))), [0, 0, 1])
  cluster.sim.run(100)
  assert.deepStrictEqual(subscribers.map(describeOne), ["one", "three"])
})

it("the journal has no message that 0.9.0 could meet, and the end of the upgrade protects all subscribers", () => {
  const { cluster, countCommits, other, owner, sim, subscribe, third, whileAway } = begin(unfinishedUpgrade)
  cluster.store(owner, (kv) => kv.set(ownerKey, JSON.stringify({ version: 1, node: null, replicas: [] })))
  cluster.ask(other, "SET a 1")
  const subscriber = subscribe(third)
  assert.strictEqual(countCommits(() => cluster.ask(other, "PUBLISH news one")), 0)
  sim.call(owner, finishUpgrade)
  cluster.ask(other, "PING")
  sim.run(100)
  whileAway(third, () => cluster.ask(other, "PUBLISH news two"))
  assert.strictEqual(describeOne(subscriber), "one,two")
})

describe("a subscriber is closed", () => {
  it("if it has missed a message that is too large to keep, while those of other channels stay", () => {
    const { cluster, other, subscribe, third, whileAway } = begin(large)
    const subscribers = [subscribe(third), subscribe(third, "SUBSCRIBE small")]
    whileAway(third, () => cluster.ask(other, `PUBLISH news ${"v".repeat(keptMessageBytes / 2)}`, "PUBLISH small one"))
    assert.deepStrictEqual(subscribers.map(describeOne), ["closed", "one"])
    assert.isTrue(cluster.logged.some((line) => line.includes("no longer kept")))
  })

  it.for(
    [
      ["later ones have displaced its message", Array.from({ length: 9 }, () => `PUBLISH x ${"v".repeat(2 ** 18)}`)],
      ["one request publishes too much", [`EVAL ${"redis.call('publish','news',('v'):rep(2^18))".repeat(5)} 0`]]
    ] as const
  )("if %s", ([, requests]) => {
    const { cluster, other, subscribe, third, whileAway } = begin(large)
    const subscriber = subscribe(third)
    whileAway(third, () => {
      for (const one of ["PUBLISH news one", ...requests]) cluster.ask(other, one)
    })
    assert.strictEqual(describeOne(subscriber), "closed")
  })

  it("if the journal cannot tell whether it has missed a message before its UNSUBSCRIBE", () => {
    const { cluster, other, sim, subscribe, third } = begin()
    const subscriber = subscribe(third, "HELLO 3")
    cluster.ask(subscriber, "SUBSCRIBE news")
    cluster.lanes.deaf.add(third)
    cluster.ask(other, "PUBLISH news one")
    subscriber.send("UNSUBSCRIBE news", "INCR a")
    sim.run(100)
    cluster.lanes.reset(third)
    cluster.lanes.deaf.clear()
    sim.run(1000)
    assert.deepStrictEqual([subscriber.replies, subscriber.isClosed], [[["unsubscribe", "news", 0], 1], true])
  })

  it("if the journal was deleted while its replica was away", () => {
    const { cluster, other, owner, subscribe, third, whileAway } = begin()
    const subscriber = subscribe(third)
    whileAway(third, () => {
      cluster.store(owner, (kv) => kv.deleteRange({ prefix: "redis/" }))
      cluster.ask(other, "PUBLISH news one")
    })
    assert.strictEqual(describeOne(subscriber), "closed")
  })

  it.for(["before", "after"])("if a full disk keeps no messages, and its replica has left %s the first", (when) => {
    const { cluster, other, sim, subscribe, third, whileAway } = begin()
    const subscriber = subscribe(third)
    for (const id of sim.ids) sim.node(id).disk.spaceLeft = 0
    sim.run(4000)
    if (when === "after") cluster.ask(other, "PUBLISH news one")
    sim.run(100)
    whileAway(third, () => assert.deepStrictEqual(cluster.ask(other, "PUBLISH news two"), [0]))
    assert.strictEqual(describeOne(subscriber), when === "after" ? "one,closed" : "closed")
  })
})
