import type { DistKv, Entry } from "@distkv/core"
import type { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { imageKey, logKey, ownerKey, prefix } from "../../src/replication/Layout.ts"
import { TestEngine } from "../engine/TestEngine.ts"
import { loadJournal } from "../fuzz/Journal.ts"
import { beginCluster, RedisCluster } from "../simulation/RedisCluster.ts"

const listJournal = (cluster: RedisCluster, atRevision?: number): ReadonlyArray<Entry> =>
  cluster.store("n1", (kv) => kv.list({ prefix, atRevision })).entries

/** One node with an image, and a log behind it. */
const fill = (): RedisCluster => {
  const cluster = new RedisCluster({ nodes: 1 })
  for (let i = 0; i < 12; i++) cluster.ask("n1", `SET k${i} ${"v".repeat(250)}`)
  cluster.sim.run(3000)
  return cluster
}

const restart = ({ sim }: RedisCluster): void => {
  sim.crash("n1")
  sim.restart("n1")
}

it("every revision holds a whole key space, also while an image is written (I167)", () => {
  const cluster = fill()
  for (let i = 12; i < 40; i++) cluster.ask("n1", `SET k${i} ${"v".repeat(250)}`)
  cluster.sim.run(3000)
  const { revision } = cluster.store("n1", (kv) => kv.status)
  const counts = Array.from({ length: revision }, (_, i) => loadJournal(listJournal(cluster, i + 1)))
  assert.deepStrictEqual(counts.filter((count, i) => count !== counts[i - 1]), Array.from({ length: 41 }, (_, i) => i))
  assert.isAtLeast(cluster.calls.startImage!, 2)
})

it("the journal shrinks with the key space", () => {
  const cluster = fill()
  cluster.ask("n1", "FLUSHALL")
  cluster.sim.run(3000)
  assert.isAtMost(listJournal(cluster).length, 4)
})

it("a batch that lacks its last piece never counts, and the log goes on behind it (I162)", () => {
  const cluster = new RedisCluster({ nodes: 1, leastLogBytes: 1e6 })
  cluster.ask("n1", "SET a old")
  cluster.sim.node("n1").armCrash("entry applied", 3, () => {})
  assert.isEmpty(cluster.ask("n1", `MSET a new b ${"v".repeat(2000)}`))
  cluster.sim.restart("n1")
  cluster.ask("n1", "SET c later")
  assert.isAbove(listJournal(cluster).length, 4)
  restart(cluster)
  assert.deepStrictEqual(cluster.ask("n1", "MGET a b c"), [["old", null, "later"]])
})

it("reading and publishing write nothing", () => {
  const cluster = fill()
  const before = cluster.store("n1", (kv) => kv.status).commit
  cluster.ask("n1", "GET k1", "PUBLISH news hello", "DEL absent")
  cluster.sim.run(3000)
  assert.strictEqual(cluster.store("n1", (kv) => kv.status).commit, before)
})

it("all replicas begin empty after the prefix was deleted", () => {
  const cluster = new RedisCluster()
  const owner = cluster.awaitOwner()
  cluster.ask(owner, "SET old 1")
  cluster.sim.run(1000)
  cluster.store(owner, (kv) => kv.deleteRange({ prefix }))
  assert.deepStrictEqual(cluster.ask(owner, "KEYS *"), [[]])
  for (const key of ["a", "b"]) cluster.ask(owner, `SET ${key} 1`)
  cluster.sim.crash(owner)
  assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "MGET old a b"), [[null, "1", "1"]])
})

it("a running owner does not overwrite a key in the place of its next piece", () => {
  const cluster = new RedisCluster({ nodes: 1 })
  // The first piece registers the replica's run.
  cluster.ask("n1", "SET a 1")
  cluster.store("n1", (kv) => kv.set(logKey(3), "mine"))
  assert.isEmpty(cluster.ask("n1", "SET b 1"))
  assert.strictEqual(cluster.store("n1", (kv) => kv.get(logKey(3))).version, 1)
})

describe("a damaged journal is reported, and neither served nor changed (I168)", () => {
  type Damage = (kv: DistKv["Service"], keys: ReadonlyArray<string>) => Effect.Effect<unknown, unknown>
  it.for<[string, Damage, RegExp]>([
    ["a foreign key before the log", (kv) => kv.set("redis/host", "x"), /"redis\/host" is not part/],
    ["a foreign key behind the log", (kv) => kv.set("redis/url", "x"), /"redis\/url" is not part/],
    ["a foreign owner", (kv) => kv.set(ownerKey, "alice"), /redis\/owner cannot be read/],
    ["a gap in the log", (kv, keys) => kv.deleteRange({ from: keys.at(-5), to: keys.at(-3) }), /log\/\d+ is missing/],
    ["no log", (kv) => kv.deleteRange({ prefix: "redis/log/" }), /log\/\d+ is missing/],
    ["no image", (kv) => kv.deleteRange({ prefix: `${imageKey}/` }), /image\/.* is missing/],
    ["no name of the image", (kv) => kv.delete(imageKey), /log\/0+1 is missing/],
    ["a newer format", (kv, keys) => kv.set(keys.at(-2)!, Uint8Array.of(2, 3, 0)), /upgrade distkv/],
    ["damaged effects", (kv, keys) => kv.set(keys.at(-2)!, Uint8Array.of(1, 3, 1, 255)), /a record up to/]
  ])("%s", ([, damage, error]) => {
    const cluster = fill()
    const keys = listJournal(cluster).map(({ key }) => key)
    cluster.store("n1", (kv) => damage(kv, keys))
    const before = listJournal(cluster)
    restart(cluster)
    assert.match(cluster.ask("n1", "SET a 1")[0] as string, error)
    assert.match(cluster.find("n1")!.readStatus().problem!, error)
    assert.deepStrictEqual(listJournal(cluster), before)
  })
})

it("on a full disk, a new owner takes over, reads and deletes, and growing gets OOM until there is room", () => {
  const cluster = fill()
  const { disk } = cluster.sim.node("n1")
  disk.spaceLeft = 0
  restart(cluster)
  const [refused, ...others] = cluster.ask("n1", "SET a 1", "STRLEN k1", "DEL k1")
  assert.match(refused as string, /^-OOM/)
  assert.deepStrictEqual(others, [250, 1])
  disk.spaceLeft = 1e9
  cluster.sim.run(15_000)
  assert.deepStrictEqual(cluster.ask("n1", "SET a 1", "EXISTS k1"), ["+OK", 0])
})

it("nothing is stored before the first client, which may be a learner's", () => {
  const cluster = new RedisCluster()
  cluster.store("n1", (kv) => kv.members.demote("n3"))
  cluster.sim.run(3000)
  assert.isEmpty(listJournal(cluster))
  assert.deepInclude(cluster.find("n1")!.readStatus(), { owner: null, problem: null })
  assert.deepStrictEqual(cluster.ask("n3", "INCR a"), [1])
})

it.for(
  [
    ["FLUSHALL", ["FLUSHALL ASYNC"], "13 keys from databases 0, 1", 0],
    ["EXEC", ["MULTI", "FLUSHDB", `SET large ${"v".repeat(1000)}`, "DEL large", "EXEC"], "1 key from database 1", 12],
    ["EVAL", ["EVAL redis.call('flushall') 0"], "13 keys from databases 0, 1", 0]
  ] as const
)("a flush by %s is logged with its client and the revision to restore (I219)", ([name, requests, what, left]) => {
  const cluster = fill()
  const client = cluster.connect("n1")
  cluster.ask(client, "CLIENT SETNAME ann", "SELECT 1", "FLUSHDB", "SET a 1")
  cluster.ask(client, ...requests)
  assert.lengthOf(cluster.logged, 1)
  assert.include(cluster.logged[0], `("ann") has flushed ${what} with ${name} at revision`)
  const revision = Number(/Revision (\d+) is the last/.exec(cluster.logged[0]!)![1])
  assert.deepStrictEqual([revision, revision + 1].map((one) => loadJournal(listJournal(cluster, one))), [13, left])
})

it.for(["SET stray 1", "SET a longer"])(
  "a voter that differs by %s says so at an image, and loads again (I220)",
  (change) => {
    const { cluster, other, owner, sim } = beginCluster()
    cluster.ask(owner, "SET a 1")
    sim.run(1000)
    const stray = new TestEngine()
    stray.call(change)
    cluster.runners.get(other)!.apply([stray.engine.takeEffects()!])
    const loads = cluster.calls.reset!
    for (let i = 0; i < 40; i++) cluster.ask(owner, `SET k${i} ${"v".repeat(250)}`)
    sim.run(3000)
    assert.deepStrictEqual([cluster.logged.length, cluster.calls.reset], [1, loads + 1])
    assert.include(cluster.logged[0], "differ from the owner's, so it loads them again")
    cluster.store(owner, (kv) => kv.transferLeadership(other))
    assert.deepStrictEqual(cluster.ask(cluster.awaitOwner(), "MGET a stray"), [["1", null]])
  }
)

it("a difference that loading does not mend is blamed on the owner, and loads only once", () => {
  const cluster = fill()
  const stored = listJournal(cluster).find(({ key }) => key === imageKey)!
  const image = JSON.parse(new TextDecoder().decode(stored.value))
  cluster.store("n1", (kv) => kv.set(imageKey, JSON.stringify({ ...image, totals: { ...image.totals, keys: 99 } })))
  restart(cluster)
  assert.deepStrictEqual(cluster.ask("n1", "DBSIZE"), [12])
  assert.lengthOf(cluster.logged, 2)
  assert.include(cluster.logged[1], "restart the owner")
})
