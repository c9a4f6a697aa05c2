/** Watches that begin or resume beyond the revision of their node. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import type { ServedWatch } from "../../src/DirectCalls.ts"
import { DistKv, type WatchOptions } from "../../src/DistKv.ts"
import { backendFor } from "../../src/service/backend/Backend.ts"

type Service = DistKv["Service"]

const services: Readonly<Record<string, (kv: Service) => Service>> = {
  "a node's service": (kv) => kv,
  "a wrapped service": (kv) => ({ ...kv })
}

for (const [name, wrap] of Object.entries(services)) {
  /** The list gets each message as text, and the tag of a failure. */
  const watch = (cluster: SimCluster, id: string, options: WatchOptions, served: ServedWatch = {}) => {
    const seen: Array<string> = []
    cluster.fork(
      id,
      DistKv.use((kv) =>
        backendFor(wrap(kv), Effect.runFork).watch({ key: "k" }, options, served).pipe(
          Stream.runForEach(({ _tag, revision }) => Effect.sync(() => void seen.push(`${_tag} ${revision}`))),
          Effect.catch(({ _tag }) => Effect.sync(() => void seen.push(_tag)))
        )
      )
    )
    return seen
  }
  const resume = (cluster: SimCluster, id: string, resumedAt: number) =>
    watch(cluster, id, { sinceRevision: resumedAt + 1 }, { resumedAt })

  describe(`a watch of ${name}`, () => {
    it("is refused if it resumes at a revision that the cluster has not reached", () => {
      const cluster = SimCluster.make({ nodes: 3 })
      const { revision } = cluster.call(leaderOf(cluster), set("k", "1"))
      cluster.converge()
      for (const id of cluster.ids) {
        const [beyond, present] = [resume(cluster, id, revision + 1), resume(cluster, id, revision)]
        cluster.run(500)
        assert.deepStrictEqual([beyond, present], [["Compacted"], [`Started ${revision}`]])
      }
    })

    it("resumes on a follower that lags behind", () => {
      const cluster = SimCluster.make({ nodes: 3 })
      const leader = leaderOf(cluster)
      const [follower] = followersOf(cluster)
      cluster.isolate(follower)
      const { revision } = cluster.call(leader, set("k", "1"))
      const seen = resume(cluster, follower, revision)
      cluster.run(200)
      cluster.heal()
      cluster.until("the watch begins", () => seen.length > 0)
      cluster.call(leader, set("k", "2"))
      cluster.run(500)
      assert.deepStrictEqual(seen, [`Started ${revision}`, `Changes ${revision + 1}`])
    })

    it("may begin in the future, and its progress stays at the node's revision", () => {
      const cluster = SimCluster.make({ nodes: 1 })
      const leader = leaderOf(cluster)
      const { revision } = cluster.call(leader, set("k", "0"))
      const seen = watch(cluster, leader, { sinceRevision: revision + 2, progress: 100 })
      for (const value of ["1", "2"]) {
        cluster.run(150)
        cluster.call(leader, set("k", value))
      }
      cluster.run(10)
      assert.deepStrictEqual([...new Set(seen)], [
        `Started ${revision}`,
        `Progress ${revision}`,
        `Progress ${revision + 1}`,
        `Changes ${revision + 2}`
      ])
    })
  })
}
