/** I140: which level a cluster has, and when it rises. */
import { DistKv, ownFeatures, type Status, type Txn } from "@distkv/core"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { atLevel, finishUpgrade, ReplicaWorld, setLevel } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import { makeUpgradeClaim } from "../../src/domain/calls/UpgradeRequest.ts"
import { feature } from "../../src/domain/Features.ts"
import { levelOf } from "../../src/domain/Membership.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"

const readLevel = DistKv.useSync((kv) => findNodeCalls(kv)!.readLevel())

const readLevels = (cluster: SimCluster): ReadonlyArray<number> => {
  cluster.run(1000)
  return cluster.ids.map((id) => cluster.call(id, readLevel))
}

const readUpgrade = (cluster: SimCluster, id = "n1"): Status["upgrade"] =>
  cluster.call(id, DistKv.use((kv) => kv.status)).upgrade

const startAt = (level: number, nodes = 3, options: SimClusterOptions = {}): SimCluster => {
  const features = level === 0 ? ownFeatures & ~feature.level : ownFeatures
  const cluster = SimCluster.make({ nodes, features, ...options, ...atLevel(Math.max(1, level)) })
  cluster.start()
  return cluster
}

const upgradeAll = (cluster: SimCluster): void => {
  cluster.network.announced = ownFeatures
  setLevel(cluster, 5)
  cluster.run(1000)
}

/** The transports of so many starts tell no levels, like one that was written for an earlier release. */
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

const releases = ["0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"]

const olderMembers = [1, 2, 3, 4].flatMap((level) => [["leader", level], ["follower", level]] as const)

const hour = 3_600_000

/** All nodes are down for so long. */
const restartAfter = (cluster: SimCluster, hours: number): void => {
  for (const id of cluster.ids) cluster.crash(id)
  cluster.run(hours * hour)
  for (const id of cluster.ids) cluster.restart(id)
  cluster.run(3000)
}

describe("a new cluster", () => {
  it.each(["founded", "joined"] as const)("that is %s has level 5 at once", (begin) => {
    const cluster = SimCluster.make({ begin })
    cluster.start()
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
    assert.isUndefined(readUpgrade(cluster))
  })

  it.each([[5, []], [4, ["r2"]], [3, ["r2"]], [2, ["r2"]], [1, ["r1"]], [1, ["r3"]]])(
    "of replicas has level %i if that is the level of %j",
    (level, older) => {
      const replicas = new ReplicaWorld()
      setLevel(replicas, level, older)
      replicas.add(3)
      replicas.awaitWhole()
      assert.strictEqual(levelOf(replicas.leader!.membership), level)
    }
  )
})

describe("an upgraded cluster", () => {
  it.each([[4, 3], [3, 3], [2, 1], [2, 3], [1, 1], [1, 3], [0, 3]])(
    "of level %i with %i nodes rises after 24 hours",
    (level, nodes) => {
      const cluster = startAt(level, nodes)
      restartAfter(cluster, 48)
      upgradeAll(cluster)
      const upgrade = readUpgrade(cluster)
      assert.strictEqual(upgrade?.rollbackTo, releases[level])
      assert.isNumber(upgrade?.finishesAt)
      restartAfter(cluster, 23.9)
      assert.deepStrictEqual([cluster.call("n1", readLevel), readUpgrade(cluster)], [level, upgrade])
      restartAfter(cluster, 0.1)
      assert.deepStrictEqual([cluster.call("n1", readLevel), readUpgrade(cluster)], [5, undefined])
    }
  )

  it("sends no more reports for that time than a finished one", () => {
    const [unfinished, finished] = [startAt(2), startAt(5)].map((cluster) => {
      upgradeAll(cluster)
      cluster.run(10_000)
      let reports = 0
      cluster.network.filter = ({ message }) => {
        if (message._tag === "LinkReport") reports++
        return "deliver"
      }
      cluster.run(60_000)
      return reports
    })
    assert.closeTo(unfinished!, finished!, 2)
  })

  it.each([1, 2])("tells a leader of level %i no clock, at which that would close the connection", (level) => {
    const cluster = startAt(level)
    const clocks = new Set<number | undefined>()
    cluster.network.filter = ({ message }) => {
      if (message._tag === "LinkReport") clocks.add(message.upgradeWallMs)
      return "deliver"
    }
    setLevel(cluster, 5, cluster.ids.filter((id) => id !== cluster.leader()))
    cluster.run(5000)
    assert.deepStrictEqual([...clocks], [undefined])
  })

  it.each([1, 2, 3])("rises after 24 hours although %i transports tell no levels", (count) => {
    const cluster = startAt(2)
    upgradeAll(cluster)
    hideLevels(cluster, count)
    restartAfter(cluster, 24)
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
  })

  it("shows its callers no lease for that time", () => {
    const cluster = startAt(1)
    upgradeAll(cluster)
    const [leases, { store }] = cluster.call("n1", DistKv.use((kv) => Effect.all([kv.leases.list(), kv.metrics])))
    assert.deepStrictEqual([leases, store?.leases], [[], 0])
  })

  it.each(olderMembers)("begins its 24 hours anew after a %s of level %i has returned", (role, level) => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    const older = role === "leader" ? cluster.leader()! : findFollower(cluster)
    setLevel(cluster, level, [older])
    cluster.run(1000)
    const newer = cluster.ids.find((id) => id !== older)
    assert.deepStrictEqual(readUpgrade(cluster, newer), { rollbackTo: releases[level]!, finishesAt: null })
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    assert.deepStrictEqual(readLevels(cluster), [level, level, level])
    restartAfter(cluster, 1)
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
  })

  it("of level 1 rises only to level 2 while a member of 0.6.0 is left", () => {
    const cluster = startAt(1)
    setLevel(cluster, 5)
    setLevel(cluster, 2, ["n3"])
    cluster.run(1000)
    restartAfter(cluster, 48)
    assert.deepStrictEqual(readLevels(cluster), [2, 2, 2])
    assert.deepStrictEqual(readUpgrade(cluster), { rollbackTo: "0.6.0", finishesAt: null })
  })

  it("does not count the time in which it ran 0.6.0 towards level 5", () => {
    const cluster = startAt(1)
    setLevel(cluster, 2)
    cluster.run(1000)
    restartAfter(cluster, 23)
    upgradeAll(cluster)
    restartAfter(cluster, 23)
    assert.deepStrictEqual(readLevels(cluster), [1, 1, 1])
    restartAfter(cluster, 1)
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
  })

  it("waits for a member that is away when the 24 hours end", () => {
    const cluster = startAt(1)
    upgradeAll(cluster)
    for (const id of cluster.ids) cluster.crash(id)
    cluster.run(25 * hour)
    for (const id of ["n1", "n2"]) cluster.restart(id)
    cluster.run(3000)
    assert.include(cluster.call("n1", Effect.flip(finishUpgrade)).message, "n3 cannot be reached")
    assert.strictEqual(cluster.call("n1", readLevel), 1)
    cluster.restart("n3")
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
  })

  it("keeps its way back to 0.5.0 when a call finishes level 1", () => {
    const cluster = startAt(0)
    upgradeAll(cluster)
    cluster.call("n1", DistKv.use((kv) => kv.txn({ claim: makeUpgradeClaim("q/", "pause") } as Txn)))
    assert.deepStrictEqual(readLevels(cluster), [1, 1, 1])
    assert.strictEqual(readUpgrade(cluster)?.rollbackTo, "0.5.0")
    assert.isNumber(readUpgrade(cluster)?.finishesAt)
  })
})

describe.each([0, 1, 2])("a wrong clock in a cluster of level %i", (level) => {
  const moveClock = (cluster: SimCluster, id: string, hours: number): void =>
    cluster.node(id).host!.jumpWallClock(hours * hour)

  const expectFinishAfter = (cluster: SimCluster, hours: number): void => {
    restartAfter(cluster, hours - 0.1)
    assert.strictEqual(cluster.call(cluster.leader()!, readLevel), level)
    restartAfter(cluster, 0.1)
    assert.strictEqual(cluster.call(cluster.leader()!, readLevel), 5)
  }

  it("does not end the 24 hours if it is the leader's, and jumps ahead", () => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    moveClock(cluster, cluster.leader()!, 48)
    assert.deepStrictEqual(readLevels(cluster), [level, level, level])
    expectFinishAfter(cluster, 24)
  })

  it("does not end them if it is a new leader's, to which nobody has reported yet", () => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    const next = findFollower(cluster)
    moveClock(cluster, next, 48)
    cluster.network.filter = ({ message }) => message._tag === "LinkReport" ? "drop" : "deliver"
    cluster.call(next, DistKv.use((kv) => kv.transferLeadership(next)))
    assert.deepStrictEqual([cluster.leader(), readLevels(cluster)], [next, [level, level, level]])
  })

  it("does not date their start back, even if its member leaves", () => {
    const cluster = startAt(level)
    const [behind, other] = [cluster.leader()!, findFollower(cluster)]
    moveClock(cluster, behind, -48)
    upgradeAll(cluster)
    assert.deepStrictEqual([cluster.leader(), typeof readUpgrade(cluster)?.finishesAt], [behind, "number"])
    cluster.node(behind).onEnd = () => {}
    cluster.call(other, DistKv.use((kv) => kv.members.remove(behind)))
    cluster.run(3000)
    assert.strictEqual(cluster.call(other, readLevel), level)
  })

  it("lengthens them by its error", () => {
    const cluster = startAt(level, 3, { clocks: (id) => ({ wallOffsetMs: id === "n2" ? -5 * hour : 0 }) })
    upgradeAll(cluster)
    expectFinishAfter(cluster, 29)
  })

  it("does not keep a caller from finishing", () => {
    const cluster = startAt(level)
    moveClock(cluster, findFollower(cluster), -1000)
    upgradeAll(cluster)
    assert.strictEqual(cluster.call("n1", Effect.andThen(finishUpgrade, readLevel)), 5)
  })

  it("that was far ahead lets them begin anew once it is corrected", () => {
    const cluster = startAt(level)
    const ahead = findFollower(cluster)
    moveClock(cluster, ahead, 1000)
    upgradeAll(cluster)
    moveClock(cluster, ahead, -1000)
    cluster.run(10_000)
    expectFinishAfter(cluster, 24)
  })
})

describe.each([1, 2, 3, 4])("in a cluster of level 5, a node of level %i", (level) => {
  const expectStop = (cluster: SimCluster, id: string, message: string): void => {
    const node = cluster.node(id)
    cluster.until(`the stop of ${id}`, () => node.condition === "stopped")
    assert.include(Cause.pretty(node.failure!), message)
  }

  const makeOlder = (cluster: SimCluster, id: string): void => {
    cluster.node(id).onEnd = () => {}
    setLevel(cluster, level, [id])
  }

  it("does not start", () => {
    const cluster = startAt(5, 1)
    cluster.close("n1")
    makeOlder(cluster, "n1")
    cluster.restart("n1")
    expectStop(cluster, "n1", "does not support (level 5)")
  })

  it("is not admitted", () => {
    const cluster = startAt(5)
    cluster.addNode("n4", "await").start()
    makeOlder(cluster, "n4")
    cluster.run(100)
    const join = DistKv.use((kv) => Effect.flip(kv.join(cluster.node("n2").address)))
    assert.include(cluster.call("n4", join).message, "it does not support level 5")
    assert.isFalse(cluster.isMember("n4"))
  })

  it("gets no vote", () => {
    const cluster = startAt(5)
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
    const cluster = startAt(5)
    cluster.converge()
    const older = findFollower(cluster)
    makeOlder(cluster, older)
    expectStop(cluster, older, "does not support (level 5)")
  })
})

describe("the finish", () => {
  it.each([0, 1, 2, 3, 4])("raises a cluster of level %i to 5, also through a follower", (level) => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    assert.deepStrictEqual(readLevels(cluster), [level, level, level])
    assert.strictEqual(cluster.call(findFollower(cluster), Effect.andThen(finishUpgrade, readLevel)), 5)
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
    assert.isUndefined(readUpgrade(cluster))
  })

  it.each(olderMembers)("names a %s of level %i, and changes nothing", (role, level) => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    const older = role === "leader" ? cluster.leader()! : findFollower(cluster)
    setLevel(cluster, level, [older])
    cluster.network.filter = ({ message, to }) => {
      assert.isFalse(level === 1 && to === older && message._tag === "AdminRequest", "0.5.0 would close the connection")
      return "deliver"
    }
    for (const id of cluster.ids.filter((one) => one !== older)) {
      assert.match(cluster.call(id, Effect.flip(finishUpgrade)).message, new RegExp(`${older} .*upgrade`))
    }
    assert.deepStrictEqual(readLevels(cluster), [level, level, level])
  })

  it("needs the leader if the transport tells no levels, and relies on the followers' reports", () => {
    const cluster = SimCluster.make(atLevel(1))
    hideLevels(cluster, 3)
    cluster.start()
    const [leader, follower] = [cluster.leader()!, findFollower(cluster)]
    setLevel(cluster, 5, cluster.ids.filter((id) => id !== follower))
    cluster.run(1000)
    assert.include(cluster.call(leader, Effect.flip(finishUpgrade)).message, `${follower} must be upgraded`)
    upgradeAll(cluster)
    assert.include(cluster.call(follower, Effect.flip(finishUpgrade)).message, "send the request to that node")
    cluster.call(leader, finishUpgrade)
    assert.deepStrictEqual(readLevels(cluster), [5, 5, 5])
  })

  it("does not count as long as its entry is not committed", () => {
    const cluster = startAt(1)
    upgradeAll(cluster)
    const leader = cluster.leader()!
    cluster.network.filter = ({ message }) => message._tag === "AppendReply" ? "drop" : "deliver"
    const entries = cluster.view.node(leader).log.length
    cluster.fork(leader, Effect.ignore(finishUpgrade))
    cluster.run(100)
    assert.isAbove(cluster.view.node(leader).configs.at(-1)!, entries)
    assert.deepStrictEqual(cluster.ids.map((id) => cluster.call(id, readLevel)), [1, 1, 1])
  })
})
