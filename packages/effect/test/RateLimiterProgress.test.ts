/** I54 for rate limits: every process is served, however far it is from the leader. */
import { listSeeds } from "@distkv/harness"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { RateLimiter } from "effect/persistence"
import { DistKvRateLimiter } from "../src/index.ts"

const seeds = listSeeds(1)
const callsPerNode = 60

describe.each(seeds)("with seed %i", (seed) => {
  it.each([1, 15, 35, 100])("a rate limit counts the calls of all nodes in time if they are %i ms apart", (apartMs) => {
    const settings = { electionTimeout: 1000, heartbeat: 100 }
    const cluster = SimCluster.make({ seed, nodes: 3, app: DistKvRateLimiter.layer(), settings })
    cluster.start()
    cluster.network.faults.minDelayMs = apartMs
    const consume = RateLimiter.RateLimiter.use((limiter) =>
      limiter.consume({ key: "a", limit: 1000, window: "1000 days" })
    )
    // A follower's write takes four times the distance. The limit is that of seven writes, and the wait for a ticket.
    const call = Effect.timeout(consume, 300 + 7 * 4 * apartMs)
    const calls = Array.from({ length: callsPerNode }, (_, i) => Effect.delay(call, i * (apartMs + 5)))
    const nodes = cluster.ids.map((id) => cluster.fork(id, Effect.all(calls, { concurrency: "unbounded" })))
    cluster.until("all answers (I54)", () => nodes.every((node) => node.pollUnsafe() !== undefined), 20_000)
    assert.deepStrictEqual(nodes.map((node) => node.pollUnsafe()?._tag), ["Success", "Success", "Success"])
    assert.strictEqual(cluster.call("n1", consume).remaining, 1000 - 3 * callsPerNode - 1)
  })
})
