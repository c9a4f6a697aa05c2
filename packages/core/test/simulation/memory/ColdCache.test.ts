/** Each first read of a row stops the node's thread, and together they would take several election timeouts. */
import { DistKv, Op } from "@distkv/core"
import type { SimCluster } from "@distkv/simulator"
import { get, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Duration, Effect } from "effect"
import { batchKeys, nameKey, setBatch, setExpiringBatch, startStore } from "./LargeStore.ts"

const keys = Arr.makeBy(2 * batchKeys, nameKey)
const patient = { timeout: 60_000 }

/** A cluster that has started anew, with all keys in its checkpoints. */
const startCold = (expires = false): SimCluster => {
  const cluster = startStore(3, () => undefined)
  for (const batch of [0, 1]) {
    cluster.call<unknown, unknown>(cluster.leader()!, expires ? setExpiringBatch(batch, "1h") : setBatch(batch))
  }
  // The first keys to expire are read at the start.
  for (const key of ["a", "b"]) cluster.call(cluster.leader()!, set(key, "v", { ttl: "30m" }))
  cluster.run(12_000)
  for (const id of cluster.ids) cluster.crash(id)
  for (const id of cluster.ids) cluster.node(id).disk.memory.missMs = 40
  for (const id of cluster.ids) cluster.restart(id)
  cluster.converge()
  return cluster
}

/** Runs a call on the leader, whose timers must stay punctual meanwhile. */
const callCalmly = <A, E>(cluster: SimCluster, call: (kv: DistKv["Service"]) => Effect.Effect<A, E, DistKv>): A => {
  const [leader, { elections }, began] = [cluster.leader()!, cluster.view, cluster.now]
  const times = [began]
  cluster.fork(leader, Effect.forever(Effect.delay(Effect.sync(() => times.push(cluster.now)), 10)))
  const result = cluster.call(leader, Effect.andThen(Effect.yieldNow, Effect.flatMap(DistKv, call)))
  assert.isAbove(cluster.now - began, 3000)
  cluster.run(10_000)
  assert.isBelow(Math.max(...times.slice(1).map((at, i) => at - times[i]!)), 400)
  assert.strictEqual(cluster.view.elections, elections)
  return result
}

it.each(["linearizable", "stale"] as const)("a burst of %s gets takes turns with the heartbeats", (consistency) => {
  const all = Effect.forEach(keys, (key) => get(key, { consistency, ...patient }), { concurrency: "unbounded" })
  assert.deepStrictEqual(callCalmly(startCold(), () => all), keys.map(() => "v"))
})

it.each([{}, { reverse: true }, { count: true }, { limit: 90 }])("so does a list with %o", (options) => {
  const page = callCalmly(startCold(), (kv) => kv.list({ prefix: "users/", limit: 1000, ...options, ...patient }))
  const expected = (options.reverse === true ? keys.toReversed() : keys).slice(0, options.limit)
  assert.deepStrictEqual(page.entries.map(({ key }) => key), expected)
  assert.strictEqual(page.more, options.limit !== undefined)
})

it("such a list is of one revision, although its first key changes meanwhile", () => {
  const [page, written] = callCalmly(startCold(), (kv) =>
    Effect.all([
      kv.list({ prefix: "users/", limit: 1000, ...patient }),
      Effect.delay(kv.set(keys[0], "new"), 1000)
    ], { concurrency: 2 }))
  assert.deepStrictEqual([page.revision, page.entries[0]!.modRevision], [written.revision, written.revision])
})

const writes: Record<string, (kv: DistKv["Service"]) => Effect.Effect<{ readonly revision: number }, unknown>> = {
  setMany: (kv) => kv.setMany(keys.map((key) => [key, "new"] as const), patient),
  deleteRange: (kv) => kv.deleteRange({ prefix: "users/", ...patient }),
  txn: (kv) => kv.txn({ then: keys.map((key) => Op.delete(key)) }, patient)
}

it.each(Object.keys(writes))("%s reads its keys and their expiry before it changes them in one step", (name) => {
  const cluster = startCold(true)
  const indexed = cluster.ids.find((id) => cluster.node(id).disk.state.expiry !== undefined)!
  if (cluster.leader() !== indexed) {
    cluster.call(
      indexed,
      Effect.flatMap(DistKv, (kv) => kv.transferLeadership(indexed))
    )
  }
  const { revision } = cluster.call(indexed, set("before", "v"))
  assert.strictEqual(callCalmly(cluster, writes[name]!).revision, revision + 1)
})

/** Imports 100 batches beside small writes, 32 at once, while each node takes so long for each new key. */
const importBesideWrites = (missMs: number, timeout: number) => {
  const cluster = startStore(3, () => undefined)
  for (const id of cluster.ids) cluster.crash(id)
  for (const id of cluster.ids) cluster.node(id).disk.memory.missMs = missMs
  for (const id of cluster.ids) cluster.restart(id)
  cluster.converge()
  const leader = cluster.leader()!
  // The leader learns from the first batch that its reads are cold.
  cluster.call(leader, setBatch(100))
  const waits: Array<number> = []
  const write = Effect.map(Effect.timed(set("small", "v", patient)), ([took]) => waits.push(Duration.toMillis(took)))
  cluster.fork(leader, Effect.forever(Effect.delay(write, 50)))
  const all = Effect.forEach(Arr.range(0, 99), (n) => Effect.exit(setBatch(n, timeout)), { concurrency: 32 })
  const began = cluster.now
  const tags = cluster.call(leader, all).map(tagOf)
  const tookMs = cluster.now - began
  const page = Effect.flatMap(DistKv, (kv) => kv.list({ prefix: "users/", limit: 1, count: true, ...patient }))
  return { tags, tookMs, waits, stored: cluster.call(leader, page).count! - batchKeys }
}

// fails-with: cold-batches-fill-the-log
it("a small write waits for few keys of a cold import, which keeps the disk busy", () => {
  const { stored, tags, tookMs, waits } = importBesideWrites(1, 60_000)
  assert.deepStrictEqual([new Set(tags), stored], [new Set(["success"]), 100 * batchKeys])
  assert.isAbove(waits.length, 5)
  assert.isBelow(Math.max(...waits), 500)
  assert.isBelow(tookMs, 1.2 * 100 * batchKeys)
})

// fails-with: cold-batches-fill-the-log
it("cold batches that would miss their deadline are refused, and have no effect", () => {
  const { stored, tags } = importBesideWrites(2, 2500)
  assert.deepStrictEqual(new Set(tags), new Set(["success", "Overloaded"]))
  assert.strictEqual(stored, batchKeys * tags.filter((tag) => tag === "success").length)
})
