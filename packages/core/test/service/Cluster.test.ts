/** What nodes of one process say of their cluster, and how others come into it. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Schedule, Scope } from "effect"
import {
  DistKv,
  DistKvLayer,
  MemoryLogStore,
  MemoryStateStore,
  MemoryTransport,
  type SettingsInput
} from "../../src/index.ts"
import { clusterStatus } from "../../src/internal.ts"

const addressOf = (id: string): string => `${id}.memory:1`
const keyOf = (id: string): string => `memory ${addressOf(id)}`

const layerOf = (id: string, start: SettingsInput["start"]) =>
  Layer.fresh(
    DistKvLayer({ nodeId: id, start, electionTimeout: Duration.millis(150), heartbeat: Duration.millis(30) }).pipe(
      Layer.provide([MemoryTransport.layer({ address: addressOf(id) }), MemoryLogStore.layer, MemoryStateStore.layer])
    )
  )

/** Starts nodes on one network, each of which can be closed by itself. */
const startingNodes = Effect.gen(function*() {
  const network = Layer.succeedContext(yield* Layer.build(MemoryTransport.network))
  return Effect.fnUntraced(function*(id: string, start: SettingsInput["start"]) {
    const scope = yield* Effect.acquireRelease(Scope.make(), (scope) => Scope.close(scope, Exit.void))
    const context = yield* Layer.buildWithScope(Layer.provide(layerOf(id, start), network), scope)
    return { kv: Context.get(context, DistKv), close: Scope.close(scope, Exit.void) }
  })
})

const until = <A, E>(effect: Effect.Effect<A, E>, holds: (value: A) => boolean) =>
  Effect.repeat(effect, { until: holds, schedule: Schedule.spaced("5 millis") })

describe("a node of a cluster", () => {
  it.live("reports the leader's view of the members, or its own if there is no leader", () =>
    Effect.gen(function*() {
      const start = yield* startingNodes
      const one = yield* start("n1", "bootstrap")
      const two = yield* start("n2", { join: [addressOf("n1")] })
      const three = yield* start("n3", { join: [addressOf("n1")] })
      const status = clusterStatus(three.kv)
      const healthy = yield* until(status, ({ failureTolerance }) => failureTolerance === 1)
      assert.deepStrictEqual(healthy.members.map((member) => member.healthy), [true, true, true])
      assert.isTrue(healthy.members.every((member) => member.version !== null && member.lastContactMs !== null))
      assert.strictEqual(healthy.nodeId, "n3")
      assert.isNull((yield* three.kv.status).failureTolerance, "its own view")
      yield* Effect.all([one.close, two.close], { concurrency: "unbounded" })
      const alone = yield* until(status, ({ leader }) => leader === null)
      assert.deepStrictEqual(alone.members.map((member) => member.connected), [false, false, true])
      assert.deepStrictEqual(alone.members.map((member) => member.healthy), [false, false, null])
      assert.isNull(alone.failureTolerance)
      assert.isFalse(alone.ready.leader)
    }))
})

describe("a node outside every cluster", () => {
  it.live("fails calls with the command that admits it", () =>
    Effect.gen(function*() {
      const start = yield* startingNodes
      const { kv } = yield* start("n4", undefined)
      const errors = yield* Effect.all([
        Effect.flip(kv.get("k", { timeout: 50 })),
        Effect.flip(kv.set("k", "v", { timeout: 50 })),
        Effect.flip(kv.members.remove("n1", { timeout: 50 }))
      ])
      for (const error of errors) {
        assert.strictEqual(error._tag, "NoLeader")
        assert.include(
          error.message,
          `distkv member add n4 --address ${addressOf("n4")} --public-key '${keyOf("n4")}'`
        )
      }
    }))

  it.live("is admitted under its own name only, and a slip costs it nothing", () =>
    Effect.gen(function*() {
      const start = yield* startingNodes
      const { kv } = yield* start("n1", "bootstrap")
      yield* start("n4", "await")
      yield* start("m1", "bootstrap")
      const add = (id: string, at: string, key = at) =>
        kv.members.add({ id, address: addressOf(at), publicKey: keyOf(key) })
      const misnamed = yield* Effect.flip(add("n5", "n4"))
      assert.strictEqual(misnamed._tag, "MembershipRejected")
      assert.match(misnamed.message, /has the id n4, not n5/)
      assert.match((yield* Effect.flip(add("n4", "n4", "n1"))).message, /has the key memory n4\S+, not/)
      assert.match((yield* Effect.flip(add("m1", "m1"))).message, /another cluster/)
      // Where nothing answers yet, the name cannot be checked.
      yield* kv.members.add({ id: "n6", address: "nowhere:1", publicKey: keyOf("n4") })
      yield* kv.members.remove("n6")
      assert.strictEqual((yield* add("n4", "n4")).id, "n4")
      const voting = yield* until(
        kv.status,
        ({ members }) => members.some((member) => member.id === "n4" && member.standing === "voter")
      )
      assert.deepStrictEqual(voting.members.map((member) => member.id), ["n1", "n4"])
    }))
})
