/**
 * When a replica gives up its directory. Worlds with one seed make equal disks, and only their meetings are connected.
 */
import { type SimNode, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Cause, Context, Effect } from "effect"
import { SetsAside } from "../../src/replicas/Outdated.ts"
import { followerOf, waitingOf, wholeCluster } from "./worlds.ts"

const asksToBeEmptied = "has to start again with an empty directory"

const makeCluster = (setsAside: boolean) =>
  wholeCluster(3, { checksRaft: false, services: () => Context.make(SetsAside, setsAside) })

const describeEnd = ({ failure }: SimNode): string => Cause.pretty(failure ?? Cause.empty)

/** A cluster whose follower was told that it has lost entries. */
const refuseFollower = (setsAside: boolean) => {
  const replicas = makeCluster(setsAside)
  const node = replicas.node(followerOf(replicas))
  replicas.close(node.id)
  node.onEnd = () => {}
  node.disk.identity = { ...node.disk.identity!, refused: "rolledBack" }
  node.start()
  return { replicas, node }
}

it.each([true, false])("a replica that is refused as rolled back stops if it can be set aside: %s", (setsAside) => {
  const { node, replicas } = refuseFollower(setsAside)
  replicas.run(8 * T)
  assert.strictEqual(describeEnd(node).includes(asksToBeEmptied), setsAside)
})

it("a refused replica keeps its directory while the others have no quorum", () => {
  const { node, replicas } = refuseFollower(true)
  replicas.lose(replicas.voters.find((id) => id !== node.id && id !== replicas.leader!.id)!)
  replicas.run(12 * T)
  assert.isTrue(node.isRunning, "I87")
  assert.include(waitingOf(replicas, node.id), "Once the cluster has a leader without it")
})

it.each([true, false])("the clone of a voter stops, and the original does not; set aside: %s", (setsAside) => {
  const [real, copied] = [makeCluster(setsAside), makeCluster(setsAside)]
  const clone = copied.node(followerOf(copied))
  copied.close("r1", "r2", "r3")
  // The number of a run decides its random numbers.
  Object.assign(clone, { runs: 100, address: "10.1.0.1:7000", onEnd: () => {} })
  for (const { network } of [real, copied]) {
    network.neighbours = [real.network, copied.network]
    network.resolve = () => Effect.succeed([...real.all, clone].map(({ address }) => address))
  }
  clone.start()
  for (let passed = 0; passed < 2 * T; passed += 5) for (const world of [real, copied]) world.run(5)
  assert.include(describeEnd(clone), "is a copy of that of the replica at")
  assert.strictEqual(describeEnd(clone).includes(asksToBeEmptied), setsAside)
  assert.isTrue(real.isWhole(), "I87")
})
