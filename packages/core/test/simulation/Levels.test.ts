/** I140: which level a cluster has, and when it rises. */
import { DistKv, Op, ownFeatures, type Status, type Txn } from "@distkv/core"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { finishUpgrade, nextLevel, ReplicaWorld } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit } from "effect"
import { feature, firstReleaseOf, ownLevel } from "../../src/domain/Features.ts"
import { levelOf } from "../../src/domain/Membership.ts"
import type { Revision } from "../../src/domain/Position.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"

const readLevel = DistKv.useSync((kv) => findNodeCalls(kv)!.readLevel())

const readLevels = (cluster: SimCluster): ReadonlyArray<number> => {
  cluster.run(1000)
  return cluster.ids.map((id) => cluster.call(id, readLevel))
}

const readUpgrade = (cluster: SimCluster, id = "n1"): Status["upgrade"] =>
  cluster.call(id, DistKv.use((kv) => kv.status)).upgrade

/** A cluster of this program. */
const start = (nodes = 3, options: SimClusterOptions = {}): SimCluster => {
  const cluster = SimCluster.make({ nodes, ...options })
  cluster.start()
  return cluster
}

const upgradeAll = (cluster: SimCluster): void => {
  cluster.network.levels.set(nextLevel)
  cluster.run(1000)
}

const [unfinished, finished] = [ownLevel, nextLevel].map((level) => [level, level, level])

/** The transports of so many starts tell no levels, which the port allows. */
const hideLevels = ({ network }: SimCluster, starts: number): void => {
  const makeTransport = network.transport.bind(network)
  let left = starts
  network.transport = (...args) => {
    const { open, publicKey } = makeTransport(...args)
    if (left-- <= 0) return { open, publicKey }
    return { publicKey, open: (...own) => Effect.map(open(...own), ({ level: _, ...rest }) => rest) }
  }
}

const findFollower = (cluster: SimCluster): string => cluster.ids.find((id) => id !== cluster.leader())!

const hour = 3_600_000

/** All nodes are down for so long. */
const restartAfter = (cluster: SimCluster, hours: number): void => {
  for (const id of cluster.ids) cluster.crash(id)
  cluster.run(hours * hour)
  for (const id of cluster.ids) cluster.restart(id)
  cluster.run(3000)
}

describe("a new cluster", () => {
  it.each(["founded", "joined"] as const)("that is %s has the level of this program at once", (begin) => {
    const cluster = start(3, { begin })
    assert.deepStrictEqual(readLevels(cluster), [ownLevel, ownLevel, ownLevel])
    assert.isUndefined(readUpgrade(cluster))
  })

  it.each([[nextLevel, []], [ownLevel, ["r1"]], [ownLevel, ["r3"]]])(
    "of replicas has level %i if that is the level of %j",
    (level, older) => {
      const replicas = new ReplicaWorld()
      replicas.network.levels.set(nextLevel)
      replicas.network.levels.set(level, older)
      replicas.add(3)
      replicas.awaitWhole()
      assert.strictEqual(levelOf(replicas.leader!.membership), level)
    }
  )
})

describe.each([[0, { features: feature.past - 1 }], [4, { features: ownFeatures, level: 4 }]])(
  "a cluster whose log has level %i",
  (_, stored) => {
    it.each([1, 3])("with %i nodes serves calls that were made during its start", (nodes) => {
      const cluster = SimCluster.make({ nodes, stored })
      for (const node of cluster.nodes.values()) node.start()
      cluster.until("the services", () => cluster.ids.every((id) => cluster.node(id).services !== null))
      const calls = cluster.ids.map((id) =>
        cluster.fork(
          id,
          DistKv.use(Effect.fnUntraced(function*(kv) {
            const [lease] = yield* Effect.all([kv.leases.grant({ ttl: 5000 }), kv.set(id, "1", { ttl: 5000 })], {
              concurrency: 2
            })
            const { revision } = yield* kv.txn({ then: [Op.set(`leased/${id}`, "1", { lease: lease.id })] })
            return (yield* kv.get(id, { atRevision: revision })).ttl
          }))
        )
      )
      cluster.until("the answers", () => calls.every((call) => call.pollUnsafe() !== undefined))
      assert.deepStrictEqual(calls.map((call) => call.pollUnsafe()), calls.map(() => Exit.succeed(5000)))
      assert.deepStrictEqual(readLevels(cluster), cluster.ids.map(() => 5))
    })

    it("rises although a voter is down, which then follows", () => {
      const cluster = SimCluster.make({ stored })
      for (const id of ["n1", "n2"]) cluster.node(id).start()
      cluster.run(3000)
      assert.strictEqual(cluster.call("n1", readLevel), 5)
      assert.deepStrictEqual(readUpgrade(cluster), { rollbackTo: "0.9.0", finishesAt: null })
      cluster.node("n3").start()
      assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
    })

    it("rises no further than to level 5 by itself", () => {
      const cluster = SimCluster.make({ stored })
      cluster.network.levels.set(nextLevel)
      cluster.start()
      assert.deepStrictEqual([readLevels(cluster), readUpgrade(cluster)?.rollbackTo], [[5, 5, 5], "0.9.0"])
    })
  }
)

it("a claim without a lease, which clients of 0.9.0 send before a pause, succeeds and changes nothing", () => {
  const cluster = start()
  const nothing = { lease: null, limit: 0, now: 0, maxRunning: 0, suspects: "stop", sole: false, after: [] }
  const claim = DistKv.use((kv) => kv.txn({ claim: { ...nothing, queue: "q/", claimant: "pause" } } as Txn))
  for (const id of cluster.ids) assert.include(cluster.call(id, claim), { succeeded: true, revision: 1 as Revision })
})

describe("an upgraded cluster", () => {
  it.each([1, 3])("with %i nodes rises after 24 hours", (nodes) => {
    const cluster = start(nodes)
    restartAfter(cluster, 48)
    upgradeAll(cluster)
    const upgrade = readUpgrade(cluster)
    assert.strictEqual(upgrade?.rollbackTo, firstReleaseOf(ownLevel))
    assert.isNumber(upgrade?.finishesAt)
    restartAfter(cluster, 23.9)
    assert.deepStrictEqual([cluster.call("n1", readLevel), readUpgrade(cluster)], [ownLevel, upgrade])
    restartAfter(cluster, 0.1)
    assert.deepStrictEqual([cluster.call("n1", readLevel), readUpgrade(cluster)], [nextLevel, undefined])
  })

  it("sends no more reports for that time than a finished one", () => {
    const [during, after] = [false, true].map((finishes) => {
      const cluster = start()
      upgradeAll(cluster)
      if (finishes) cluster.call("n1", finishUpgrade)
      cluster.run(10_000)
      let reports = 0
      cluster.network.filter = ({ message }) => {
        if (message._tag === "LinkReport") reports++
        return "deliver"
      }
      cluster.run(60_000)
      return reports
    })
    assert.closeTo(during!, after!, 2)
  })

  it.each([1, 2, 3])("rises after 24 hours although %i transports tell no levels", (count) => {
    const cluster = start()
    upgradeAll(cluster)
    hideLevels(cluster, count)
    restartAfter(cluster, 24)
    assert.deepStrictEqual(readLevels(cluster), finished)
  })

  it("shows its callers no lease for that time", () => {
    const cluster = start()
    upgradeAll(cluster)
    const [leases, { store }] = cluster.call("n1", DistKv.use((kv) => Effect.all([kv.leases.list(), kv.metrics])))
    assert.deepStrictEqual([leases, store?.leases], [[], 0])
  })

  it.each(["leader", "follower"])("begins its 24 hours anew after an older %s has returned", (role) => {
    const cluster = start()
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    const older = role === "leader" ? cluster.leader()! : findFollower(cluster)
    cluster.network.levels.set(ownLevel, [older])
    cluster.run(1000)
    const newer = cluster.ids.find((id) => id !== older)
    assert.deepStrictEqual(readUpgrade(cluster, newer), { rollbackTo: firstReleaseOf(ownLevel), finishesAt: null })
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    assert.deepStrictEqual(readLevels(cluster), unfinished)
    restartAfter(cluster, 1)
    assert.deepStrictEqual(readLevels(cluster), finished)
  })

  it("rises only to the level of its oldest member", () => {
    const cluster = start()
    cluster.network.levels.set(nextLevel + 1)
    cluster.network.levels.set(nextLevel, ["n3"])
    cluster.run(1000)
    restartAfter(cluster, 48)
    assert.deepStrictEqual(readLevels(cluster), finished)
  })

  it("does not count the time in which it ran one release towards the level of the next", () => {
    const cluster = start()
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    cluster.network.levels.set(nextLevel + 1)
    cluster.run(1000)
    restartAfter(cluster, 23)
    assert.deepStrictEqual(readLevels(cluster), unfinished)
    restartAfter(cluster, 1)
    assert.deepStrictEqual(readLevels(cluster), cluster.ids.map(() => nextLevel + 1))
  })

  it("waits for a member that is away when the 24 hours end", () => {
    const cluster = start()
    upgradeAll(cluster)
    for (const id of cluster.ids) cluster.crash(id)
    cluster.run(25 * hour)
    for (const id of ["n1", "n2"]) cluster.restart(id)
    cluster.run(3000)
    assert.include(cluster.call("n1", Effect.flip(finishUpgrade)).message, "n3 cannot be reached")
    assert.strictEqual(cluster.call("n1", readLevel), ownLevel)
    cluster.restart("n3")
    assert.deepStrictEqual(readLevels(cluster), finished)
  })
})

describe("a wrong clock", () => {
  const moveClock = (cluster: SimCluster, id: string, hours: number): void =>
    cluster.node(id).host!.jumpWallClock(hours * hour)

  const expectFinishAfter = (cluster: SimCluster, hours: number): void => {
    restartAfter(cluster, hours - 0.1)
    assert.strictEqual(cluster.call(cluster.leader()!, readLevel), ownLevel)
    restartAfter(cluster, 0.1)
    assert.strictEqual(cluster.call(cluster.leader()!, readLevel), nextLevel)
  }

  it("does not end the 24 hours if it is the leader's, and jumps ahead", () => {
    const cluster = start()
    upgradeAll(cluster)
    moveClock(cluster, cluster.leader()!, 48)
    assert.deepStrictEqual(readLevels(cluster), unfinished)
    expectFinishAfter(cluster, 24)
  })

  it("does not end them if it is a new leader's, to which nobody has reported yet", () => {
    const cluster = start()
    upgradeAll(cluster)
    const next = findFollower(cluster)
    moveClock(cluster, next, 48)
    cluster.network.filter = ({ message }) => message._tag === "LinkReport" ? "drop" : "deliver"
    cluster.call(next, DistKv.use((kv) => kv.transferLeadership(next)))
    assert.deepStrictEqual([cluster.leader(), readLevels(cluster)], [next, unfinished])
  })

  // fails-with: level-takes-a-report-from-before-the-upgrade
  it("does not date their start back, even if its member leaves", () => {
    const cluster = start()
    const [behind, other] = [cluster.leader()!, findFollower(cluster)]
    moveClock(cluster, behind, -48)
    // The followers report once more before their upgrade.
    cluster.run(5000)
    upgradeAll(cluster)
    assert.deepStrictEqual([cluster.leader(), typeof readUpgrade(cluster)?.finishesAt], [behind, "number"])
    cluster.node(behind).onEnd = () => {}
    cluster.call(other, DistKv.use((kv) => kv.members.remove(behind)))
    cluster.run(3000)
    assert.strictEqual(cluster.call(other, readLevel), ownLevel)
  })

  it("lengthens them by its error", () => {
    const cluster = start(3, { clocks: (id) => ({ wallOffsetMs: id === "n2" ? -5 * hour : 0 }) })
    upgradeAll(cluster)
    expectFinishAfter(cluster, 29)
  })

  it("does not keep a caller from finishing", () => {
    const cluster = start()
    moveClock(cluster, findFollower(cluster), -1000)
    upgradeAll(cluster)
    assert.strictEqual(cluster.call("n1", Effect.andThen(finishUpgrade, readLevel)), nextLevel)
  })

  it("that was far ahead lets them begin anew once it is corrected", () => {
    const cluster = start()
    const ahead = findFollower(cluster)
    moveClock(cluster, ahead, 1000)
    upgradeAll(cluster)
    moveClock(cluster, ahead, -1000)
    cluster.run(10_000)
    expectFinishAfter(cluster, 24)
  })
})

describe("after the finish, a node of the previous release", () => {
  const startFinished = (nodes = 3): SimCluster => {
    const cluster = start(nodes)
    upgradeAll(cluster)
    cluster.call("n1", finishUpgrade)
    cluster.run(1000)
    return cluster
  }

  const expectStop = (cluster: SimCluster, id: string, message: string): void => {
    const node = cluster.node(id)
    cluster.until(`the stop of ${id}`, () => node.condition === "stopped")
    assert.include(Cause.pretty(node.failure!), message)
  }

  const makeOlder = (cluster: SimCluster, id: string): void => {
    cluster.node(id).onEnd = () => {}
    cluster.network.levels.set(ownLevel, [id])
  }

  it("does not start", () => {
    const cluster = startFinished(1)
    cluster.close("n1")
    makeOlder(cluster, "n1")
    cluster.restart("n1")
    expectStop(cluster, "n1", `does not support (level ${nextLevel})`)
  })

  it("is not admitted", () => {
    const cluster = startFinished()
    cluster.addNode("n4", "await").start()
    makeOlder(cluster, "n4")
    cluster.run(100)
    const join = DistKv.use((kv) => Effect.flip(kv.join(cluster.node("n2").address)))
    assert.include(cluster.call("n4", join).message, `it does not support level ${nextLevel}`)
    assert.isFalse(cluster.isMember("n4"))
  })

  it("gets no vote", () => {
    const cluster = startFinished()
    const [leader, older] = [cluster.leader()!, findFollower(cluster)]
    cluster.call(leader, DistKv.use((kv) => kv.members.demote(older)))
    cluster.converge()
    makeOlder(cluster, older)
    // The entry that would stop it is late.
    cluster.network.filter = ({ message, to }) =>
      to === older && message._tag === "AppendRequest" && message.entries.length > 0 ? "hold" : "deliver"
    cluster.exit(leader, DistKv.use((kv) => kv.members.promote(older)))
    const members = cluster.call(leader, DistKv.use((kv) => kv.members.list))
    assert.strictEqual(members.find(({ id }) => id === older)?.standing, "learner")
  })

  it("stops even if it holds the membership already, as after a snapshot", () => {
    const cluster = startFinished()
    cluster.converge()
    const older = findFollower(cluster)
    makeOlder(cluster, older)
    expectStop(cluster, older, `does not support (level ${nextLevel})`)
  })
})

describe("the finish", () => {
  it("raises the level, also through a follower", () => {
    const cluster = start()
    upgradeAll(cluster)
    assert.deepStrictEqual(readLevels(cluster), unfinished)
    assert.strictEqual(cluster.call(findFollower(cluster), Effect.andThen(finishUpgrade, readLevel)), nextLevel)
    assert.deepStrictEqual(readLevels(cluster), finished)
    assert.isUndefined(readUpgrade(cluster))
  })

  it.each(["leader", "follower"])("names an older %s, and changes nothing", (role) => {
    const cluster = start()
    upgradeAll(cluster)
    const older = role === "leader" ? cluster.leader()! : findFollower(cluster)
    cluster.network.levels.set(ownLevel, [older])
    for (const id of cluster.ids.filter((one) => one !== older)) {
      assert.include(cluster.call(id, Effect.flip(finishUpgrade)).message, `${older} must be upgraded`)
    }
    assert.deepStrictEqual(readLevels(cluster), unfinished)
  })

  it("relies on the followers' reports if the transport tells no levels", () => {
    const cluster = SimCluster.make()
    hideLevels(cluster, 3)
    cluster.start()
    const [leader, follower] = [cluster.leader()!, findFollower(cluster)]
    cluster.network.levels.set(nextLevel, cluster.ids.filter((id) => id !== follower))
    cluster.run(1000)
    assert.include(cluster.call(leader, Effect.flip(finishUpgrade)).message, `${follower} must be upgraded`)
    upgradeAll(cluster)
    cluster.call(follower, finishUpgrade)
    assert.deepStrictEqual(readLevels(cluster), finished)
  })

  it("does not count as long as its entry is not committed", () => {
    const cluster = start()
    upgradeAll(cluster)
    const leader = cluster.leader()!
    cluster.network.filter = ({ message }) => message._tag === "AppendReply" ? "drop" : "deliver"
    const entries = cluster.view.node(leader).log.length
    cluster.fork(leader, Effect.ignore(finishUpgrade))
    cluster.run(100)
    assert.isAbove(cluster.view.node(leader).configs.at(-1)!, entries)
    assert.deepStrictEqual(cluster.ids.map((id) => cluster.call(id, readLevel)), unfinished)
  })
})
