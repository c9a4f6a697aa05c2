/** Nodes that start on directories that may be older than their backup (I151). */
import { type BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { backedUp, backupOf, isServed, keysOf, leaderOf, logOf, restoredKeys, write, writeFor } from "./worlds.ts"

const settings = { ephemeral: false, limits: { logEntries: 4 } }

const restart = (world: BucketWorld): void => {
  world.close(world.replicas.all)
  for (const node of world.replicas.all) node.start()
}

/** The backup has keys that the volumes lack. */
const rolledBack = (count: number, isAway = false): BucketWorld => {
  const world = backedUp(settings, count)
  const goBack = world.snapshotVolumes()
  for (const key of "bcdef") write(world, key)
  world.replicas.run(2 * T)
  world.hasOldVolumes = true
  world.bucket.isAway = isAway
  goBack()
  return world
}

/** Lets the log grow past the chain, and be compacted. */
const outgrow = (world: BucketWorld): void => {
  world.awaitServing(8 * T)
  for (let i = 0; i < 20; i++) write(world, "x")
  writeFor(world, 3)
  for (const { disk } of world.replicas.all) assert.isAbove(disk.base.index, world.tail!.last.index)
}

it.each([1, 3])("%i old volumes serve nothing, and start from the backup after one command", (count) => {
  const world = rolledBack(count)
  const { replicas } = world
  world.bucket.faults = { ...world.bucket.faults, delayMs: [400, 400] }
  replicas.until("a leader", () => replicas.leader !== undefined, 10 * T)
  assert.isFalse(replicas.all.some(({ id }) => replicas.isReady(id)))
  assert.isFalse(isServed(world, leaderOf(world), (kv) => kv.set("x", "")))
  assert.include(world.stops[0], "distkv recover s3://simulated/kv")
  replicas.until("the stop of each leader, until no quorum is left", () => world.stops.length > count / 2, 10 * T)
  world.bucket.faults = { ...world.bucket.faults, delayMs: [5, 5] }
  world.declareDead()
  for (const node of replicas.all) node.start()
  replicas.until("a second epoch", () => world.epochs.length > 1, 30 * T)
  world.awaitServing()
  assert.strictEqual(keysOf(world).join(""), "abcdef")
})

it("an old volume still stops when its restarts have made its log longer than the chain", () => {
  const world = rolledBack(1)
  for (let starts = 1; starts < 15; starts++) {
    world.replicas.until("a stop", () => world.stops.length === starts, 5 * T)
    world.replicas.all[0]!.start()
  }
  assert.isAbove(world.replicas.all[0]!.disk.last, world.tail!.last.index)
})

it.each([1, 3])(
  "%i old volumes that have run without their bucket never continue it, even after a restart",
  (count) => {
    const world = rolledBack(count, true)
    const { length } = world.links
    outgrow(world)
    assert.include(logOf(world), "without knowing whether s3://simulated/kv has newer data")
    restart(world)
    world.bucket.heal()
    world.replicas.run(15 * T)
    assert.lengthOf(world.links, length)
    assert.include(logOf(world), count === 1 ? "is an old copy" : "can no longer tell")
  }
)

it.each([1, 3])("%i current volumes that have run without their bucket continue it", (count) => {
  const world = backedUp(settings, count)
  world.bucket.isAway = true
  restart(world)
  outgrow(world)
  restart(world)
  world.bucket.heal()
  world.replicas.run(8 * T)
  assert.isNull(backupOf(world).problem)
  assert.deepStrictEqual(restoredKeys(world), keysOf(world))
})

// fails-with: stops-without-a-quorum
it("a deposed leader that reads the chain of its successor does not stop", () => {
  const world = backedUp({ ephemeral: false })
  const { bucket, replicas } = world
  bucket.isAway = true
  restart(world)
  world.awaitServing()
  const old = leaderOf(world)
  let isReading = false
  bucket.script = ({ client }) => {
    if (client !== old) return undefined
    isReading = true
    return { arrivalsMs: [0], end: { _tag: "Reply", to: 0, ms: 0 } }
  }
  replicas.network.partition([old], replicas.all.map(({ id }) => id).filter((id) => id !== old))
  replicas.node(old).pause()
  bucket.heal()
  replicas.run(6 * T)
  writeFor(world, 2)
  replicas.node(old).resume()
  replicas.run(3 * T)
  assert.isTrue(isReading)
  replicas.network.heal()
  world.awaitServing()
})
