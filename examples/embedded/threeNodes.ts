/**
 * A cluster of three nodes in one process: the same code as in production, with network and disks in memory.
 *
 * Use it to test a service on a cluster without ports, keys or files.
 */
import { awaitReady, DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "distkv"
import { Context, Effect, Layer } from "effect"

const peers = ["n1.memory:1", "n2.memory:1", "n3.memory:1"]

/** One of three identical replicas. `Layer.fresh` gives each its own disks. */
const node = (address: string) =>
  Layer.fresh(
    DistKvLayer({ start: { peers }, electionTimeout: "150 millis", heartbeat: "30 millis" }).pipe(
      Layer.provide([MemoryTransport.layer({ address }), MemoryLogStore.layer, MemoryStateStore.layer])
    )
  )

/** The `DistKv` services of three nodes on one network, once all are ready. The nodes close with the scope. */
export const threeNodes = Effect.gen(function*() {
  const network = Layer.succeedContext(yield* Layer.build(MemoryTransport.network))
  const nodes = yield* Effect.forEach(peers, (address) => Layer.build(Layer.provide(node(address), network)))
  for (const context of nodes) yield* Effect.provideContext(awaitReady(), context)
  return nodes.map((context) => Context.get(context, DistKv))
})
