/** Real nodes in this process, on the Layers under test. */
import {
  awaitReady,
  DistKv,
  DistKvLayer,
  type LogStore,
  type SettingsInput,
  type StateStore,
  type Transport
} from "@distkv/core"
import { Context, Effect, Layer, type Scope } from "effect"
import { expectEqual } from "../laws/StoreLaw.ts"

export type Ports = Layer.Layer<LogStore | StateStore | Transport, unknown>
export type Node = DistKv["Service"]

/** A busy machine must not fail a test. */
export const patiently = { timeout: 60_000 } as const

/** Checkpoints are as frequent as possible, because a node serves everything since the last one from memory. */
export const startNode = (ports: Ports, settings: SettingsInput = {}): Effect.Effect<Node, unknown, Scope.Scope> =>
  DistKvLayer({ heartbeat: 20, checkpointInterval: 10, ...settings }).pipe(
    Layer.provide(ports),
    Layer.fresh,
    Layer.build,
    Effect.map(Context.get(DistKv))
  )

export const awaitNode = (node: Node): Effect.Effect<void, unknown> =>
  Effect.provideService(awaitReady(patiently), DistKv, node)

/** Starts a node, which joins the cluster of `member` as a voter. */
export const addNode = Effect.fnUntraced(function*(
  member: Node,
  ports: Ports,
  settings?: SettingsInput
): Effect.fn.Return<Node, unknown, Scope.Scope> {
  const node = yield* startNode(ports, settings)
  const { members, nodeId } = yield* member.status
  yield* node.join(members.find(({ id }) => id === nodeId)!.address, patiently)
  return node
})

/** The first node is the leader. */
export const startCluster = Effect.fnUntraced(function*(
  [first, ...others]: ReadonlyArray<Ports>,
  settings?: SettingsInput
): Effect.fn.Return<readonly [Node, ...Array<Node>], unknown, Scope.Scope> {
  const leader = yield* startNode(first!, { ...settings, start: "bootstrap" })
  yield* awaitNode(leader)
  return [leader, ...yield* Effect.forEach(others, (ports) => addNode(leader, ports, settings))]
})

/** Writes through each node, and reads that on all. */
export const expectReplication = Effect.fnUntraced(
  function*(nodes: ReadonlyArray<Node>): Effect.fn.Return<void, unknown> {
    for (const writer of nodes) {
      const { revision } = yield* writer.set("replicated", "", patiently)
      for (const reader of nodes) {
        yield* expectEqual(
          "the revision of a write",
          (yield* reader.get("replicated", patiently)).modRevision,
          revision
        )
      }
    }
  }
)
