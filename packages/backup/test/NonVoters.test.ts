/** A member with `voter: false` writes nothing to the bucket, and keeps no replica from restoring it (I229). */
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "vitest"
import { backedUp, keysOf } from "./worlds.ts"

it("a job leaves an empty bucket to the replicas", () => {
  const world = new BucketWorld()
  world.add(1, { voter: false })
  world.replicas.run(10 * T)
  assert.isEmpty(world.links)
  world.add(1)
  world.awaitServing()
})

it.for([[true, 0], [false, 0], [true, 35]] as const)(
  "a job outlasts a stop of all replicas (ephemeral: %s), and joins those that come after %i s",
  ([ephemeral, seconds]) => {
    const world = backedUp()
    const voters = world.replicas.all
    world.add(1, { voter: false, ephemeral })
    world.awaitServing()
    world.stop(voters)
    world.replicas.run(seconds * T)
    assert.strictEqual(world.tail?.standing, "sealed")
    world.add(3)
    world.awaitServing()
    assert.deepStrictEqual(keysOf(world), ["a"])
  }
)

it.for(["5s", "never"] as const)("with its own takeoverAfter of %s, the replicas take over after a crash", (own) => {
  const world = backedUp({ takeoverAfter: "5s" })
  const voters = world.replicas.all
  world.add(1, { voter: false, takeoverAfter: own })
  world.awaitServing()
  world.kill(voters)
  world.replicas.run(15 * T)
  assert.strictEqual(world.tail?.standing, "open")
  world.add(3)
  world.awaitServing()
  assert.deepStrictEqual(keysOf(world), ["a"])
})
