/** The continuous backup of a running cluster, and restores from it. */
import { BucketFailed } from "@distkv/core/internal"
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { recordKey } from "../src/chain/Chain.ts"
import { backedUp, backupOf, keysOf, leaderOf, restoredKeys, wallClock, write, writeFor } from "./worlds.ts"

const persistent = { ephemeral: false }

describe("the leader", () => {
  it("appends a write within a second, and then only reads while the cluster is idle", () => {
    const world = backedUp(persistent)
    const revision = write(world, "b")
    world.replicas.run(1200)
    assert.deepInclude(backupOf(world), { ageMs: 0, problem: null })
    assert.strictEqual(backupOf(world).revision, revision)
    const calls = { ...world.bucket.calls }
    world.replicas.run(90 * T)
    assert.deepStrictEqual(world.bucket.calls, { ...calls, read: world.bucket.calls.read })
    assert.closeTo(world.bucket.calls.read - calls.read, 18, 1)
    assert.deepStrictEqual(restoredKeys(world), ["a", "b"])
  })

  it("appends the rest when all close, and seals nothing if their disks last", () => {
    const world = backedUp(persistent, 1)
    for (const key of ["b", "c"]) write(world, key)
    world.stop()
    assert.deepStrictEqual([restoredKeys(world), world.tail?.standing], [["a", "b", "c"], "open"])
  })

  it("delays no call while the bucket is away, shows the age, and catches up with every moment", () => {
    const world = backedUp(persistent)
    world.bucket.isAway = true
    writeFor(world, 5, "b")
    const [at, began] = [wallClock(world), world.replicas.now]
    writeFor(world, 5, "c")
    assert.isBelow(world.replicas.now - began, 5 * 1050 + T / 2)
    assert.isAbove(backupOf(world).ageMs!, 9000)
    assert.include(backupOf(world).problem, "cannot be written")
    world.bucket.heal()
    world.replicas.run(10 * T)
    assert.deepInclude(backupOf(world), { ageMs: 0, problem: null })
    assert.deepStrictEqual(restoredKeys(world), keysOf(world))
    assert.strictEqual(restoredKeys(world, { at }).at(-1), "b004")
  })

  it("keeps no log for an absent bucket, and bridges the gap with a snapshot", () => {
    const world = backedUp({ ...persistent, limits: { logEntries: 4 } })
    world.bucket.isAway = true
    const lost = write(world, "b")
    writeFor(world, 20)
    assert.isBelow(world.replicas.call(leaderOf(world), (kv) => kv.metrics).logEntries, 10)
    world.bucket.heal()
    world.replicas.run(10 * T)
    assert.deepStrictEqual(restoredKeys(world), keysOf(world))
    assert.throws(() => world.restore({ revision: lost }), /does not have revision/)
  })

  it("reads a record back after an unclear reply, and writes no entry twice", () => {
    const world = backedUp(persistent)
    world.bucket.script = ({ kind }) =>
      kind === "create" ? { arrivalsMs: [5], end: { _tag: "Failure", ms: 20 } } : undefined
    writeFor(world, 3)
    assert.deepStrictEqual(restoredKeys(world), keysOf(world))
    assert.strictEqual(world.verify().records, world.links.length - 1)
  })

  it("prunes what is older than backupKeep, and keeps every later moment", () => {
    const world = backedUp({ ...persistent, backupKeep: 20 * T }, 1)
    const early = wallClock(world)
    writeFor(world, 43)
    const at = wallClock(world)
    writeFor(world, 17, "later")
    assert.isBelow(world.bucket.keys("chain/").length, 50)
    // One for each quarter of backupKeep, and the one on which the oldest moment builds.
    assert.isAtMost(world.bucket.keys("snapshots/").length, 6)
    assert.strictEqual(restoredKeys(world, { at }).at(-1), "k042")
    assert.throws(() => world.restore({ at: early }), /does not reach back that far/)
  })

  it("adds another snapshot if the latest one was deleted", () => {
    const world = backedUp({ ...persistent, backupKeep: 8 * T }, 1)
    for (const key of world.bucket.keys("snapshots/")) world.bucket.objects.delete(key)
    writeFor(world, 5)
    assert.deepStrictEqual(restoredKeys(world), keysOf(world))
  })

  it("never writes to the chain of another cluster, and serves all the same", () => {
    const [owner, other] = [backedUp(persistent, 1), backedUp(persistent, 3)]
    other.bucket.onChange.length = 0
    other.bucket.objects.clear()
    for (const [key, bytes] of owner.bucket.objects) other.bucket.objects.set(key, bytes)
    other.replicas.call(leaderOf(other), (kv) => kv.transferLeadership())
    other.replicas.awaitWhole()
    writeFor(other, 3)
    assert.deepStrictEqual(other.bucket.keys(), owner.bucket.keys())
    assert.include(backupOf(other).problem, "another cluster")
  })
})

describe("a restore", () => {
  it("gives exactly the state at each revision, and the second before a deletion", () => {
    const world = backedUp(persistent, 1)
    const revisions = ["b", "c", "d"].map((key) => write(world, key))
    writeFor(world, 15)
    const at = wallClock(world)
    world.replicas.run(100)
    world.replicas.call(leaderOf(world), (kv) => kv.deleteRange({ prefix: "k" }))
    world.replicas.run(2 * T)
    assert.deepStrictEqual(revisions.map((revision) => restoredKeys(world, { revision }).join("")), [
      "ab",
      "abc",
      "abcd"
    ])
    assert.deepStrictEqual([restoredKeys(world, { at }).length, restoredKeys(world).length], [19, 4])
    assert.isAbove(world.verify().snapshots, 1)
  })

  it.each([
    ["missing", (world: BucketWorld, key: string) => void world.bucket.objects.delete(key)],
    ["damaged", (world: BucketWorld, key: string) => void (world.bucket.objects.get(key)![20]! ^= 1)]
  ])("names an object that is %s, and still reaches the moments before it", (flaw, harm) => {
    const world = backedUp(persistent, 1)
    const at = wallClock(world)
    writeFor(world, 4)
    const key = recordKey(world.tail!.number - 1)
    harm(world, key)
    for (const command of [() => world.restore(), () => world.verify()]) assert.throws(command, `${key} is ${flaw}`)
    assert.deepStrictEqual(restoredKeys(world, { at }), ["a"])
    const [part] = world.bucket.keys("snapshots/")
    harm(world, part!)
    for (const command of [() => world.restore({ at }), () => world.verify()]) {
      assert.throws(command, `${part} is ${flaw}`)
    }
  })

  it("reaches the revision just before a missing record, even if that answer comes first", () => {
    const world = backedUp(persistent, 1)
    const revision = write(world, "b")
    world.replicas.run(1200)
    const missing = recordKey(world.tail!.number + 1)
    writeFor(world, 3)
    world.bucket.objects.delete(missing)
    world.bucket.script = ({ key }) => ({
      arrivalsMs: [1],
      end: { _tag: "Reply", to: 0, ms: key === missing ? 1 : 50 }
    })
    assert.deepStrictEqual(restoredKeys(world, { revision }), ["a", "b"])
  })
})

it.each([
  ["ignores conditions", (world: BucketWorld) => world.bucket.ignoresConditions = true, "ignores If-None-Match"],
  [
    "refuses its keys",
    (world: BucketWorld) => world.bucket.refusal = new BucketFailed({ message: "wrong keys", isTransient: false }),
    "wrong keys"
  ]
])("a new node does not start with a bucket that %s", (_, spoil, reason) => {
  const world = new BucketWorld()
  spoil(world)
  world.add()
  assert.throws(() => world.replicas.run(T), reason)
})
