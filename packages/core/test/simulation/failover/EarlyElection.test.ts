/** Elections after a closed link (decision 0037), with the default timing. */
import type { SettingsInput } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { exclusiveReadLease } from "@distkv/simulator/internal"
import { defaultTiming, followersOf, get, leaderOf, record, sentBy, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { DistKv } from "../../../src/DistKv.ts"

const T = 1000
const seeds = [1, 2, 3, 4, 5, 6]

interface Started {
  readonly cluster: SimCluster
  readonly links: SimCluster["network"]["closedLinks"]
  readonly leader: string
  readonly term: number
}

/** A quiet cluster in which `x` is set. */
const start = (seed: number, nodes = 3, settings: SettingsInput = {}): Started => {
  const cluster = SimCluster.make({ nodes, seed, settings: { ...defaultTiming, ...settings } })
  cluster.view.add(exclusiveReadLease(cluster.view))
  const leader = leaderOf(cluster)
  cluster.call(leader, set("x", "1"))
  cluster.run(4 * T + 50 * seed)
  return { cluster, links: cluster.network.closedLinks, leader, term: cluster.node(leader).disk.term }
}

const countNewTerms = ({ cluster, term }: Started): number =>
  cluster.ids.reduce((most, id) => Math.max(most, cluster.node(id).disk.term), 0) - term

const assertNewLeader = ({ cluster, term }: Started, withinMs: number): void => {
  const serves = (): boolean => cluster.leaderServes() && cluster.node(cluster.leader()!).disk.term > term
  cluster.until("a new leader (I199)", serves, withinMs)
  assert.strictEqual(cluster.call(cluster.leader()!, get("x")), "1")
}

const killLeader = ({ cluster, leader, links }: Started): void => {
  cluster.crash(leader)
  links.closeAll(leader)
}

/** Returns a follower that lacks an entry, and one that has it. */
const leaveOneBehind = ({ cluster, leader }: Started): readonly [string, string] => {
  const followers = followersOf(cluster)
  record(cluster, ({ from, to }) => from === leader && to === followers[0])
  cluster.call(leader, set("y", "1"))
  return followers
}

describe("a killed leader", () => {
  it.each([
    { nodes: 3, linkMs: 0.2, syncMs: 0.1, withinMs: 60 },
    { nodes: 5, linkMs: 0.2, syncMs: 0.1, withinMs: 60 },
    { nodes: 3, linkMs: 100, syncMs: 0.1, withinMs: 760 },
    { nodes: 5, linkMs: 100, syncMs: 0.1, withinMs: 760 },
    { nodes: 3, linkMs: 0.2, syncMs: 150, withinMs: 510 }
  ])("of $nodes is replaced in one term, with links of $linkMs ms and syncs of $syncMs", (row) => {
    for (const seed of seeds) {
      const started = start(seed, row.nodes)
      started.cluster.network.faults.minDelayMs = row.linkMs
      for (const { disk } of started.cluster.nodes.values()) disk.logDevice.faults.minDelayMs = row.syncMs
      killLeader(started)
      assertNewLeader(started, row.withinMs)
      started.cluster.run(2 * T)
      assert.strictEqual(countNewTerms(started), 1)
    }
  })

  it("is replaced soon by the only follower that can win, even if the other one notices later", () => {
    for (const seed of seeds) {
      const started = start(seed)
      const [behind, ahead] = leaveOneBehind(started)
      started.cluster.network.slow(started.leader, behind, 50)
      killLeader(started)
      assertNewLeader(started, T / 4)
      assert.strictEqual(started.cluster.leader(), ahead)
    }
  })

  it.each([0, 1])("is replaced within the usual time if follower %i is told nothing", (untold) => {
    for (const seed of seeds) {
      const started = start(seed)
      const followers = leaveOneBehind(started)
      started.links.isReportedTo = (id) => id !== followers[untold]
      killLeader(started)
      assertNewLeader(started, 2 * T + 20)
    }
  })

  it("is replaced as soon as votes are no longer withheld, with clockDrift", () => {
    for (const seed of seeds) {
      const started = start(seed, 3, { clockDrift: 0.01 })
      killLeader(started)
      assertNewLeader(started, T + 60)
    }
  })
})

describe("a living leader", () => {
  it.each([2, 3, 5])("of %i stays through 100 resets of single links, and no change is counted", (nodes) => {
    const started = start(1, nodes)
    const { cluster, leader, links } = started
    const followers = cluster.ids.filter((id) => id !== leader)
    for (let i = 0; i < 100; i++) {
      links.reset(leader, followers[i % followers.length]!, 20)
      cluster.run(150)
    }
    const { leaderChanges, preVotesRejected } = cluster.call(followers[0]!, DistKv.use((kv) => kv.metrics))
    assert.deepStrictEqual([countNewTerms(started), cluster.leader(), leaderChanges], [0, leader, 1])
    assert.isAbove(preVotesRejected, 10)
  })

  it("stays while one link is down, whose follower soon asks no more often than usual", () => {
    const started = start(1)
    const { cluster, leader, links } = started
    const [follower] = followersOf(cluster)
    const packets = record(cluster)
    links.reset(leader, follower, 10 * T)
    cluster.run(5 * T)
    assert.isBelow(sentBy(packets.filter(({ to }) => to !== leader), follower, "VoteRequest").length, 15)
    assert.strictEqual(countNewTerms(started), 0)
  })

  it("is not forgotten when the link between two followers closes", () => {
    const { cluster, links } = start(1)
    const packets = record(cluster)
    links.reset(...followersOf(cluster), 1)
    cluster.run(T)
    assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteRequest"))
  })

  it.each([3, 5])("of %i that a losing candidate deposes is followed by a new term at once", (nodes) => {
    const started = start(1, nodes)
    const { cluster, leader, links } = started
    record(
      cluster,
      ({ message }) => message._tag === "VoteRequest" && !message.preVote && message.term === started.term + 1
    )
    for (const id of cluster.ids.filter((other) => other !== leader)) links.reset(leader, id, 40)
    assertNewLeader(started, T / 4)
  })

  it("gets no successor during its read lease, although all its links are reset", () => {
    const started = start(1, 3, { clockDrift: 0.01 })
    const { cluster, leader, links } = started
    for (const id of followersOf(cluster)) links.reset(leader, id, 5 * T)
    assertNewLeader(started, T + 60)
  })

  it("gets no successor while its read lease relies on one voter, and the other one is free to vote and to ask", () => {
    for (const seed of seeds) {
      const started = start(seed, 3, { clockDrift: 0.01 })
      const { cluster, leader, links } = started
      const [free, bound] = followersOf(cluster)
      cluster.partition([leader], [free])
      cluster.run(3 * T)
      links.reset(leader, bound, 5 * T)
      assertNewLeader(started, T + 60)
    }
  })
})
