import type { MemberStatus, Status } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { FakeStore } from "../http/FakeDistKv.ts"
import { serving } from "../http/Harness.ts"

const plain = new FakeStore().status
const member = (standing: MemberStatus["standing"], healthy: boolean | null, connected = true): MemberStatus => ({
  ...plain.members[0]!,
  standing,
  healthy,
  connected
})
const empty = { expect: 3, waiting: null, missing: [], otherClusters: [], changes: [], changeCount: 0 }

/** The samples about the cluster and the replica, without their prefix. */
const scrape = (changes: Partial<Status>) =>
  serving(
    ({ ask }) =>
      Effect.map(ask("GET /metrics"), ({ body }) =>
        Object.fromEntries(
          Array.from(
            body.matchAll(/^distkv_(?:cluster|replica)_(\S+) (.*)/gm),
            ([, name, value]) => [name, Number(value)]
          )
        )),
    { replaced: { status: Effect.succeed({ ...plain, ...changes }) } }
  )

it.live("a leader counts voters, standby learners, addresses, clusters and changes", () =>
  Effect.gen(function*() {
    const members = [
      ...[true, true, false].map((healthy) => member("voter", healthy)),
      ...[true, false].map((healthy) => member("joining", healthy)),
      member("learner", true)
    ]
    const replica = {
      ...empty,
      expect: 5,
      waiting: "a voter",
      missing: ["a:1", "b:1"].map((address) => ({ address, reason: "refused" })),
      otherClusters: [{ clusterId: plain.clusterId!, address: "c:1" }],
      changeCount: 12
    }
    assert.deepStrictEqual(yield* scrape({ members, replica }), {
      members: 6,
      voters: 3,
      healthy_voters: 2,
      failure_tolerance: 0,
      waiting: 1,
      missing_addresses: 2,
      other_clusters: 1,
      expected_voters: 5,
      standby_learners: 1,
      automatic_changes_total: 12
    })
  }))

it.live("a follower counts the standby learners that it reaches, and no healthy voters", () =>
  Effect.gen(function*() {
    const members = [member("voter", null), member("joining", null), member("joining", null, false)]
    const samples = yield* scrape({ members, replica: empty, failureTolerance: null })
    assert.include(samples, { standby_learners: 1, waiting: 0 })
    assert.notProperty(samples, "healthy_voters")
  }))

it.live("a replica has no count of changes until it is a member", () =>
  Effect.gen(function*() {
    const samples = yield* scrape({ members: [], replica: empty, ready: { ...plain.ready, member: false } })
    assert.include(samples, { expected_voters: 3, voters: 0 })
    assert.notProperty(samples, "automatic_changes_total")
  }))

it.live("a cluster that is managed by hand has no expected voters", () =>
  Effect.gen(function*() {
    const common = ["members", "voters", "healthy_voters", "failure_tolerance"]
    assert.hasAllKeys(yield* scrape({}), common)
    const withSecret = yield* scrape({ replica: { ...empty, expect: null } })
    assert.hasAllKeys(withSecret, [...common, "waiting", "missing_addresses", "other_clusters"])
  }))
