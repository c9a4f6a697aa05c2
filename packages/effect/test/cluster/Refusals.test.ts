import { DistKv, DistKvLayer, InvalidRequest, Op } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Cause, Context, Effect, Layer, Logger, Schema, Stream } from "effect"
import { ClusterSchema, Entity, RunnerHealth, Runners, Sharding, ShardingConfig } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { Activity, DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import { DistKvCluster, DistKvPersistedQueue } from "../../src/index.ts"
import { freshPrefix } from "../Stores.ts"
import { processOn, saved } from "./Fixtures.ts"

const large = "x".repeat(1_100_000)

const Child = Workflow.make("Child", { payload: { text: Schema.String }, idempotencyKey: () => "" })
const Render = DurableQueue.make({
  name: "Render",
  payload: { text: Schema.String },
  success: Schema.String,
  idempotencyKey: () => ""
})
const Loose = Workflow.make("Loose", { payload: { ids: Schema.Any }, idempotencyKey: () => "" })
const LooseQueue = DurableQueue.make({ name: "Loose", payload: { ids: Schema.Any }, idempotencyKey: () => "" })
const Signal = DurableDeferred.make("Signal", { error: Schema.String })

const inTransaction = (execute: Effect.Effect<string>) =>
  Activity.make({
    name: "transaction",
    success: Schema.String,
    annotations: Context.make(ClusterSchema.WithTransaction, true),
    execute
  })

const write = (keys: ReadonlyArray<string>) =>
  DistKvCluster.addToTransaction({ then: keys.map((key) => Op.set(`own/${key}`, "")) })

/** The body of a workflow, and the defect with which it must end. */
const cases = {
  "a child's payload": [Child.execute({ text: large }), /"run" to Workflow\/Child is too large.*1048576/],
  "a queue's payload": [DurableQueue.process(Render, { text: large }), /payload for DurableQueue\/Render is too large/],
  "a Set in a child's payload": [Loose.execute({ ids: new Set() }), /cannot be stored.*ids: JSON cannot hold/],
  "a Set in a queue's payload": [DurableQueue.process(LooseQueue, { ids: new Set() }), /ids: JSON cannot hold/],
  "a Set in an activity's result": [
    Effect.asVoid(Activity.make({ name: "a", success: Schema.Any, execute: Effect.succeed({ ids: new Set() }) })),
    /JSON/
  ],
  "a queue's result": [DurableQueue.process(Render, { text: "" }), /result of "DurableQueue\/Render.*is too large/],
  "a deferred's error": [
    Effect.andThen(
      Effect.flatMap(DurableDeferred.token(Signal), (token) => DurableDeferred.fail(Signal, { token, error: large })),
      DurableDeferred.await(Signal)
    ),
    /result of "Signal" is too large/
  ],
  "an activity's name": [Activity.make({ name: large, execute: Effect.void }), /"activity" to Workflow.*is too large/],
  "an activity's error": [
    Effect.andThen(Effect.void, Activity.make({ name: "a", error: Schema.String, execute: Effect.fail(large) })),
    /is too large to store/
  ],
  "a transaction's result": [inTransaction(Effect.as(write(["a"]), large)), /transaction cannot be stored.*1048576/],
  "a transaction's operations": [
    inTransaction(Effect.as(write(Arr.makeBy(1000, String)), "")),
    /cannot be stored.*1000/
  ],
  "a key that is set twice": [inTransaction(Effect.as(write(["a", "a"]), "")), /cannot be stored.*twice/]
} as const

const names = Object.keys(cases) as ReadonlyArray<keyof typeof cases>

const Case = Workflow.make("Case", { payload: { name: Schema.Literals(names) }, idempotencyKey: ({ name }) => name })

const Files = Entity.make("Files", [
  Rpc.make("read", { payload: { isLarge: Schema.Boolean }, success: Schema.String, stream: true }),
  Rpc.make("write", { payload: { text: Schema.String } }),
  Rpc.make("fail", { error: Schema.String })
]).annotateRpcs(ClusterSchema.Persisted, true)

const application = Layer.mergeAll(
  Child.toLayer(() => Effect.void),
  Loose.toLayer(() => Effect.void),
  Case.toLayer(({ name }) =>
    Effect.gen(function*() {
      yield* Effect.orDie<unknown, unknown, Effect.Services<typeof cases[typeof name][0]>>(cases[name][0])
    })
  ),
  DurableQueue.worker(Render, () => Effect.succeed(large)),
  Files.toLayer({
    read: ({ payload }) => Stream.concat(Stream.make("first"), Stream.make(payload.isLarge ? large : "second")),
    write: () => Effect.void,
    fail: () => Effect.fail(`disk is full ${large}`)
  })
).pipe(
  Layer.provideMerge(DistKvCluster.layerWorkflows()),
  Layer.provideMerge(Sharding.layer),
  Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
  Layer.provide([DistKvCluster.layer(), DistKvPersistedQueue.layer()]),
  Layer.provideMerge([ShardingConfig.layer({ shardsPerGroup: 4 }), DistKvLayer.memory]),
  Layer.provide(Logger.layer([]))
)

const describeEnd = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.map(Effect.flip(Effect.sandbox(effect)), Cause.pretty)

it.layer(application, { excludeTestServices: true })("a refusal that cannot pass", (it) => {
  it.effect.each(names)("ends a workflow with a defect: %s", (name) =>
    Effect.gen(function*() {
      assert.match(yield* describeEnd(Case.execute({ name })), cases[name][1])
      assert.isEmpty((yield* DistKv.use((kv) => kv.list({ prefix: "own/" }))).entries)
    }))

  it.effect("ends a stream with a defect, and frees its entity", () =>
    Effect.gen(function*() {
      const files = (yield* Files.client)("1")
      assert.match(
        yield* describeEnd(Stream.runDrain(files.read({ isLarge: true }))),
        /chunk of the stream is too large/
      )
      assert.deepStrictEqual(yield* Stream.runCollect(files.read({ isLarge: false })), ["first", "second"])
    }))

  it.effect("stays an error for the caller of an entity, and keeps the beginning of a failure", () =>
    Effect.gen(function*() {
      const files = (yield* Files.client)("2")
      assert.strictEqual((yield* Effect.flip(files.write({ text: large })))._tag, "PersistenceError")
      assert.match(yield* describeEnd(files.fail()), /disk is full.*is too large/)
    }))
})

describe("a refusal that an operator can mend", () => {
  it.live("stays an error, and is logged", () =>
    Effect.gen(function*() {
      let isDenied = false
      const denied = new InvalidRequest({ message: "the token was revoked", denied: "Unauthorized" })
      const { storage } = yield* processOn(Layer.orDie(DistKvLayer.memory), freshPrefix(), 1, (kv) => ({
        txn: (txn, options) => isDenied ? Effect.fail(denied) : kv.txn(txn, options)
      }))
      isDenied = true
      const lines: Array<unknown> = []
      const logger = Logger.layer([Logger.make(({ message }) => lines.push(message))])
      assert.strictEqual((yield* Effect.provide(Effect.flip(saved(storage)), logger)).cause, denied)
      assert.include(String(lines), "the token was revoked")
    }))
})
