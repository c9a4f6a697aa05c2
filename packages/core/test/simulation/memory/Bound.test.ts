/** More changes than the memory of a checkpoint holds. Each run also checks I240. */
import { DistKv, Guard, Op } from "@distkv/core"
import type { SimCluster } from "@distkv/simulator"
import { followersOf, get, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect, type Fiber, Scope } from "effect"
import { batchKeys, nameKey, setBatch, setExpiringBatch, startStore } from "./LargeStore.ts"

/** About 200 new keys. */
const bound = 1024 * 1024
const checkpointMs = 300

const slowCheckpoints = (cluster: SimCluster, ms = checkpointMs): SimCluster => {
  for (const id of cluster.ids) cluster.node(id).disk.stateDevice.faults.minDelayMs = ms
  return cluster
}

/** Twenty batches that arrive together, and wait for several checkpoints. */
const beginImport = () => {
  const cluster = slowCheckpoints(startStore(3, () => bound))
  const leader = cluster.leader()!
  const calls = Arr.makeBy(20, (batch) => cluster.fork(leader, setBatch(batch)))
  cluster.run(50)
  return { calls, cluster, leader }
}

const isDone = (call: Fiber.Fiber<unknown, unknown>): boolean => call.pollUnsafe() !== undefined

/** Runs until the node has stored so many keys. Returns the most keys that one checkpoint has added or removed. */
const findLargestCheckpoint = (cluster: SimCluster, id: string, keys: number): number => {
  const count = (): number => cluster.node(id).disk.state.meta?.keys ?? 0
  let [last, largest] = [count(), 0]
  cluster.until(`${id} has stored ${keys} keys`, () => {
    largest = Math.max(largest, Math.abs(count() - last))
    last = count()
    return last === keys
  }, 120_000)
  return largest
}

it("an import waits outside the log, and all of it is stored in checkpoints that follow each other at once", () => {
  const { calls, cluster, leader } = beginImport()
  const began = cluster.now
  assert.isAtMost(findLargestCheckpoint(cluster, leader, 20 * batchKeys), 5 * batchKeys)
  assert.isBelow(cluster.now - began, 5 * checkpointMs + 1200)
  assert.deepStrictEqual(calls.map((call) => tagOf(call.pollUnsafe()!)), Arr.replicate("success", 20))
})

it("a small write passes the import, on the leader and through a follower", () => {
  const { calls, cluster, leader } = beginImport()
  const began = cluster.now
  for (const id of [leader, ...followersOf(cluster)]) cluster.call(id, set("session", id))
  assert.isBelow(cluster.now - began, 100)
  assert.isFalse(isDone(calls.at(-1)!))
})

it("so do new locks and leases, also behind a waiting compaction", () => {
  const { calls, cluster, leader } = beginImport()
  const began = cluster.now
  cluster.fork(leader, Effect.flatMap(DistKv, (kv) => kv.compact(1)))
  const lock = Effect.flatMap(DistKv, (kv) => Scope.provide(kv.lock("orders"), Scope.makeUnsafe()))
  const grant = Effect.flatMap(DistKv, (kv) => kv.leases.grant({ ttl: "1m" }))
  cluster.call(leader, Effect.all([lock, grant, set("session", "v")]))
  assert.isBelow(cluster.now - began, 100)
  assert.isFalse(isDone(calls.at(-1)!))
})

it.each(["names the lease", "is guarded by its key"])("a revocation stays behind a waiting write that %s", (how) => {
  const { cluster, leader } = beginImport()
  const kv = cluster.call(leader, Effect.service(DistKv))
  const { id } = cluster.call(leader, kv.leases.grant({ ttl: "1m" }))
  const { revision } = cluster.call(leader, kv.set("owner", "me", { lease: id }))
  const large = "v".repeat(5000)
  const write = how === "names the lease"
    ? kv.txn({ then: [Op.set("cart", large, { lease: id })] })
    : kv.txn({ if: [Guard.modRevision("owner", "=", revision)], then: [Op.set("cart", large)] })
  const both = Effect.all([write, Effect.delay(kv.leases.revoke(id), 10)], { concurrency: 2 })
  assert.isTrue(cluster.call(leader, both)[0].succeeded)
})

// fails-with: revocation-overtakes-a-waiting-write
it("the release of a lock stays behind a waiting write of its holder that has nothing in common with it", () => {
  const { cluster, leader } = beginImport()
  const kv = cluster.call(leader, Effect.service(DistKv))
  const abortedWrite = Effect.timeoutOption(kv.set("document", "v".repeat(5000)), 10)
  cluster.call(leader, kv.withLock("document")(abortedWrite))
  assert.strictEqual(cluster.call(leader, kv.withLock("document")(get("document"))), "v".repeat(5000))
})

it("a small write stays behind the waiting revocation of its lease", () => {
  const { cluster, leader } = beginImport()
  const kv = cluster.call(leader, Effect.service(DistKv))
  const { id } = cluster.call(leader, kv.leases.grant({ ttl: "1m" }))
  cluster.fork(leader, kv.leases.revoke(id))
  assert.strictEqual(tagOf(cluster.exit(leader, kv.set("cart", "v", { lease: id }))), "LeaseNotFound")
})

// fails-with: release-waits-for-a-checkpoint
it("a release waits for no checkpoint if no write does", () => {
  const cluster = slowCheckpoints(startStore(1, () => bound), 2000)
  for (let batch = 0; tagOf(cluster.exit("n1", setBatch(batch, 300))) === "success"; batch++) assert.isBelow(batch, 50)
  const began = cluster.now
  cluster.call("n1", Effect.flatMap(DistKv, (kv) => kv.withLock("orders")(Effect.void)))
  assert.isBelow(cluster.now - began, 100)
})

it("a burst of small txns and range deletes enters the log at once", () => {
  const cluster = startStore(1, () => bound)
  const kv = cluster.call("n1", Effect.service(DistKv))
  cluster.node("n1").disk.logDevice.faults.minDelayMs = 50
  const [began, value] = [cluster.now, "v".repeat(2100)]
  const calls = Arr.range(1, 20).flatMap((n): ReadonlyArray<Effect.Effect<unknown, unknown>> => [
    kv.setMany([[nameKey(n), value]]),
    kv.txn({ then: [Op.set(nameKey(n), value)] }),
    kv.deleteRange({ prefix: `cart/${n}/` })
  ])
  cluster.call("n1", Effect.all(calls, { concurrency: "unbounded" }))
  assert.isBelow(cluster.now - began, 150)
})

it("steps of a deletion that arrive together count by their limits", () => {
  const cluster = slowCheckpoints(startStore(1, () => bound))
  for (let batch = 0; batch < 12; batch++) cluster.call("n1", setBatch(batch))
  findLargestCheckpoint(cluster, "n1", 600)
  const step = Effect.flatMap(DistKv, (kv) => kv.deleteRange({ prefix: "users/", limit: 50 }))
  for (let i = 0; i < 12; i++) cluster.fork("n1", step)
  assert.isAtMost(findLargestCheckpoint(cluster, "n1", 0), 250)
})

it.each([0, 1, batchKeys - 1])("a small write stays behind a waiting batch that has its key in place %i", (place) => {
  const { calls, cluster, leader } = beginImport()
  const key = nameKey(19 * batchKeys + place)
  cluster.call(leader, set(key, "later"))
  assert.isTrue(calls.every(isDone))
  assert.strictEqual(cluster.call(leader, get(key)), "later")
})

it("a small write stays behind a waiting range delete", () => {
  const { cluster, leader } = beginImport()
  const deletion = cluster.fork(leader, Effect.flatMap(DistKv, (kv) => kv.deleteRange({ prefix: "cart/" })))
  cluster.call(leader, set("cart/1", "later"))
  cluster.until("the range is deleted", () => isDone(deletion))
  assert.strictEqual(cluster.call(leader, get("cart/1")), "later")
})

it("a flood of small writes uses only the reserve", () => {
  const cluster = slowCheckpoints(startStore(1, () => bound))
  for (let n = 0; n < 1000; n++) cluster.fork("n1", set(nameKey(n), "v"))
  assert.isAtMost(findLargestCheckpoint(cluster, "n1", 1000), 260)
})

it("a write that would run out of time is refused with the cause, and has no effect", () => {
  const { cluster, leader } = beginImport()
  const error = cluster.call(leader, Effect.flip(setBatch(20, 500)))
  assert.strictEqual(error._tag, "Overloaded")
  assert.match(error.message, /its memory limits each to 1 MiB.*more memory/)
  cluster.run(5000)
  assert.strictEqual(tagOf(cluster.exit(leader, get(nameKey(20 * batchKeys)))), "KeyNotFound")
})

it("writes that each exceed the bound go through one by one", () => {
  const cluster = startStore(3, () => 1024)
  const all = Effect.all(Arr.makeBy(3, (batch) => setBatch(batch, 1000)), { concurrency: "unbounded" })
  assert.lengthOf(cluster.call(cluster.leader()!, all), 3)
})

it("a follower with less memory than its leader keeps its own bound, also in the replay after a crash", () => {
  const cluster = slowCheckpoints(startStore(3, () => undefined))
  const [leader, [follower]] = [cluster.leader()!, followersOf(cluster)]
  const { disk } = cluster.node(follower)
  for (let batch = 0; batch < 20; batch++) cluster.call(leader, setBatch(batch))
  cluster.crash(follower)
  assert.strictEqual(disk.state.meta?.keys ?? 0, 0)
  disk.memory.checkpointBytes = bound / 4
  cluster.restart(follower, false)
  assert.isAtMost(findLargestCheckpoint(cluster, follower, 20 * batchKeys), 3 * batchKeys)
})

it.each(
  [
    ["a range delete", (kv: DistKv["Service"]) => kv.deleteRange({ prefix: "users/", limit: 20 }), 220],
    [
      "single deletes",
      (kv: DistKv["Service"], step: number) =>
        Effect.forEach(Arr.range(0, 19), (i) => kv.delete(nameKey(20 * step + i))),
      170
    ]
  ] as const
)("the old values count for %s", (_, deleteSome, most) => {
  const cluster = slowCheckpoints(startStore(1, () => bound))
  for (let batch = 0; batch < 12; batch++) cluster.call("n1", setBatch(batch, 60_000, "v".repeat(1000)))
  findLargestCheckpoint(cluster, "n1", 600)
  const step = (i: number) => Effect.flatMap(DistKv, (kv): Effect.Effect<unknown, unknown> => deleteSome(kv, i))
  cluster.fork("n1", Effect.forEach(Arr.range(0, 29), step))
  assert.isAtMost(findLargestCheckpoint(cluster, "n1", 0), most)
})

it("keys that expire together leave room for small writes", () => {
  const cluster = startStore(1, () => bound)
  for (let batch = 0; batch < 24; batch++) cluster.call("n1", setExpiringBatch(batch, 3000))
  slowCheckpoints(cluster, 1500)
  for (let i = 0; i < 400; i++) {
    const began = cluster.now
    cluster.call("n1", set("session", "v"))
    assert.isBelow(cluster.now - began, 50)
    cluster.run(50)
  }
  assert.isEmpty(cluster.call("n1", Effect.flatMap(DistKv, (kv) => kv.list({ prefix: "users/" }))).entries)
})

// fails-with: hands-over-behind-a-large-checkpoint
it("a leader stays although its log waits for a second at the end of a long, large checkpoint", () => {
  const cluster = startStore(3, () => 6 * bound)
  const [leader, { elections }] = [cluster.leader()!, cluster.view]
  const { logDevice, stateDevice } = cluster.node(leader).disk
  stateDevice.faults.minDelayMs = 7000
  for (let batch = 0; batch < 30; batch++) cluster.fork(leader, setBatch(batch))
  cluster.run(5000)
  logDevice.hang()
  cluster.fork(leader, set("session", "v"))
  cluster.run(1200)
  logDevice.resume()
  cluster.run(2000)
  assert.strictEqual(cluster.view.elections, elections)
})

// fails-with: paused-small-writes-wait-for-memory
it("a small write that has waited for the leader's disk still passes the import", () => {
  const cluster = slowCheckpoints(startStore(1, () => bound), 4000)
  const { logDevice } = cluster.node("n1").disk
  for (let batch = 0; batch < 20; batch++) cluster.fork("n1", setBatch(batch))
  cluster.run(500)
  logDevice.hang()
  cluster.fork("n1", set("first", "v"))
  cluster.run(900)
  const paused = cluster.fork("n1", set("session", "v"))
  cluster.run(10)
  logDevice.resume()
  cluster.run(500)
  assert.isTrue(isDone(paused))
  assert.strictEqual(tagOf(paused.pollUnsafe()!), "success")
})

// fails-with: inherited-small-writes-wait-for-memory, timed-small-writes-wait-for-memory
it.each([undefined, 60_000])("so does one that has waited for an election (ttl: %s)", (ttl) => {
  const cluster = slowCheckpoints(startStore(3, () => bound), 6000)
  const [leader, followers] = [cluster.leader()!, followersOf(cluster)]
  for (const id of followers) cluster.call(id, set(id, "opens the node's session"))
  for (let batch = 0; batch < 12; batch++) cluster.fork(followers[0], setBatch(batch))
  cluster.run(500)
  cluster.crash(leader)
  const calls = followers.map((id) => cluster.fork(id, Effect.flatMap(DistKv, (kv) => kv.set(id, "v", { ttl }))))
  cluster.until("the small writes end", () => calls.every(isDone), 10_000)
  assert.deepStrictEqual(calls.map((call) => tagOf(call.pollUnsafe()!)), ["success", "success"])
})

/** Makes the leader's log pause for 1.2 s, so many times, after a large checkpoint. Returns the number of elections. */
const pauseAfterImport = (pauses: number): number => {
  const cluster = startStore(3, () => 6 * bound)
  const [leader, { elections }] = [cluster.leader()!, cluster.view]
  const { logDevice, stateDevice } = cluster.node(leader).disk
  stateDevice.faults.minDelayMs = 300
  for (let batch = 0; batch < 30; batch++) cluster.fork(leader, setBatch(batch))
  cluster.run(3000)
  for (let i = 0; i < pauses; i++) {
    logDevice.hang()
    cluster.fork(leader, set("session", "v"))
    cluster.run(1200)
    logDevice.resume()
    cluster.run(200)
  }
  return cluster.view.elections - elections
}

// fails-with: hands-over-between-large-checkpoints
it("a leader stays if its log pauses once between the large checkpoints of an import", () => {
  assert.strictEqual(pauseAfterImport(1), 0)
})

// fails-with: import-excuses-every-late-log
it("a leader hands over if its log keeps pausing after a large checkpoint", () => {
  assert.strictEqual(pauseAfterImport(4), 1)
})
