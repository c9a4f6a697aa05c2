import { Effect } from "effect"
import { assert, it } from "vitest"
import { countStoredKeys } from "../../src/replication/countStoredKeys.ts"
import { imageKey, prefix } from "../../src/replication/Layout.ts"
import { RedisCluster } from "../simulation/RedisCluster.ts"

it("the keys of an image and its log are counted without a node, and damage gives its reason", async () => {
  const cluster = new RedisCluster({ nodes: 1 })
  for (let i = 0; i < 30; i++) cluster.ask("n1", `SELECT ${i % 2}`, `SADD k${i} ${"v".repeat(250)} w`)
  cluster.sim.run(3000)
  cluster.ask("n1", "SPOP k0 2", "SPOP k2")
  const { entries } = cluster.store("n1", (kv) => kv.list({ prefix }))
  const count = (without?: string): Effect.Effect<number, string> =>
    countStoredKeys((from, to) => entries.filter(({ key }) => key >= from && key < to && key !== without), {
      limitBytes: Infinity
    }, [])
  assert.strictEqual(await Effect.runPromise(count()), 29)
  assert.include(await Effect.runPromise(Effect.flip(count(imageKey))), "is missing")
})
