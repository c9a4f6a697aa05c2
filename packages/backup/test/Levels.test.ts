/** I140: a start from the bucket keeps the level of its data, and the time that is left for a rollback. */
import { DistKv, Transaction } from "@distkv/core"
import { findNodeCalls, ownLevel } from "@distkv/core/internal/simulator"
import { BucketWorld, finishUpgrade, nextLevel, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect } from "effect"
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

it("a start from the bucket neither finishes an upgrade, nor undoes its finish", () => {
  const world = new BucketWorld({ expect: 1 })
  const { replicas } = world
  world.add()
  replicas.awaitWhole()
  replicas.network.levels.set(nextLevel)
  replicas.run(2 * T)
  const { upgrade } = replicas.status(leaderOf(world))!
  assert.isNumber(upgrade?.finishesAt)
  startAnew(world)
  assert.deepStrictEqual([readLevel(world), replicas.status(leaderOf(world))!.upgrade], [ownLevel, upgrade])
  replicas.node(leaderOf(world)).fork(finishUpgrade)
  startAnew(world)
  assert.strictEqual(readLevel(world), nextLevel)
})

it("a start from the bucket replays writes of 1,000 keys", () => {
  const world = new BucketWorld({ expect: 1 })
  const { replicas } = world
  const keys = Arr.makeBy(1000, (i) => `wide/${i}`)
  const rewrite = Transaction.run((tx) =>
    Effect.forEach(keys, (key) => Effect.andThen(tx.get(key), tx.set(key, key)), { concurrency: "unbounded" })
  )
  world.add()
  replicas.awaitWhole()
  replicas.run(2 * T)
  replicas.call(leaderOf(world), (kv) => kv.setMany(keys.map((key) => [key, ""])))
  replicas.call(leaderOf(world), (kv) => Effect.provideService(rewrite, DistKv, kv))
  startAnew(world)
  const { entries } = replicas.call(leaderOf(world), (kv) => kv.getMany(keys))
  assert.deepStrictEqual(entries.map((entry) => entry?.version === 2 && Buffer.from(entry.value).toString()), keys)
})
