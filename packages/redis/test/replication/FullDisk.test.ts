/** Other data has filled the disks entirely (I177). */
import { Guard, Op } from "@distkv/core"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { RedisCluster } from "../simulation/RedisCluster.ts"

/** Deleting them all takes more than the allowance. */
const keys = Array.from({ length: 80 }, (_, i) => String(i).padEnd(1000, "k"))
const full = "-OOM command not allowed when the disk is full: no change can be stored until it has space."

const begin = (where: "all" | "the followers") => {
  const cluster = new RedisCluster({ pieceBytes: 16_384, leastLogBytes: 1e6 })
  const { sim } = cluster
  const owner = cluster.awaitOwner()
  const others = sim.ids.filter((id) => id !== owner)
  cluster.ask(owner, ...keys.map((key) => `SET ${key} 1`), "SET a 1", `SET ${keys[0]}brief 1 EX 10`)
  for (const id of where === "all" ? sim.ids : others) sim.node(id).disk.spaceLeft = 0
  sim.run(4000)
  return { cluster, sim, owner, other: others[0]! }
}

it.for(["all", "the followers"] as const)(
  "on %s, reads outlast the allowance, and writes return with the space",
  (where) => {
    const { cluster, other, sim } = begin(where)
    const [client, subscriber, loads] = [cluster.connect(other), cluster.connect(other), cluster.calls.reset]
    cluster.ask(subscriber, "SUBSCRIBE news")
    const deletes = keys.flatMap((key) => cluster.ask(client, `DEL ${key}`))
    const deleted = deletes.indexOf(full)
    assert.isAbove(deleted, 55)
    assert.deepStrictEqual(deletes, keys.map((_, i) => i < deleted ? 1 : full))
    sim.run(12_000)
    const reads = ["GET a", `GET ${keys[0]}brief`, "PING", "PUBLISH news one", `EVAL return(7)--${keys[0]} 0`]
    assert.deepStrictEqual(cluster.ask(client, ...reads), ["1", null, "+PONG", 1, 7])
    assert.strictEqual(cluster.ask(client, "MULTI", "DEL a", "PUBLISH news two", `DEL ${keys[79]}`, "EXEC")[4], full)
    assert.deepStrictEqual(subscriber.replies, [["message", "news", "one"]])
    assert.strictEqual(cluster.calls.reset, loads)
    sim.mend()
    sim.run(4000)
    assert.deepStrictEqual(cluster.ask(client, "INCR a"), [2])
    sim.crash(cluster.awaitOwner())
    assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "DBSIZE"), [1 + keys.length - deleted])
  }
)

it("a batch that is refused without warning has no effect, and its clients get OOM and stay connected", () => {
  const { cluster, other, owner, sim } = begin("the followers")
  const [client, subscriber, waiter] = [cluster.connect(other), cluster.connect(owner), cluster.connect(other)]
  cluster.ask(subscriber, "SUBSCRIBE news")
  // The state of a client without any reply is never taken from the owner (I213).
  cluster.ask(client, "PING")
  waiter.send("BLPOP jobs 0")
  sim.run(100)
  const requests = ["GET a", `RPUSH jobs ${"v".repeat(100_000)} two`, "PUBLISH news one", "LLEN jobs", "SELECT 1"]
  const refused = "-OOM command not allowed when the disk is nearly full."
  assert.deepStrictEqual(cluster.ask(client, ...requests), ["1", refused, 1, 0, "+OK"])
  assert.deepStrictEqual(subscriber.replies, [["message", "news", "one"]])
  assert.strictEqual(cluster.awaitOwner(), owner)
  sim.mend()
  sim.run(4000)
  cluster.ask(other, "RPUSH jobs three")
  assert.deepStrictEqual(waiter.replies, [["jobs", "three"]])
  sim.crash(owner)
  assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "LLEN jobs"), [0])
})

it("reads go on if the store's queues have used the allowance up", () => {
  const { cluster, other, owner, sim } = begin("all")
  for (let bytes = 2 ** 16; bytes >= 1; bytes /= 2) {
    const claim = { if: [Guard.absent("q/claim/")], then: [Op.set(`q/${bytes}`, "v".repeat(bytes))] }
    cluster.store(owner, (kv) => Effect.ignore(kv.txn(claim)))
  }
  const loads = cluster.calls.reset!
  const { replies } = cluster.connect(other).send("DEL a", "GET a")
  sim.until("the replies", () => replies.length === 2 || cluster.calls.reset! > loads + 1)
  assert.deepStrictEqual(replies, [full, "1"])
  assert.strictEqual(cluster.calls.reset, loads + 1)
})

it("nothing is written to a disk whose reserve is gone too, so that reads go on", () => {
  const cluster = new RedisCluster({ nodes: 1 })
  const { sim } = cluster
  const { disk } = sim.node("n1")
  sim.crash("n1")
  disk.volume.size = { bytes: 2 ** 30, reserveBytes: 2 ** 26 }
  sim.restart("n1")
  cluster.ask("n1", "SET a 1", "SUBSCRIBE news")
  disk.volume.size = { bytes: 2 ** 20, reserveBytes: 2 ** 26 }
  sim.run(10_000)
  assert.deepStrictEqual(cluster.ask("n1", "DEL a", "PUBLISH news one", "GET a"), [full, full, "1"])
})
