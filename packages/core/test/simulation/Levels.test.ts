/** I140: which level a cluster has, and when it rises. */
import { DistKv, ownFeatures, type UpgradeStatus } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { atLevel, finishUpgrade, setLevel } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { feature } from "../../src/domain/Features.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"

const readLevel = DistKv.useSync((kv) => findNodeCalls(kv)!.readLevel())

const readLevels = (cluster: SimCluster): ReadonlyArray<number> => {
  cluster.run(1000)
  return cluster.ids.map((id) => cluster.call(id, readLevel))
}

const readUpgrade = (cluster: SimCluster, id = "n1"): UpgradeStatus | undefined =>
  cluster.call(id, DistKv.use((kv) => kv.status)).upgrade

const startAt = (level: number, nodes = 3): SimCluster => {
  const features = level === 0 ? ownFeatures & ~feature.level : ownFeatures
  const cluster = SimCluster.make({ nodes, features, ...atLevel(Math.max(1, level)) })
  cluster.start()
  return cluster
}

const upgradeAll = (cluster: SimCluster): void => {
  cluster.network.announced = ownFeatures
  setLevel(cluster, 2)
  cluster.run(1000)
}

const findFollower = (cluster: SimCluster): string => cluster.ids.find((id) => id !== cluster.leader())!

describe("a new cluster", () => {
  it.each(["founded", "joined"] as const)("that is %s has level 2 at once", (begin) => {
    const cluster = SimCluster.make({ begin })
    cluster.start()
    assert.deepStrictEqual(readLevels(cluster), [2, 2, 2])
    assert.isUndefined(readUpgrade(cluster))
  })
})

describe("the finish", () => {
  it.each([0, 1])("raises a cluster of level %i to 2, also through a follower", (level) => {
    const cluster = startAt(level)
    upgradeAll(cluster)
    assert.deepStrictEqual(readLevels(cluster), [level, level, level])
    assert.strictEqual(cluster.call(findFollower(cluster), Effect.andThen(finishUpgrade, readLevel)), 2)
    assert.deepStrictEqual(readLevels(cluster), [2, 2, 2])
    assert.isUndefined(readUpgrade(cluster))
  })

  it.each(["leader", "follower"])("names a %s of level 1, and changes nothing", (role) => {
    const cluster = startAt(1)
    upgradeAll(cluster)
    const older = role === "leader" ? cluster.leader()! : findFollower(cluster)
    setLevel(cluster, 1, [older])
    cluster.network.filter = ({ message, to }) => {
      assert.isFalse(to === older && message._tag === "AdminRequest", "0.5.0 would close the connection")
      return "deliver"
    }
    for (const id of cluster.ids.filter((one) => one !== older)) {
      assert.match(cluster.call(id, Effect.flip(finishUpgrade)).message, new RegExp(`${older} .*upgrade`))
    }
    assert.deepStrictEqual(readLevels(cluster), [1, 1, 1])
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
