/** I140: a start from the bucket keeps the level of its data, and the time that is left for a rollback. */
import { findNodeCalls } from "@distkv/core/internal/simulator"
import { BucketWorld, finishUpgrade, setLevel, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { leaderOf, write } from "./worlds.ts"

const readLevel = (world: BucketWorld): number =>
  world.replicas.call(leaderOf(world), (kv) => Effect.sync(() => findNodeCalls(kv)!.readLevel()))

const startAnew = (world: BucketWorld): void => {
  write(world, "a")
  world.replicas.run(2 * T)
  world.stop()
  world.add()
  world.awaitServing()
}

it.each([1, 2])("a start from the bucket neither finishes an upgrade from level %i, nor undoes its finish", (level) => {
  const world = new BucketWorld({ expect: 1 })
  const { replicas } = world
  setLevel(replicas, level)
  world.add()
  replicas.awaitWhole()
  setLevel(replicas, 3)
  replicas.run(2 * T)
  const { upgrade } = replicas.status(leaderOf(world))!
  assert.isNumber(upgrade?.finishesAt)
  startAnew(world)
  assert.deepStrictEqual([readLevel(world), replicas.status(leaderOf(world))!.upgrade], [level, upgrade])
  replicas.node(leaderOf(world)).fork(finishUpgrade)
  startAnew(world)
  assert.strictEqual(readLevel(world), 3)
})
