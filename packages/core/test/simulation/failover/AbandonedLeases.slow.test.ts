/** Leases while the leader keeps changing: an abandoned one ends (I261), and none ends early (I39). */
import { listSeeds } from "@distkv/harness"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { drawPlan, simulatePlan } from "@distkv/simulator/internal"
import { defaultTiming, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect } from "effect"
import { DistKv } from "../../../src/DistKv.ts"

const T = 1000
const ttl = 10 * T

const start = (options: SimClusterOptions = {}): SimCluster => {
  const cluster = SimCluster.make({ settings: { ...defaultTiming, checkpointInterval: T }, ...options })
  cluster.view.leases.begin(undefined, T)
  leaderOf(cluster)
  return cluster
}

/** Grants a lease whose promise and end the invariants check. */
const grant = (cluster: SimCluster, id: number, ms = ttl): void => {
  const { leases } = cluster.view
  leases.promises.set(id, { ttl: ms, sentAt: cluster.now, rate: 1, answeredAt: cluster.now, elections: 0 })
  leases.askedUntil.set(id, cluster.now)
  cluster.call("n1", DistKv.use((kv) => kv.leases.grant({ id, ttl: ms })))
}

const keepAlive = (cluster: SimCluster, id: number): void => {
  const sentAt = cluster.now
  cluster.call(cluster.leader()!, DistKv.use((kv) => kv.leases.keepAlive(id)))
  cluster.view.leases.promises.set(id, { ttl, sentAt, rate: 1, answeredAt: cluster.now, elections: 0 })
}

const hasEnded = ({ view }: SimCluster, id: number): boolean => view.leases.endedAt.has(id)

const awaitLeader = (cluster: SimCluster): void => cluster.until("a leader", () => cluster.leaderServes())

const changes = {
  "hands over": (cluster: SimCluster): void => {
    const { ids } = cluster
    const next = ids[(ids.indexOf(cluster.leader()!) + 1) % ids.length]!
    cluster.call(next, DistKv.use((kv) => kv.transferLeadership(next)))
  },
  "crashes": (cluster: SimCluster): void => {
    const leader = cluster.leader()!
    cluster.crash(leader)
    awaitLeader(cluster)
    cluster.restart(leader)
  },
  "restarts with all others": (cluster: SimCluster): void => {
    for (const id of cluster.ids) cluster.crash(id)
    cluster.run(ttl)
    for (const id of cluster.ids) cluster.restart(id)
  }
}

/** One term with a write in every tenth of an election timeout. */
const serveFor = (cluster: SimCluster, ms: number): void => {
  awaitLeader(cluster)
  for (const until = cluster.now + ms; cluster.now < until; cluster.run(T / 10)) {
    cluster.call(cluster.leader()!, set("k", "v"))
  }
}

describe.each(Object.entries(changes))("if each leader %s", (_, change) => {
  // fails-with: marks-no-lease, restarts-the-time-of-a-marked-lease, never-logs-the-served-time
  it.each([0.4 * T, 2 * T, 8 * T])(
    "after %i ms, an abandoned lease ends, and one that is kept alive stays",
    (termMs) => {
      const cluster = start()
      for (const id of [1, 2]) grant(cluster, id)
      cluster.view.leases.askedUntil.delete(2)
      for (let servedMs = 0; servedMs < 4 * ttl; servedMs += termMs) {
        serveFor(cluster, termMs)
        if (servedMs % (4 * T) < termMs) keepAlive(cluster, 2)
        if (servedMs > 2.25 * ttl) assert.isTrue(hasEnded(cluster, 1), "I261")
        change(cluster)
      }
      assert.isFalse(hasEnded(cluster, 2))
    }
  )
})

it("a leader that no follower answers ends no lease, even if its successor commits what it has logged", () => {
  const cluster = start()
  grant(cluster, 1, 2 * T)
  for (let terms = 0; terms < 20; terms++) {
    const leader = cluster.leader()!
    for (const id of cluster.ids) if (id !== leader) cluster.network.cut(id, leader)
    for (; cluster.leader() === leader; cluster.run(T / 10)) cluster.fork(leader, set("k", "v"))
    awaitLeader(cluster)
    cluster.heal()
  }
  assert.isFalse(hasEnded(cluster, 1))
  cluster.until("the end of the lease (I261)", () => hasEnded(cluster, 1), 3 * T)
})

// fails-with: keeps-the-mark-of-a-renewed-lease
it("a later leader gives a lease its whole time if a keep-alive has followed its mark (I39)", () => {
  const cluster = start()
  grant(cluster, 1)
  changes["hands over"](cluster)
  cluster.run(0.8 * ttl)
  keepAlive(cluster, 1)
  changes.crashes(cluster)
  cluster.run(0.7 * ttl)
  assert.isFalse(hasEnded(cluster, 1))
  cluster.until("the end of the lease (I261)", () => hasEnded(cluster, 1), 0.4 * ttl)
})

it("a leader that has its marks from a snapshot counts from them", () => {
  const cluster = start({ settings: { ...defaultTiming, checkpointInterval: T, limits: { logEntries: 10 } } })
  grant(cluster, 1)
  const behind = cluster.ids.find((id) => id !== cluster.leader())!
  const next = cluster.ids.find((id) => id !== cluster.leader() && id !== behind)!
  cluster.crash(behind)
  cluster.call(next, DistKv.use((kv) => kv.transferLeadership(next)))
  serveFor(cluster, 0.7 * ttl)
  cluster.converge()
  assert.strictEqual(cluster.view.snapshots, 1)
  cluster.call(behind, DistKv.use((kv) => kv.transferLeadership(behind)))
  cluster.until("the end of the lease (I261)", () => hasEnded(cluster, 1), 0.5 * ttl)
})

it("elections lose none of 10,000 leases that are kept alive, and all of them end afterwards", () => {
  const cluster = start()
  const ids = Arr.makeBy(10_000, (i) => i + 1)
  const forAll = <A, E>(call: (kv: DistKv["Service"], id: number) => Effect.Effect<A, E>): void =>
    cluster.call(
      "n2",
      DistKv.use((kv) => Effect.forEach(ids, (id) => call(kv, id), { concurrency: 500, discard: true }))
    )
  for (const id of ["I39", "I40"]) cluster.view.omit(id)
  forAll((kv, id) => kv.leases.grant({ id, ttl }))
  for (let terms = 0; terms < 3; terms++) {
    changes["hands over"](cluster)
    cluster.run(0.6 * ttl)
    forAll((kv, id) => kv.leases.keepAlive(id))
  }
  for (let servedMs = 0; servedMs < 2 * ttl; servedMs += T / 2) {
    changes["hands over"](cluster)
    cluster.run(T / 2)
  }
  assert.isEmpty(cluster.call("n1", DistKv.use((kv) => kv.leases.list())))
})

it("a steady leader logs nothing for leases that are kept alive, and ever less for an idle one", () => {
  const cluster = start()
  const countEntries = (act: () => void): number => {
    const before = cluster.view.committed.length
    act()
    return cluster.view.committed.length - before
  }
  const renew = (): void => {
    for (let i = 0; i < 10; i++, cluster.run(ttl / 3)) keepAlive(cluster, 1)
  }
  grant(cluster, 1)
  cluster.view.leases.askedUntil.delete(1)
  assert.strictEqual(countEntries(renew), 0)
  changes["hands over"](cluster)
  cluster.run(T)
  renew()
  assert.strictEqual(countEntries(renew), 0)
  grant(cluster, 2, 1000 * ttl)
  changes["hands over"](cluster)
  cluster.run(300 * T)
  assert.isAtMost(countEntries(() => cluster.run(300 * T)), 10)
})

it("random runs with many changes of the leader keep both invariants", () => {
  for (const seed of listSeeds(6)) {
    const plan = drawPlan(seed + 1, { failovers: true })
    const { timeline, violation } = simulatePlan({
      ...plan,
      classes: new Set([...plan.classes, "transfer", "crash", "tight"] as const),
      workload: { ...plan.workload, recipes: false },
      pace: { ...plan.pace, stormEventMs: plan.electionTimeoutMs }
    })
    assert.isNull(violation, `seed ${seed}: ${JSON.stringify(violation)}\n${timeline}`)
  }
}, 900_000)
