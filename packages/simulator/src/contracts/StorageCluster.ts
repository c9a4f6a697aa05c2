/** The contract tests that run whole nodes on a storage, with a network in memory. */
import { type LogStore, MemoryTransport, type StateStore } from "@distkv/core"
import { Effect, Layer, type Scope } from "effect"
import type { DistKvLaw } from "../laws/DistKvLaw.ts"
import { distKvLaws, singleNodeLaws } from "../laws/DistKvLaws.ts"
import { expectEqual } from "../laws/StoreLaw.ts"
import {
  addNode,
  awaitNode,
  expectReplication,
  type Node,
  patiently,
  type Ports,
  startCluster,
  startNode
} from "./Cluster.ts"
import { type ContractTest, temporaryDirectory } from "./ContractTest.ts"

type StorageLayer = (directory: string) => Layer.Layer<LogStore | StateStore, unknown>
type Check = Effect.fn.Return<void, unknown, Scope.Scope>

/** Each can be built again, with the same address and data. */
const makePorts = Effect.fnUntraced(function*(
  layer: StorageLayer,
  count: number
): Effect.fn.Return<ReadonlyArray<Ports>, never, Scope.Scope> {
  const network = Layer.succeedContext(yield* Layer.build(MemoryTransport.network))
  return (yield* Effect.replicateEffect(temporaryDirectory, count)).map((directory, i) =>
    Layer.merge(
      Layer.suspend(() => layer(directory)),
      Layer.provide(MemoryTransport.layer({ address: `n${i + 1}.memory:1` }), network)
    )
  )
})

const checkService = Effect.fnUntraced(function*(layer: StorageLayer, law: DistKvLaw): Check {
  const nodes = yield* startCluster(yield* makePorts(layer, singleNodeLaws.includes(law) ? 1 : 3))
  // The leader would still serve if the storage of one follower failed.
  yield* Effect.raceAllFirst([
    law.check(nodes[0]),
    ...nodes.map(({ stopped }) => Effect.andThen(stopped, Effect.never))
  ])
})

const writeSamples = Effect.fnUntraced(function*(kv: Node): Check {
  const { id } = yield* kv.leases.grant({ ttl: "1 hour" }, patiently)
  yield* kv.set("leased", "1", { lease: id, ...patiently })
  yield* kv.set("timed", "1", { ttl: "1 hour", ...patiently })
  for (let i = 0; i < 20; i++) yield* kv.set(`key${i % 7}`, `${i}`, patiently)
  yield* kv.delete("key0", patiently)
})

const readSamples = Effect.fnUntraced(function*(kv: Node): Effect.fn.Return<unknown, unknown> {
  const { entries } = yield* kv.list(patiently)
  const { ttl } = yield* kv.leases.get((yield* kv.get("leased", patiently)).leaseId!, patiently)
  return { ttl, entries: entries.map((entry) => ({ ...entry, expiresInMs: entry.expiresInMs !== undefined })) }
})

const checkRestart = Effect.fnUntraced(function*(layer: StorageLayer): Check {
  const ports = yield* makePorts(layer, 3)
  const before = yield* Effect.scoped(
    Effect.flatMap(startCluster(ports), ([leader]) => Effect.andThen(writeSamples(leader), readSamples(leader)))
  )
  const nodes = yield* Effect.forEach(ports, (one) => startNode(one))
  for (const node of nodes) yield* expectEqual("the data", yield* readSamples(node), before)
  yield* expectReplication(nodes)
})

const checkSnapshot = Effect.fnUntraced(function*(layer: StorageLayer): Check {
  const [late, ...ports] = yield* makePorts(layer, 3)
  const [leader] = yield* startCluster(ports, { limits: { logEntries: 1 } })
  yield* writeSamples(leader)
  // The samples took more entries than this, so the beginning of the log is then gone.
  while ((yield* leader.metrics).logEntries > 20) yield* Effect.delay(leader.set("filler", "", patiently), 50)
  const expected = yield* readSamples(leader)
  yield* Effect.scoped(Effect.gen(function*() {
    const node = yield* addNode(leader, late!)
    yield* expectEqual("the data", yield* readSamples(node), expected)
    yield* expectEqual("a snapshot was installed", (yield* node.metrics).snapshotsInstalled > 0, true)
  }))
  const restarted = yield* Effect.tap(startNode(late!), awaitNode)
  yield* expectEqual("the data after a restart", yield* readSamples(restarted), expected)
  yield* expectReplication([leader, restarted])
})

export const listClusterTests = (layer: StorageLayer): ReadonlyArray<ContractTest<never>> => [
  { name: "cluster: keys, TTLs and leases survive a restart of all nodes", check: checkRestart(layer) },
  { name: "cluster: a new node installs a snapshot, and restarts from it", check: checkSnapshot(layer) },
  ...distKvLaws.map((law) => ({ name: `service: ${law.name}`, check: checkService(layer, law) }))
]
