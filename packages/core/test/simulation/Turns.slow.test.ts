/** Applying takes time: whatever it is that nodes apply, they go on hearing each other. */
import { SimCluster } from "@distkv/simulator"
import { leaderOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../src/DistKv.ts"

const groups = 60
const keysPerGroup = 250
const perCommand = 125

const fill = Effect.flatMap(DistKv, (kv) =>
  Effect.forEach(
    Array.from({ length: groups * keysPerGroup / perCommand }, (_, i) => i * perCommand),
    (from) =>
      kv.setMany(
        Array.from({ length: perCommand }, (_, i) => {
          const n = from + i
          return [`${n % groups}/${n}`, ""] as const
        })
      )
  ))

const deleteGroup = (group: number) => Effect.flatMap(DistKv, (kv) => kv.deleteRange({ prefix: `${group}/` }))

describe("a cluster of slow machines", () => {
  it("keeps its leader while it applies range deletes for two election time-outs", () => {
    // A group takes ten milliseconds.
    const cluster = SimCluster.make({ nodes: 3, slowness: 20 })
    const leader = leaderOf(cluster)
    cluster.call(leader, fill)
    const { elections } = cluster.view
    const deletes = Array.from({ length: groups }, (_, group) => cluster.fork(leader, deleteGroup(group)))
    cluster.until("all answers", () => deletes.every((one) => one.pollUnsafe() !== undefined))
    for (const one of deletes) {
      const exit = one.pollUnsafe()
      assert.strictEqual(exit?._tag === "Success" ? exit.value.deleted : exit?._tag, keysPerGroup)
    }
    cluster.converge()
    assert.strictEqual(cluster.view.elections, elections)
  })
})
