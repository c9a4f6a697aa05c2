/** When a node may rely on its tokens, and what a change of them waits for. */
import { SimCluster } from "@distkv/simulator"
import { sampleToken } from "@distkv/simulator/internal"
import { followersOf, leaderOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { InvalidRequest } from "../../src/DistKvError.ts"
import { type Access, accessOf } from "../../src/service/access/Access.ts"
import type { Need } from "../../src/service/access/KnownTokens.ts"
import { restrict } from "../../src/service/access/Restricted.ts"
import { directCalls } from "../../src/service/backend/PublicParts.ts"

const token = sampleToken(1)
const stale: Need = { revision: 0 }

const using = <A, E>(use: (access: Access, kv: DistKv["Service"]) => Effect.Effect<A, E>) =>
  Effect.flatMap(DistKv, (kv) => use(accessOf(kv)!, kv))

const create = using(({ tokens }) => tokens.create(token))
const revoke = using(({ tokens }) => tokens.revoke(token.name))

const decide = (need: Need) =>
  using(({ known }) =>
    Effect.match(known.isCurrent ? Effect.void : known.confirm(need, 3000), {
      onFailure: () => "unavailable",
      onSuccess: () => known.find(token.hash) === undefined ? "refused" : "accepted"
    })
  )

const withToken = () => {
  const cluster = SimCluster.make()
  const leader = leaderOf(cluster)
  assert.isEmpty(cluster.call(leader, create).unconfirmed)
  for (const id of cluster.ids) assert.strictEqual(cluster.call(id, decide(stale)), "accepted")
  // The token reaches a checkpoint.
  cluster.run(3000)
  return { cluster, leader, follower: followersOf(cluster)[0] }
}

describe("a revocation", () => {
  it("holds on a member that has confirmed it, and restarts alone before its next checkpoint", () => {
    const { cluster, follower, leader } = withToken()
    assert.isEmpty(cluster.call(leader, revoke).unconfirmed)
    cluster.crash(follower)
    cluster.isolate(follower)
    cluster.restart(follower)
    assert.strictEqual(cluster.call(follower, decide(stale)), "unavailable")
    cluster.heal()
    assert.strictEqual(cluster.call(follower, decide(stale)), "refused")
  })

  it("names a member that is cut off, which then serves the token only stale reads", () => {
    const { cluster, follower, leader } = withToken()
    cluster.isolate(follower)
    const began = cluster.now
    assert.deepStrictEqual<unknown>(cluster.call(leader, revoke).unconfirmed, [follower])
    assert.isBelow(cluster.now - began, 1000)
    cluster.run(1000)
    assert.strictEqual(cluster.call(follower, decide(stale)), "accepted")
    assert.strictEqual(cluster.call(follower, decide({ revision: 2 })), "unavailable")
    cluster.heal()
    assert.strictEqual(cluster.call(follower, decide("leader")), "refused")
  })

  it("holds from the first call on a member that was down", () => {
    const { cluster, follower, leader } = withToken()
    cluster.crash(follower)
    cluster.call(leader, revoke)
    cluster.restart(follower)
    assert.strictEqual(cluster.call(follower, decide(stale)), "refused")
  })
})

describe("a token", () => {
  it("still reads from a node that restarts without a quorum", () => {
    const { cluster, follower } = withToken()
    for (const id of cluster.ids) cluster.crash(id)
    cluster.restart(follower)
    for (const need of [stale, "status"] as const) assert.strictEqual(cluster.call(follower, decide(need)), "accepted")
  })

  it("may ask for the outcome of its own lost write, but of no other in the member's session", () => {
    const { cluster, follower } = withToken()
    const kv = cluster.call(
      follower,
      using((access, all) => Effect.succeed(restrict(all, token, access.ownership(token.hash), 1024)))
    )
    cluster.call(follower, kv.set("k", "v"))
    cluster.pause(leaderOf(cluster))
    const lost = cluster.call(follower, Effect.flip(kv.set("k", "w", { timeout: 100 })))
    assert(lost._tag === "OutcomeUnknown")
    cluster.mend()
    assert.oneOf(cluster.call(follower, kv.outcome(lost.session!, lost.sequence!))._tag, ["Applied", "NotApplied"])
    const next = cluster.call(follower, Effect.flip(kv.outcome(lost.session!, Number(lost.sequence) + 1)))
    assert.strictEqual(next._tag === "InvalidRequest" && next.denied, "Forbidden")
  })

  it("gets feeds only within its prefixes", () => {
    const { cluster, follower } = withToken()
    const rights = { ...token, prefixes: ["a/"] }
    const { feed } = cluster.call(
      follower,
      using((access, all) => Effect.succeed(directCalls(restrict(all, rights, access.ownership(token.hash), 1024))!))
    )
    assert.notInstanceOf(feed({ prefix: "a/b" }), InvalidRequest)
    assert.propertyVal(feed({ prefix: "a" }), "denied", "Forbidden")
  })
})
