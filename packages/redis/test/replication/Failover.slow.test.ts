/** What clients see of a change of owner, and of their own limits. */
import { assert, it } from "vitest"
import { maxUnreadBytes } from "../../src/connections/Limits.ts"
import { encodeOwner, ownerKey } from "../../src/replication/Layout.ts"
import { smallBudget } from "../connections/SmallReplica.ts"
import { beginCluster as begin, unfinishedUpgrade } from "../simulation/RedisCluster.ts"

it("databases, transactions, blocked reads and scripts outlast an owner that closes, and only a WATCH aborts", () => {
  const { cluster, other, owner, sim } = begin()
  const [writer, watcher, reader] = [cluster.connect(other), cluster.connect(other), cluster.connect(other)]
  const [sha] = cluster.ask(writer, "SCRIPT LOAD return(7)", "SELECT 2", "MULTI", "XADD events 5-0 a b")
  cluster.ask(watcher, "WATCH a", "MULTI")
  reader.send("SELECT 2", "XREAD BLOCK 0 STREAMS events $")
  sim.run(100)
  sim.close(owner)
  assert.deepStrictEqual(cluster.ask(writer, "EXEC", `EVALSHA ${sha as string} 0`), [["5-0"], 7])
  assert.deepStrictEqual(cluster.ask(watcher, "EXEC"), [null])
  assert.deepStrictEqual(reader.replies, ["+OK", [["events", [["5-0", ["a", "b"]]]]]])
})

it("with closeSubscribers, a crash closes subscribers, and the others go on without a new load", () => {
  const { cluster, other, owner, sim } = begin({ closeSubscribers: true })
  const clients = Array.from({ length: 4 }, () => cluster.connect(other))
  for (const client of clients) cluster.ask(client, "SELECT 1", "SET a 1")
  cluster.ask(clients[0]!, "SUBSCRIBE news")
  const loads = cluster.calls.reset
  sim.crash(owner)
  assert.deepStrictEqual(cluster.ask(clients[1]!, "INCR a"), [2])
  assert.deepStrictEqual(cluster.ask(clients[2]!, "GET a"), ["2"])
  assert.deepStrictEqual(clients.map(({ isClosed }) => isClosed), [true, false, false, false])
  assert.strictEqual(cluster.calls.reset, loads)
})

it.for(["GET a", "INCR b"])("an owner that was replaced unawares does not answer %s from its memory", (request) => {
  const { cluster, other, owner, sim } = begin()
  const client = cluster.connect(owner)
  cluster.ask(client, "SET a old")
  sim.run(1)
  sim.isolate(owner)
  sim.until("another owner", () => ![null, owner].includes(cluster.find(other)!.readStatus().owner))
  cluster.ask(other, "MSET a new b 5")
  client.send(request)
  sim.heal()
  sim.run(3000)
  assert.deepStrictEqual(client.replies, [request === "GET a" ? "new" : 6])
  cluster.store(owner, (kv) => kv.transferLeadership(owner))
  assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "MGET a b"), [["new", request === "GET a" ? "5" : "6"]])
})

it("an owner forgets a batch that was not committed", () => {
  const { cluster, other, owner, sim, third } = begin({ outageTimeoutMs: 3000 })
  sim.crash(other)
  sim.crash(third)
  sim.until("no leader", () => sim.leader() === null)
  assert.isEmpty(cluster.ask(owner, "SET a 1"))
  sim.converge()
  cluster.store(owner, (kv) => kv.transferLeadership(owner))
  assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "GET a"), [null])
})

it("an owner does not answer a repeated request from a batch that was not committed", () => {
  const { cluster, other, owner, sim } = begin()
  cluster.ask(other, "INCR a")
  cluster.failingPieces = 1
  assert.deepStrictEqual(cluster.ask(other, "INCR a"), [2])
  sim.crash(owner)
  assert.deepStrictEqual(cluster.ask(other, "GET a"), ["2"])
})

it.for([{}, unfinishedUpgrade])("the next owner waits for the subscribers of a slow replica (%#, I164)", (options) => {
  const { cluster, other, owner, sim, third } = begin(options)
  const subscriber = cluster.connect(third)
  cluster.ask(subscriber, "SUBSCRIBE news")
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  sim.until("the goodbye", () => cluster.find(third)!.readStatus().owner === null)
  sim.pause(third)
  cluster.connect(other).send("PUBLISH news kept")
  sim.run(200)
  sim.resume(third)
  sim.run(500)
  assert.deepStrictEqual(subscriber.replies, [["message", "news", "kept"]])
})

it.for([{}, unfinishedUpgrade])("a subscriber that is late for the next owner is told, or closed (%#)", (options) => {
  const { cluster, other, owner, sim, third } = begin(options)
  const subscriber = cluster.connect(third)
  cluster.ask(subscriber, "SUBSCRIBE news")
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  sim.until("the goodbye", () => cluster.find(third)!.readStatus().owner === null)
  sim.pause(third)
  assert.isFalse(subscriber.isClosed)
  assert.deepStrictEqual(cluster.ask(other, "PUBLISH news missed"), [0])
  sim.resume(third)
  cluster.awaitOwner()
  sim.run(100)
  assert.strictEqual(subscriber.isClosed, options === unfinishedUpgrade)
  assert.deepStrictEqual(subscriber.replies, subscriber.isClosed ? [] : [["message", "news", "missed"]])
})

it("an owner that loses its vote hands over, even if the leader does not serve Redis", () => {
  const { cluster, sim } = begin({ without: ["n1"] })
  cluster.store("n1", (kv) => kv.transferLeadership("n1"))
  const owner = cluster.awaitOwner()
  const client = cluster.connect(owner)
  cluster.ask(client, "MULTI", "INCR a")
  cluster.store("n1", (kv) => kv.members.demote(owner))
  sim.run(2000)
  assert.notStrictEqual(cluster.awaitOwner(), owner)
  assert.deepStrictEqual(cluster.ask(client, "EXEC"), [[1]])
})

it("a client that ends its input gets its answers, but takes nothing after it has blocked", () => {
  const { cluster, other, sim } = begin()
  const client = cluster.connect(other).send("INCR a", "BLPOP jobs 0", "INCR a")
  client.connection.endInput()
  sim.until("the end", () => client.isClosed)
  assert.deepStrictEqual(client.replies, [1])
  assert.deepStrictEqual(cluster.ask(other, "RPUSH jobs one", "LLEN jobs", "GET a"), [1, 1, "1"])
})

it("connections take turns", () => {
  const { cluster, owner } = begin({ nodes: 1 })
  cluster.connect(owner).send(...Array.from({ length: 3000 }, () => "INCR a"))
  assert.isBelow(cluster.ask(owner, "INCR a")[0] as number, 100)
})

it("a client that does not read is made to wait, and such a subscriber is closed", () => {
  const { cluster, owner, sim } = begin({ nodes: 1, pieceBytes: 2 ** 19, leastLogBytes: 1e9 })
  const value = "v".repeat(maxUnreadBytes / 32)
  const [reader, subscriber] = [cluster.connect(owner), cluster.connect(owner)]
  cluster.ask(subscriber, `SET a ${value}`, "SUBSCRIBE news")
  reader.unread = []
  subscriber.unread = []
  reader.send(...Array.from({ length: 40 }, () => "GET a"))
  cluster.ask(owner, ...Array.from({ length: 33 }, () => `PUBLISH news ${value}`))
  assert.deepStrictEqual([reader.replies.length, reader.isClosed, subscriber.isClosed], [32, false, true])
  for (const written of reader.unread) written()
  sim.until("the other replies", () => reader.replies.length === 40)
})

it("an idle Redis does not read the journal, and its voters still follow the next write", () => {
  const { cluster, other, sim } = begin()
  sim.run(3000)
  const [lists, batches] = [cluster.lists, cluster.calls.runBatch!]
  sim.run(20_000)
  assert.strictEqual(cluster.lists, lists)
  assert.isAtMost(cluster.calls.runBatch!, batches + 3)
  cluster.ask(other, "SET a 1")
  sim.run(1000)
  assert.deepStrictEqual(sim.ids.map((id) => cluster.find(id)!.readStatus().keys), [1, 1, 1])
})

it.for(["is cut off", "was replaced"])("an idle owner that %s soon closes its subscribers (I178)", (fate) => {
  const { cluster, other, owner, sim } = begin({ closeSubscribers: true })
  const subscriber = cluster.connect(owner)
  cluster.ask(subscriber, "SUBSCRIBE news")
  sim.run(3000)
  if (fate === "is cut off") sim.isolate(owner)
  else cluster.store(other, (kv) => kv.set(ownerKey, encodeOwner({})))
  sim.run(fate === "is cut off" ? 8000 : 1000)
  assert.isTrue(subscriber.isClosed)
})

it("subscribers that share messages get each once and in order, also through a hand-over (I164)", () => {
  const { cluster, other, owner, sim, third } = begin({ budget: smallBudget, pieceBytes: 2 ** 19, leastLogBytes: 1e9 })
  const subscribers = [other, other, third, third].map((id) => cluster.connect(id))
  for (const client of subscribers) cluster.ask(client, "SUBSCRIBE news")
  const messages = Array.from({ length: 90 }, (_, i) => String(i).padEnd([5, 2000, 150_000][i % 3]!, "v"))
  const publisher = cluster.connect(other).send(...messages.map((message) => `PUBLISH news ${message}`))
  sim.until("the first messages", () => publisher.replies.length > 10)
  sim.close(owner)
  sim.until("all messages", () => subscribers.every(({ isClosed, replies }) => isClosed || replies.length >= 90))
  for (const { replies } of subscribers) {
    assert.deepStrictEqual(replies, messages.map((one) => ["message", "news", one]))
  }
})

it("large arguments outlast their owner, in an open transaction and in a request whose reply is stored (I161)", () => {
  const { cluster, other, sim } = begin({ pieceBytes: 2 ** 19 })
  const [queuing, writer] = [cluster.connect(other), cluster.connect(other)]
  const value = "v".repeat(100_000)
  cluster.ask(queuing, `CLIENT SETNAME ${value}`, "MULTI", `APPEND a ${value}`)
  cluster.afterNextPiece((owner) => sim.crash(owner))
  assert.deepStrictEqual(cluster.ask(writer, `APPEND b ${value}`), [100_000])
  assert.deepStrictEqual(cluster.ask(queuing, "EXEC", "STRLEN b", "CLIENT GETNAME"), [[100_000], 100_000, value])
})
