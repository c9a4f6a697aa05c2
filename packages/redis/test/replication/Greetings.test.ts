/** What a replica has answered itself holds through any change of owner (I213). */
import { assert, it } from "vitest"
import { RemoteClient } from "../../src/connections/RemoteClient.ts"
import { beginCluster } from "../simulation/RedisCluster.ts"

const changes: Readonly<Record<string, (scene: ReturnType<typeof beginCluster>) => void>> = {
  "hands over": ({ cluster, owner, third }) => void cluster.store(owner, (kv) => kv.transferLeadership(third)),
  "retracts a batch": ({ cluster, sim, third }) => {
    const loads = cluster.calls.reset!
    cluster.refusesPieces = true
    cluster.connect(third).send("SET a 1")
    sim.until("a retracted batch", () => cluster.calls.reset! > loads)
    cluster.refusesPieces = false
  },
  "crashes": ({ owner, sim }) => sim.crash(owner)
}

it.for(Object.entries(changes))("a greeting holds if the owner %s before it has heard of it", ([, change]) => {
  const scene = beginCluster()
  const { cluster, other, sim } = scene
  const client = cluster.connect(other)
  cluster.ask(client, "SELECT 1", "CLIENT SETNAME old")
  sim.run(200)
  cluster.lanes.deaf.add(other)
  change(scene)
  sim.run(600)
  cluster.ask(client, "SELECT 3", "HELLO 3 SETNAME new")
  client.send("CLIENT INFO")
  cluster.lanes.deaf.clear()
  sim.until("the reply", () => client.replies.length > 0)
  assert.match(client.replies[0] as string, /name=new .* db=3 .* resp=3/)
})

it("a replica takes the state of a Goodbye only for a client that an owner has answered", () => {
  const client = new RemoteClient(1, {}, { post: () => {}, takesRequests: () => true })
  client.greet({ database: 3, name: "new", protocol: 3 })
  client.add(["MULTI"])
  client.takeState({ database: 0, name: "", protocol: 2 })
  assert.include(client.state.read(), { database: 3, name: "new", protocol: 3 })
  client.takeOutput({ _tag: "Output", id: 1, texts: ["+OK\r\n"], answered: 1 })
  client.takeState({ database: 3, transaction: { requests: [], refused: false } })
  assert.isDefined(client.state.read().transaction)
})
