/** A handler runs again after its transaction has failed to commit, however its entity treats defects. */
import { DistKv, DistKvLayer, Guard, Op } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Schema } from "effect"
import { ClusterSchema, Entity, RunnerHealth, Runners, Sharding, ShardingConfig } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { DistKvCluster } from "../../src/index.ts"

const Account = Entity.make("Account", [
  Rpc.make("Pay", { success: Schema.Int })
    .annotate(ClusterSchema.Persisted, true)
    .annotate(ClusterSchema.WithTransaction, true)
])

const layerCluster = Sharding.layer.pipe(
  Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
  Layer.provide(DistKvCluster.layer()),
  Layer.provide(ShardingConfig.layer({ shardsPerGroup: 1 }))
)

/** `pay` gets the number of its run. The result is the number of the run that has answered. */
const callAccount = (
  disableFatalDefects: boolean,
  pay: (kv: DistKv["Service"], run: number) => Effect.Effect<void, unknown>
) => {
  let runs = 0
  const handlers = Effect.map(DistKv, (kv) => ({
    Pay: () => Effect.suspend(() => Effect.orDie(Effect.as(pay(kv, ++runs), runs)))
  }))
  return Effect.flatMap(Account.client, (client) => client("ann").Pay()).pipe(
    Effect.provide(Layer.provideMerge(Account.toLayer(handlers, { disableFatalDefects }), layerCluster))
  )
}

const onNode = Effect.provide(Layer.provideMerge(DistKvLayer.memory, Logger.layer([])))

it.live.each([false, true])(
  "a handler runs again if its guard does not hold (disableFatalDefects: %s)",
  (disableFatalDefects) =>
    Effect.gen(function*() {
      const answered = yield* callAccount(
        disableFatalDefects,
        Effect.fnUntraced(function*(kv, run) {
          const { revision } = yield* kv.set("balance", "10")
          if (run === 1) yield* kv.set("balance", "20")
          const unchanged = Guard.modRevision("balance", "=", revision)
          yield* DistKvCluster.addToTransaction({ if: [unchanged], then: [Op.set(`paid/${run}`, "")] })
        })
      )
      const { entries } = yield* (yield* DistKv).list({ prefix: "paid/" })
      assert.deepStrictEqual([answered, entries.map(({ key }) => key)], [2, ["paid/2"]])
    }).pipe(onNode)
)

it.live.each([false, true])(
  "a transaction that can never be stored ends its request (disableFatalDefects: %s)",
  (disableFatalDefects) =>
    Effect.gen(function*() {
      let lastRun = 0
      const call = callAccount(disableFatalDefects, (_, run) => {
        lastRun = run
        return DistKvCluster.addToTransaction({ then: [Op.set("paid", "x".repeat(2 ** 22))] })
      })
      assert.include(String(yield* Effect.flip(Effect.sandbox(call))), "the transaction cannot be stored")
      assert.strictEqual(lastRun, 1)
    }).pipe(onNode)
)
