/** Requests that were lost with a follower's link to its leader are recovered as soon as there is a link again. */
import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, record, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import type { Effect } from "effect"

type Call = Effect.Effect<unknown, unknown, DistKv>

/** Far less than the election timeout, after which a request would be repeated anyway. */
const soonMs = 400

const start = () => {
  const cluster = SimCluster.make({ settings: { electionTimeout: 5000, heartbeat: 100 } })
  const leader = leaderOf(cluster)
  const [follower] = followersOf(cluster)
  const links = cluster.network.closedLinks
  const lease = cluster.call(follower, DistKv.use((kv) => kv.leases.grant({ ttl: 60_000 })))
  const { session } = cluster.call(follower, DistKv.use((kv) => kv.openSession()))
  const large = set("large", "v".repeat(2000), { idempotencyKey: { session, sequence: 1 } })
  cluster.call(follower, large)
  const calls = {
    "a write": set("new", "", { ifRevision: 0 }),
    "a write that needs no entry": large,
    "a keep-alive": DistKv.use((kv) => kv.leases.keepAlive(lease.id)),
    "a request for an outcome": DistKv.use((kv) => kv.outcome(session, 1))
  }
  /** The call must succeed soon after `fault`. Until then, what `mute` sends on the follower's link is lost. */
  const assertRecovers = (call: Call, mute: string, fault = () => links.reset(leader, follower, 10)): void => {
    record(cluster, ({ from, to }) => from === mute && (to === leader || to === follower))
    const fiber = cluster.fork(follower, call)
    cluster.run(150)
    assert.isUndefined(fiber.pollUnsafe())
    record(cluster)
    fault()
    cluster.until("the answer", () => fiber.pollUnsafe() !== undefined, soonMs)
    assert.strictEqual(tagOf(fiber.pollUnsafe()!), "success")
  }
  return { assertRecovers, calls, cluster, follower, leader, links }
}

const names = ["a write", "a write that needs no entry", "a keep-alive", "a request for an outcome"] as const

describe.each(names)("%s succeeds soon", (name) => {
  it("after a reset that has lost the request", () => {
    const { assertRecovers, calls, follower } = start()
    assertRecovers(calls[name], follower)
  })

  it("after a reset that has lost the reply", () => {
    const { assertRecovers, calls, leader } = start()
    assertRecovers(calls[name], leader)
  })

  it("after the leader was killed", () => {
    const { assertRecovers, calls, cluster, follower, leader, links } = start()
    assertRecovers(calls[name], follower, () => {
      cluster.crash(leader)
      links.closeAll(leader)
    })
  })
})

it("a write that is lost again and again does not wait longer each time", () => {
  const { assertRecovers, calls, cluster, follower, leader, links } = start()
  assertRecovers(calls["a write"], follower, () => {
    record(cluster, ({ message }) => message._tag === "ForwardRequest")
    for (let i = 0; i < 3; i++) {
      links.reset(leader, follower, 10)
      cluster.run(soonMs)
    }
    record(cluster)
    links.reset(leader, follower, 10)
  })
})
