/** Reads of the past while the history is cut. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Stream } from "effect"
import { DistKv, type EntriesOptions } from "../../src/DistKv.ts"

const keys = Array.from({ length: 10 }, (_, i) => `k${i}`)

describe("reads of the past", () => {
  // fails-with: entries-of-several-revisions
  it("S20 a compaction ends a slow read of the past only if the store cannot copy it", () => {
    for (const copiesPast of [true, false]) {
      const cluster = SimCluster.make({ nodes: 3 })
      for (const id of cluster.ids) cluster.node(id).disk.state.copiesPast = copiesPast
      const leader = leaderOf(cluster)
      const [follower] = followersOf(cluster)
      const setAll = (value: string) => keys.map((key) => cluster.call(leader, set(key, value)).revision).at(-1)!
      const revision = setAll("old")
      let begun = 0
      const readSlowly = (options: EntriesOptions) =>
        Effect.flatMap(DistKv, (kv) =>
          Stream.runCollect(Stream.mapEffect(kv.entries(options), ({ key, value }, i) => {
            if (i === 0) begun++
            return Effect.as(Effect.sleep(200), `${key}=${Buffer.from(value).toString()}`)
          })))
      const present = cluster.fork(follower, readSlowly({ minRevision: revision }))
      const past = cluster.fork(follower, readSlowly({ atRevision: revision }))
      cluster.until("the first entries", () => begun === 2)
      const latest = setAll("new")
      cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.compact(latest)))
      cluster.until("both ends", () => present.pollUnsafe() !== undefined && past.pollUnsafe() !== undefined)
      assert.deepStrictEqual(present.pollUnsafe(), Exit.succeed(keys.map((key) => `${key}=old`)))
      if (copiesPast) assert.deepStrictEqual(past.pollUnsafe(), present.pollUnsafe())
      else assert.strictEqual(tagOf(past.pollUnsafe()!), "Compacted")
    }
  })
})
