/** A cluster whose stores and transport a program of the first release brought itself, and its data without a node. */
import * as Core from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Context, Duration, Effect, Layer, Logger, Schedule } from "effect"
import { ownLog, ownState } from "./OwnPorts.ts"
import { OwnNetwork } from "./OwnTransport.ts"
import { ada, identity, key, member } from "./Samples.ts"

interface Stores {
  readonly log: Core.LogStore["Service"]
  readonly state: Core.StateStore["Service"]
}

const newStores = (): Stores => ({ log: ownLog(), state: ownState() })

const provide = ({ log, state }: Stores) =>
  Layer.merge(Layer.succeed(Core.LogStore, log), Layer.succeed(Core.StateStore, state))

const nodeOn = (transport: Layer.Layer<Core.Transport>, stores: Stores, settings: Core.SettingsInput) =>
  Effect.map(
    Layer.build(
      Core.DistKvLayer({
        electionTimeout: "1 second",
        heartbeat: "100 millis",
        checkpointInterval: "10 millis",
        limits: { logEntries: 1 },
        ...settings
      }).pipe(Layer.provide([transport, provide(stores)]))
    ),
    (context) => Context.get(context, Core.DistKv)
  )

const timeout = "30 seconds"

/** Looks again until the condition is true. */
const until = <E>(holds: Effect.Effect<boolean, E>): Effect.Effect<void, E | "not yet"> =>
  Effect.flatMap(holds, (isTrue) => isTrue ? Effect.void : Effect.fail("not yet" as const)).pipe(
    Effect.retry({ while: (error) => error === "not yet", schedule: Schedule.spaced("20 millis"), times: 1500 })
  )

const quiet = Effect.provide(Logger.layer([]))

describe("nodes on ports of the program's own", () => {
  it.live("form a cluster, which changes its members", () =>
    Effect.gen(function*() {
      const network = new OwnNetwork()
      const on = (stores: Stores, settings: Core.SettingsInput) =>
        nodeOn(Layer.succeed(Core.Transport, network.transport()), stores, settings)
      const applied: Array<number> = []
      const observer: Core.NodeObserver = {
        stepped: (view: Core.NodeView) => assert.isAtLeast(view.commit, view.applied),
        applied: (view, entry) => void applied.push(entry.index - view.applied),
        appended: () => {},
        installed: () => {}
      }
      const kept = newStores()
      const first = yield* on(kept, { nodeId: "ada", start: "bootstrap" }).pipe(
        Effect.provideService(Core.Observer, observer)
      )
      for (let i = 0; i < 50; i++) yield* first.set(`key ${i}`, `${i}`, { timeout })
      // The others need a snapshot, because the log no longer has its first entries.
      yield* until(Effect.map(kept.log.recover, ({ base }) => base.index > 0))
      const { address } = yield* first.status
      const stores = newStores()
      const second = yield* on(stores, { nodeId: "bob", start: { join: [address] } })
      const third = yield* on(newStores(), { nodeId: "eve", start: "await" })
      yield* Core.joinOneOf(third, [address], Duration.millis(100))
      const isVoter = Effect.map(first.members.list, (members) =>
        members.length === 3 && members.every(({ standing }) => standing === "voter"))
      yield* until(isVoter)
      assert.strictEqual((yield* second.get("key 49", { timeout })).version, 1)
      assert.isNotNull(yield* stores.state.installed)
      const { leader } = yield* first.transferLeadership("bob", { timeout })
      assert.strictEqual(leader, "bob")
      assert.strictEqual((yield* first.members.demote("eve", { timeout })).standing, "learner")
      yield* second.members.remove("eve", { timeout })
      const isRefused = Effect.map(third.status, ({ refused }) =>
        refused === "removed")
      yield* until(isRefused)
      yield* first.set("last", "1", { timeout })
      assert.isTrue(applied.length > 50 && applied.every((distance) => distance === 0))
    }).pipe(Effect.scoped, quiet))

  it.live("are built from the environment, and with the parts in memory", () =>
    Effect.gen(function*() {
      const { MemoryLogStore, MemoryStateStore, MemoryTransport } = Core
      const provider = ConfigProvider.fromEnv({ env: { DISTKV_NODE_ID: "ada", DISTKV_START: "bootstrap" } })
      const network = MemoryTransport.layer({ address: "memory:7", publicKey: "memory key" }).pipe(
        Layer.provide(MemoryTransport.network)
      )
      const node = Core.DistKvLayer.config.pipe(
        Layer.provide([network, MemoryLogStore.layer, MemoryStateStore.layer, ConfigProvider.layer(provider)])
      )
      const { address, nodeId, publicKey } = yield* Effect.flatMap(Core.DistKv, (kv) => kv.status).pipe(
        Effect.provide(node)
      )
      assert.deepStrictEqual([address, nodeId, publicKey], ["memory:7", "ada", "memory key"])
    }).pipe(quiet))
})

describe("stores without a node", () => {
  it.live("are checked, read and founded anew", () =>
    Effect.gen(function*() {
      const { MemoryLogStore, MemoryStateStore, MemoryTransport, Offline } = Core
      const log = new MemoryLogStore.MemoryLog()
      const state = new MemoryStateStore.MemoryState()
      const old: Stores = { log: MemoryLogStore.make(log), state: MemoryStateStore.make(state) }
      yield* nodeOn(MemoryTransport.layerAlone, old, { start: "bootstrap", limits: {} }).pipe(
        Effect.flatMap((kv) => kv.setMany([["a", "1"], ["b", "2"]], { timeout })),
        Effect.scoped
      )
      const logFindings: Core.Offline.LogFindings = yield* Offline.checkLog.pipe(Effect.provide(provide(old)))
      assert.deepStrictEqual([logFindings.problems, logFindings.found.last], [[], log.last])
      const stateFindings: Core.Offline.StateFindings = yield* Offline.checkState.pipe(Effect.provide(provide(old)))
      assert.deepStrictEqual([stateFindings.problems, stateFindings.entries], [[], 2])
      const { found } = yield* Offline.foundLog.pipe(Effect.provide(provide(old)))
      assert.strictEqual(found.last, log.last)

      const remains: Core.Offline.Remains = yield* Offline.remains.pipe(Effect.provide(provide(old)))
      assert.deepStrictEqual([remains.keys, remains.membership.members.length], [2, 1])
      const clusterId = yield* Offline.drawClusterId
      const founder = { ...identity, nodeId: ada, clusterId, incarnation: yield* Offline.drawIncarnation }
      const { refused: _, ...fresh } = founder
      const { standing: __, ...self } = member
      const stores = newStores()
      const header = yield* Offline.beginFrom(fresh, { ...self, incarnation: fresh.incarnation }, remains.next).pipe(
        Effect.scoped,
        Effect.provide(provide(stores))
      )
      assert.strictEqual(header.keys, 2)
      assert.isAtLeast(Offline.revisionGap, 1)
      assert.match(yield* Offline.drawNodeId, /^[A-Za-z0-9._-]{1,64}$/)
      const begun = yield* nodeOn(MemoryTransport.layerAlone, stores, {}).pipe(
        Effect.flatMap((kv) => Effect.all([kv.get("b", { timeout }), kv.status])),
        Effect.scoped
      )
      assert.deepStrictEqual([begun[0].version, begun[1].clusterId, begun[0].key], [1, clusterId, key("b")])
    }).pipe(quiet))
})
