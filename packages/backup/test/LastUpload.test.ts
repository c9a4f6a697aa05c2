/** The close of a node fails if, and only if, writes that the bucket may lack end with its disk (I233). */
import { assert, it } from "vitest"
import { backedUp, leaderOf, lossy, write } from "./worlds.ts"

it.for(
  [
    ["the last ephemeral voter fails", true, "all", 1],
    ["an ephemeral leader whose followers stay does not fail", true, "leader", 0],
    ["voters with volumes do not fail", false, "all", 0]
  ] as const
)("while the bucket is unreachable, %s", ([, ephemeral, closing, failures]) => {
  const world = backedUp({ ...lossy, ephemeral })
  world.bucket.faults = { ...world.bucket.faults, lostBefore: 1 }
  write(world, "b")
  world.stop(closing === "all" ? world.replicas.all : [world.replicas.node(leaderOf(world))])
  assert.lengthOf(world.failedCloses, failures)
})
