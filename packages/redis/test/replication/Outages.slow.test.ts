/** What clients see while there is no owner (I191). */
import { Effect } from "effect"
import { assert, it } from "vitest"
import { beginCluster as begin, permit, RedisCluster } from "../simulation/RedisCluster.ts"

const loseQuorum = (outageTimeoutMs?: number) => {
  const scene = begin(outageTimeoutMs === undefined ? {} : { outageTimeoutMs })
  const { cluster, other, sim } = scene
  sim.isolate(other)
  sim.until("no owner", () => cluster.find(other)!.readStatus().owner === null)
  return scene
}

it("a command waits out a cut of 25 seconds", () => {
  const { cluster, other, sim } = loseQuorum()
  const client = cluster.connect(other).send("INCR a", "PING")
  sim.run(25_000)
  assert.deepStrictEqual([client.replies, client.isClosed], [[], false])
  sim.heal()
  sim.until("the replies", () => client.replies.length === 2)
  assert.deepStrictEqual(client.replies, [1, "+PONG"])
})

it("after outageTimeout, the connection closes without a reply, its command never runs, and the log says why", () => {
  const { cluster, other, sim } = loseQuorum(8000)
  const [client, idle, began] = [cluster.connect(other), cluster.connect(other), sim.now]
  assert.isEmpty(cluster.ask(client, "SET a 1"))
  assert.closeTo(sim.now - began, 8150, 150)
  sim.run(1)
  const { problem } = cluster.find(other)!.readStatus()
  assert.match(problem!, /leader|quorum/)
  assert.match(cluster.logged.join("\n"), /closing connections .*(leader|quorum)/)
  sim.converge()
  assert.deepStrictEqual(cluster.ask(idle, "GET a"), [null])
})

it("a long load is no outage, and its time does not count afterwards", () => {
  const cluster = new RedisCluster({ nodes: 1, outageTimeoutMs: 2000 })
  cluster.ask("n1", "SET a 1")
  cluster.applyMs = 10_000
  cluster.sim.crash("n1")
  cluster.sim.restart("n1")
  cluster.sim.until("the start", () => cluster.find("n1") !== undefined)
  const client = cluster.connect("n1").send("GET a")
  cluster.sim.run(5000)
  assert.match(cluster.find("n1")!.readStatus().problem!, /being loaded/)
  cluster.sim.until("the reply", () => client.replies.length > 0 || client.isClosed, 60_000)
  assert.deepStrictEqual(client.replies, ["1"])
})

it("a pause of the replica itself is no outage", () => {
  const { cluster, other, sim } = loseQuorum(3000)
  const client = cluster.connect(other).send("INCR a")
  sim.run(10)
  sim.pause(other)
  sim.run(20_000)
  sim.mend()
  sim.until("the reply", () => client.replies.length > 0 || client.isClosed)
  assert.deepStrictEqual(client.replies, [1])
})

it("the option redis is advised only if no voter has it", () => {
  const readProblem = (without: ReadonlyArray<string>): string | null => {
    const cluster = new RedisCluster({ without })
    cluster.store("n1", (kv) => kv.members.demote("n3"))
    cluster.applyMs = 60_000
    for (const id of ["n1", "n2"]) cluster.sim.crash(id)
    cluster.sim.converge()
    cluster.connect("n3").send("GET a")
    cluster.sim.run(5000)
    return cluster.find("n3")!.readStatus().problem
  }
  assert.match(readProblem(["n1", "n2"])!, /give all replicas the option redis/)
  assert.notMatch(readProblem(["n1"])!, /option/)
})

it("a greeting is answered without an owner, in its order, and holds afterwards", () => {
  const { cluster, other, owner, sim } = loseQuorum()
  const client = cluster.connect(other)
  const greeting = [
    "HELLO 3",
    "AUTH default x",
    "CLIENT SETINFO LIB-NAME x",
    "CLIENT SETNAME ann",
    "SELECT 99",
    "SELECT 2"
  ]
  const [hello, ...rest] = cluster.ask(client, ...greeting)
  assert.deepStrictEqual((hello as Array<unknown>).slice(4, 6), ["proto", 3])
  assert.deepStrictEqual(rest, ["+OK", "+OK", "+OK", "-ERR DB index is out of range", "+OK"])
  sim.converge()
  cluster.awaitOwner()
  sim.run(100)
  assert.match(cluster.ask(owner, "CLIENT LIST")[0] as string, /name=ann .* db=2 .*resp=3/)
  sim.isolate(other)
  sim.until("no owner", () => cluster.find(other)!.readStatus().owner === null)
  client.send("SET a 1", "SELECT 3", "PING")
  sim.run(1000)
  assert.isEmpty(client.replies)
  sim.converge()
  assert.deepStrictEqual(cluster.ask(client, "GET a", "SELECT 2", "GET a").slice(0, 3), ["+OK", "+OK", "+PONG"])
  assert.deepStrictEqual(cluster.ask(owner, "GET a", "SELECT 2", "GET a"), [null, "+OK", "1"])
})

it.for([[20_000, ["+PONG"]], [40_000, []]] as const)(
  "a login that lacks a quorum for %i ms waits too",
  ([ms, replies]) => {
    const { cluster, other, sim } = begin()
    const end = sim.now + ms
    const logIn = () => Effect.suspend(() => sim.now < end ? Effect.fail("no leader") : Effect.succeed(permit))
    assert.deepStrictEqual(cluster.ask(cluster.connect(other, logIn), "PING"), [...replies])
  }
)

it.for(["BRPOP jobs 0", "BLMOVE jobs done LEFT LEFT 0"])("%s of a client that has left takes nothing", (pop) => {
  const { cluster, other, sim } = loseQuorum()
  const [producer, consumer] = [cluster.connect(other), cluster.connect(other).send("INCR a", pop)]
  sim.run(10)
  consumer.connection.endInput()
  producer.send("LPUSH jobs one")
  sim.converge()
  sim.until("the push", () => producer.replies.length > 0 && consumer.isClosed)
  assert.deepStrictEqual(cluster.ask(other, "LLEN jobs", "GET a"), [1, "1"])
})

it("nor does its pop that has waited behind a slow commit, or behind its login", () => {
  const { cluster, other, owner, sim, third } = begin({ settings: { electionTimeout: 5000 } })
  cluster.ask(owner, "LPUSH jobs zero")
  for (const id of [other, third]) sim.network.clog(owner, id, 1000)
  const producer = cluster.connect(owner).send("SET a 1")
  sim.run(10)
  producer.send("LPUSH jobs one")
  const logIn = () => Effect.delay(Effect.succeed(permit), 3000)
  const consumers = [cluster.connect(owner), cluster.connect(owner, logIn)].map((one) => one.send("BRPOP jobs 0"))
  sim.run(300)
  for (const { connection } of consumers) connection.endInput()
  sim.run(5000)
  assert.deepStrictEqual(cluster.ask(owner, "LLEN jobs"), [2])
})

it("an owner that has closed the channel of its own replica, as after a stall, serves its clients again", () => {
  const { cluster, owner } = begin()
  const channels = cluster.channels.get(owner)!
  const client = cluster.connect(owner)
  cluster.ask(client, "SET a 1")
  // A second channel of one member replaces its first.
  cluster.sim.node(owner).host!.arrive(() => channels.dial(owner, () => ({ receive: () => {}, closed: () => {} })))
  assert.deepStrictEqual(cluster.ask(client, "INCR a"), [2])
})

it("timeouts and expiry go on after a refused batch", () => {
  const { cluster, owner, sim } = begin()
  cluster.ask(owner, "BLPOP nothing 0.1")
  cluster.refusesPieces = true
  cluster.ask(owner, "SET a 1")
  cluster.refusesPieces = false
  sim.run(30_000)
  const began = sim.now
  assert.deepStrictEqual(cluster.ask(owner, "SET b 1 PX 500", "BLPOP nothing 2"), ["+OK", null])
  assert.closeTo(sim.now - began, 2000, 100)
  assert.strictEqual(cluster.find(owner)!.readStatus().keys, 0)
})

it.for(["redis/", "redis/config", "redis/images", "redis/image/x", "redis/log/x", "redis/mode", "redis/url"])(
  "the foreign key %s is reported at once, until it is deleted",
  (key) => {
    const { cluster, owner, sim } = begin({ nodes: 1 })
    cluster.ask(owner, "SET a 1")
    cluster.store(owner, (kv) => kv.set(key, "x"))
    sim.run(2500)
    assert.include(cluster.find(owner)!.readStatus().problem, `"${key}" is not part`)
    assert.lengthOf(cluster.logged.filter((line) => line.includes(key)), 1)
    assert.deepStrictEqual(cluster.ask(owner, "GET a"), ["1"])
    cluster.store(owner, (kv) => kv.delete(key))
    sim.run(2500)
    assert.isNull(cluster.find(owner)!.readStatus().problem)
  }
)

it("a script of a minute is no outage, and its owner stays", () => {
  const { cluster, other, owner, sim } = begin({ outageTimeoutMs: 5000 })
  const [subscriber, worker, waiting] = [cluster.connect(other), cluster.connect(other), cluster.connect(owner)]
  cluster.ask(subscriber, "SUBSCRIBE news")
  const loads = cluster.calls.reset
  cluster.nextBatchMs = 65_000
  worker.send("EVAL return(redis.call('incr','a')) 0")
  sim.run(1000)
  waiting.send("INCR a")
  sim.run(60_000)
  assert.isEmpty(worker.replies)
  sim.run(5000)
  assert.deepStrictEqual([worker.replies, waiting.replies, subscriber.isClosed], [[1], [2], false])
  assert.deepStrictEqual([cluster.awaitOwner(), cluster.calls.reset, cluster.logged], [owner, loads, []])
})
