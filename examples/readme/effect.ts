import { Collection, DistKv, DistKvLayer } from "distkv"
import { Effect, Schema } from "effect"

const program = Effect.gen(function*() {
  const kv = yield* DistKv
  const config = yield* Collection.make("config/", Schema.Struct({ perMinute: Schema.Int }))
  yield* config.set("limits", { perMinute: 60 })
  const limits = yield* config.live("limits")
  yield* kv.withLock("invoices")(Effect.log("one at a time"))
  yield* kv.whileLeader("scheduler")(Effect.flatMap(limits.get, Effect.log))
})
await Effect.runPromise(program.pipe(Effect.scoped, Effect.provide(DistKvLayer.memory)))
