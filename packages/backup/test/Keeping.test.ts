/** What the bucket must keep (I152), and what must leave it (I154). */
import { Op } from "@distkv/core"
import { type BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { recordKey } from "../src/chain/Chain.ts"
import { backedUp, keysOf, leaderOf, logOf, lossy, restoredKeys, wallClock, write, writeFor } from "./worlds.ts"

const losses: ReadonlyArray<[string, (world: BucketWorld) => ReadonlyArray<string>]> = [
  ["its snapshot", ({ bucket }) => bucket.keys("snapshots/")],
  ["a record", ({ tail }) => [recordKey(tail!.number - 1)]],
  ["its last record", ({ tail }) => [recordKey(tail!.number)]],
  ["everything", ({ bucket }) => bucket.keys()]
]

it.each(losses)("the last holder seals a whole backup after the bucket has lost %s", (_, choose) => {
  const world = backedUp({}, 1)
  writeFor(world, 3)
  const keys = keysOf(world)
  for (const key of choose(world)) world.bucket.objects.delete(key)
  world.stop()
  world.add()
  world.awaitServing()
  assert.deepStrictEqual(keysOf(world), keys)
})

it.each(losses)("an idle leader adds a snapshot after the bucket has lost %s", (_, choose) => {
  const world = backedUp({ backupKeep: 100 * T }, 1)
  writeFor(world, 3)
  for (const key of choose(world)) world.bucket.objects.delete(key)
  world.replicas.run(15 * T)
  assert.include(logOf(world), "is missing, so a new snapshot is added")
  assert.deepStrictEqual(restoredKeys(world), keysOf(world))
})

it("the loss of the oldest snapshot costs only the moments that build on it", () => {
  const world = backedUp({ backupKeep: 200 * T }, 1)
  writeFor(world, 16)
  const at = wallClock(world)
  writeFor(world, 14, "later")
  world.bucket.objects.delete(world.bucket.keys("snapshots/")[0]!)
  world.replicas.run(30 * T)
  assert.isAbove(world.verify().snapshots, 1)
  assert.strictEqual(restoredKeys(world, { at }).at(-1), "k015")
})

it.each(["idle", "busy"])("a deleted value leaves the bucket of a store that is %s soon after backupKeep", (load) => {
  const world = backedUp({ backupKeep: 20 * T }, 1)
  const isThere = (): boolean =>
    [...world.bucket.objects.values()].some((bytes) => Buffer.from(bytes).includes("s3cret"))
  const pass = (seconds: number): void => load === "idle" ? world.replicas.run(seconds * T) : writeFor(world, seconds)
  write(world, "b", "s3cret")
  pass(2)
  world.replicas.call(leaderOf(world), (kv) => kv.delete("b"))
  pass(18)
  assert.isTrue(isThere())
  pass(12)
  assert.isFalse(isThere())
  assert.deepStrictEqual(restoredKeys(world), keysOf(world))
})

it.each(["after a snapshot", "during an upload", "before the close"].flatMap((when) => [{ when }, { when, ...lossy }]))(
  "a write that reads the past is restored: %o",
  ({ when, ...settings }) => {
    const world = backedUp(settings, 1)
    const atRevision = write(world, "b")
    let isUploading = false
    world.bucket.script = ({ key, kind }) => {
      if (kind !== "create" || !key.startsWith("snapshots/")) return undefined
      isUploading = true
      return { arrivalsMs: [3 * T], end: { _tag: "Reply", to: 0, ms: 1 } }
    }
    for (let left = 30; left > 0; left--) if (!isUploading) writeFor(world, 1)
    assert.isTrue(isUploading)
    if (when !== "during an upload") world.replicas.run(4 * T)
    world.replicas.call(leaderOf(world), (kv) => kv.txn({ then: [Op.get("b", { atRevision }), Op.set("c", "")] }))
    if (when === "before the close") world.stop()
    else world.replicas.until("its upload", () => restoredKeys(world).includes("c"), 10 * T)
    for (let left = 8; left > 0; left--) {
      assert.include(restoredKeys(world), "c")
      world.replicas.run(T / 2)
    }
  }
)

it("backupInterval sets the pace of records, and every second can still be restored", () => {
  const world = backedUp({ backupInterval: 10 * T }, 1)
  const { length } = world.links
  writeFor(world, 4)
  const at = wallClock(world)
  writeFor(world, 20, "later")
  assert.strictEqual(world.links.length - length, 2)
  world.replicas.run(10 * T)
  assert.deepStrictEqual(restoredKeys(world), keysOf(world))
  assert.strictEqual(restoredKeys(world, { at }).at(-1), "k003")
})

it("a long lock, which waits for its upload, does not wait for backupInterval", () => {
  const world = backedUp({ backupInterval: 100 * T, takeoverAfter: 400 * T }, 1)
  const began = world.replicas.now
  for (const name of ["b", "c"]) {
    world.replicas.call(leaderOf(world), (kv) => kv.withLock(name, { ttl: 60 * T })(Effect.void))
  }
  assert.isBelow(world.replicas.now - began, T)
})
