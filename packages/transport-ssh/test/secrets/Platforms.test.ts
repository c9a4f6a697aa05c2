/** What replicas need on a platform: a name for their cluster, both IP versions, and few links. */
import { ownFeatures } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { networkInterfaces } from "node:os"
import { makeAlone } from "../support/nodes.ts"
import { makeReplica, secret } from "../support/replicas.ts"

const { memberOf, membershipOf, until } = TransportStation

const hasIpv6 = Object.values(networkInterfaces()).flat().some((one) => one?.address === "::1")

it.live("replicas with one secret meet only if their clusters have the same name", () =>
  Effect.gen(function*() {
    const { meet } = yield* makeReplica("n1", { secret, cluster: "staging" })
    yield* meet((yield* makeReplica("n2", { secret, cluster: "staging" })).address)
    for (const cluster of ["production", undefined]) {
      const { address } = yield* makeReplica("n3", { secret, cluster })
      assert.include(yield* Effect.flip(meet(address)), "another cluster name")
    }
    assert.include((yield* Effect.flip(makeAlone({ cluster: "staging" }))).message, "cluster needs a secret")
  }))

it.live.skipIf(!hasIpv6)(
  "a replica on both IP versions is met on each, and finds its own address there",
  () =>
    Effect.gen(function*() {
      const options = { secret, host: "0.0.0.0", dualStack: true }
      const [one, other] = [yield* makeReplica("n1", options), yield* makeReplica("n2", options)]
      for (const host of ["127.0.0.1", "[::1]"]) {
        assert.strictEqual((yield* one.meet(`${host}:${other.port}`)).ownAddress, `${host}:${one.port}`)
      }
    })
)

it.live("two learners have a link only while one of them is a voter", () =>
  Effect.gen(function*() {
    const all = yield* Effect.forEach(["n1", "n2", "n3"], (name) => makeReplica(name, { secret, electionTimeout: 500 }))
    const setVoters = (count: number): void => {
      const members = all.map(({ station }, place) =>
        ({ ...memberOf(station), standing: place < count ? "voter" : "joining" }) as const
      )
      const upkeep = { expect: count, changeCount: 0, changes: [] }
      const membership = { ...membershipOf(...members), features: ownFeatures, upkeep }
      for (const { station } of all) station.open.setMembership(membership)
    }
    const countLinks = () => all.map(({ station }) => station.open.links().filter(({ connected }) => connected).length)
    setVoters(1)
    yield* until("the voter has its links", () => countLinks().every((count) => count > 0))
    assert.deepStrictEqual(countLinks().slice(1), [1, 1])
    setVoters(2)
    yield* until("all are linked", () => countLinks().every((count) => count === 2))
    setVoters(1)
    yield* until("the learners' link has ended", () => countLinks().join() === "2,1,1")
  }))
