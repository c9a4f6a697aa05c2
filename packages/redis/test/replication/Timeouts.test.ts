/** No owner gets a request after its client has given up (I217). */
import { Effect } from "effect"
import { assert, it } from "vitest"
import { beginCluster, permit } from "../simulation/RedisCluster.ts"

const begin = () => {
  const scene = beginCluster({ settings: { electionTimeout: 1000 } })
  const client = scene.cluster.connect(scene.other)
  scene.cluster.ask(client, "SET a 1")
  return { ...scene, client }
}

it.for(
  [
    ["was killed before the request", "crash", 200],
    ["was killed with the request", "crash", 0],
    ["is frozen, and still seems connected", "pause", 0]
  ] as const
)("only the retry of a client that has timed out runs, if the owner %s", ([, fault, delayMs]) => {
  const { client, cluster, other, owner, sim } = begin()
  // An early election would serve the first client before it gives up.
  sim.network.silentLinks.isReported = delayMs === 0
  sim[fault](owner)
  sim.run(delayMs)
  client.send("RPUSH jobs first", "MULTI", "RPUSH jobs second", "EXEC")
  sim.run(160)
  assert.isEmpty(client.replies)
  client.connection.endInput()
  cluster.ask(other, "RPUSH jobs retry")
  sim.converge()
  assert.deepStrictEqual(cluster.ask(other, "LRANGE jobs 0 -1"), [["retry"]])
  assert.isTrue(client.isClosed)
})

it.for([[0, "1"], [500, null]] as const)(
  "a client that leaves %i ms into a slow login has written %s",
  ([ms, value]) => {
    const { cluster, other, sim } = begin()
    const client = cluster.connect(other, () => Effect.delay(Effect.succeed(permit), 1000)).send("INCR n")
    sim.run(ms)
    client.connection.endInput()
    sim.run(2000)
    assert.deepStrictEqual(cluster.ask(other, "GET n"), [value])
  }
)

it("a client that writes and ends its input at once is served by the next owner", () => {
  const { client, owner, sim } = begin()
  sim.run(1000)
  sim.crash(owner)
  client.send("INCR a")
  sim.run(1)
  client.connection.endInput()
  sim.until("its end", () => client.isClosed)
  assert.deepStrictEqual(client.replies, [2])
})

it("so is a client that has waited for long when its node shuts down", () => {
  const { client, cluster, other, sim } = begin()
  cluster.lanes.deaf.add(other)
  client.send("INCR a")
  sim.run(500)
  sim.node(other).close()
  sim.run(500)
  cluster.lanes.reset(other)
  cluster.lanes.deaf.clear()
  sim.until("its end", () => client.isClosed)
  assert.deepStrictEqual(client.replies, [2])
})
