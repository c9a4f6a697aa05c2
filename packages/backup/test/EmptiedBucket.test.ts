/** A leader whose writes wait for their upload notices that somebody has emptied its bucket (I152, I311). */
import { DistKv, Op } from "@distkv/core"
import { type BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { snapshotsPrefix } from "../src/chain/Parts.ts"
import { backedUp, isServed, keysOf, leaderOf, logOf, restoredKeys, write } from "./worlds.ts"

const takesWrite = (world: BucketWorld, key: string): boolean =>
  isServed(world, leaderOf(world), (kv) => kv.set(key, ""))

/** Returns a function that tells whether an upload has begun. */
const ignoreSnapshots = (world: BucketWorld): () => boolean => {
  let hasBegun = false
  world.bucket.script = ({ key, kind }) => {
    if (kind !== "create" || !key.startsWith(snapshotsPrefix)) return undefined
    hasBegun = true
    return { arrivalsMs: [], end: { _tag: "Silence" } }
  }
  return () => hasBegun
}

// fails-with: overlooks-an-emptied-bucket
it.each([1, 12])("a bucket that was emptied before %i writes is whole again within seconds", (count) => {
  const world = backedUp({}, 1)
  world.replicas.run(3 * T)
  world.bucket.objects.clear()
  for (let n = 0; n < count; n++) {
    world.replicas.node(leaderOf(world)).fork(DistKv.use((kv) => kv.set(`k${n}`, "")))
    world.replicas.run(T / 2)
  }
  world.replicas.run(3 * T)
  const keys = keysOf(world)
  world.kill()
  assert.include(keys, "k0")
  assert.deepStrictEqual(restoredKeys(world), keys)
  assert.match(logOf(world), /is missing, so a new snapshot is added|are lost: objects are missing/)
})

// fails-with: acknowledges-into-an-emptied-bucket
it.each(["before an upload", "during an upload"])(
  "after a bucket was emptied %s, writes wait for a snapshot",
  (when) => {
    const world = backedUp({}, 1)
    world.replicas.run(3 * T)
    const isUploading = ignoreSnapshots(world)
    if (when === "during an upload") { while (!isUploading()) write(world, "earlier") }
    world.bucket.objects.clear()
    write(world, "b")
    world.replicas.run(3 * T)
    assert.isFalse(takesWrite(world, "c"))
    world.bucket.script = () => undefined
    world.replicas.until("a write", () => takesWrite(world, "d"), 180 * T)
    assert.includeMembers([...restoredKeys(world)], ["a", "b", "d"])
  }
)

it("a new leader refuses writes once it has found the snapshot missing, although the next one is due", () => {
  const world = backedUp()
  const isUploading = ignoreSnapshots(world)
  while (!isUploading()) write(world, "earlier")
  for (const key of world.bucket.keys(snapshotsPrefix)) world.bucket.objects.delete(key)
  const next = world.replicas.all.find(({ id }) => id !== leaderOf(world))!.id
  world.replicas.call(next, (kv) => kv.transferLeadership(next))
  world.replicas.run(3 * T)
  assert.isFalse(takesWrite(world, "c"))
  world.bucket.script = () => undefined
  world.replicas.until("a write", () => takesWrite(world, "d"), 180 * T)
  assert.includeMembers([...restoredKeys(world)], ["a", "earlier", "d"])
})

it("the next snapshot has the history for a write that was logged just before the notice", () => {
  const world = backedUp({}, 1)
  const atRevision = write(world, "b")
  world.replicas.run(3 * T)
  world.bucket.objects.clear()
  write(world, "c")
  let isListing = false
  world.bucket.script = ({ kind }) => {
    if (kind !== "list" || isListing) return undefined
    isListing = true
    return { arrivalsMs: [T / 2], end: { _tag: "Reply", to: 0, ms: 1 } }
  }
  world.replicas.until("a list", () => isListing, 5 * T)
  world.replicas.call(leaderOf(world), (kv) => kv.txn({ then: [Op.get("b", { atRevision }), Op.set("d", "")] }))
  assert.deepStrictEqual(restoredKeys(world), ["a", "b", "c", "d"])
})
