/** Workflows that have succeeded, have failed, and wait for a signal, for a child's timer, or in an activity. */
import { DistKvCluster } from "@distkv/effect"
import { Effect, Layer, Option, Schedule, Schema } from "effect"
import { RunnerHealth, Runners, Sharding, ShardingConfig } from "effect/cluster"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"
import assert from "node:assert/strict"
import { farMs, type Part, type Subject } from "../Subject.ts"

const Order = Workflow.make("Order", {
  payload: { item: Schema.String },
  success: Schema.String,
  error: Schema.String,
  idempotencyKey: ({ item }) => item
})

const Shipment = Workflow.make("Shipment", { payload: { item: Schema.String }, idempotencyKey: ({ item }) => item })

const approval = DurableDeferred.make("approval", { success: Schema.String })

/** Each activity returns `who`, so a result tells which process ran it. Only the test's process can carve. */
const layerOrders = (who: "recorder" | "test") =>
  Order.toLayer(Effect.fnUntraced(function*({ item }) {
    const runStep = (name: string, execute: Effect.Effect<string> = Effect.succeed(who)) =>
      Activity.make({ name, success: Schema.String, execute })
    const charged = `charged by ${yield* runStep("charge")}`
    if (item === "unicorn") return yield* Effect.fail(`${charged}, and not in stock`)
    if (item === "piano") return `${charged}, approved by ${yield* DurableDeferred.await(approval)}`
    if (item === "statue") {
      return `${charged}, carved by ${yield* runStep("carve", who === "test" ? undefined : Effect.never)}`
    }
    yield* Shipment.execute({ item })
    return charged
  }))

const layerShipments = Shipment.toLayer(({ item }) =>
  item === "sofa" ? DurableClock.sleep({ name: "warehouse", duration: farMs }) : Effect.void
)

const withRunner = (part: Part, who: "recorder" | "test") =>
  Effect.provide(
    Layer.mergeAll(layerOrders(who), layerShipments).pipe(
      Layer.provideMerge(DistKvCluster.layerWorkflows({ prefix: `${part}/cluster/` })),
      Layer.provide(Sharding.layer),
      Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
      Layer.provide(DistKvCluster.layer({ prefix: `${part}/cluster/` })),
      Layer.provide(ShardingConfig.layer({ shardsPerGroup: 1, entityTerminationTimeout: 0 }))
    )
  )

const readState = (item: string) =>
  Order.executionId({ item }).pipe(
    Effect.flatMap((id) => Order.poll(id)),
    Effect.map((result) => Option.getOrUndefined(result)?._tag)
  )

const awaitState = (item: string, wanted: string) =>
  Effect.repeat(readState(item), { until: (state) => state === wanted, schedule: Schedule.spaced(20) })

export const subject: Subject = {
  write: ({ kv, run }, part) =>
    run(
      withRunner(part, "recorder")(Effect.gen(function*() {
        const states = { book: "Complete", unicorn: "Complete", piano: "Suspended", sofa: "Suspended" }
        for (const [item, state] of Object.entries(states)) {
          yield* Effect.andThen(Order.execute({ item }, { discard: true }), awaitState(item, state))
        }
        yield* Order.execute({ item: "statue" }, { discard: true })
        const isCarving = Effect.map(
          kv.list({ prefix: `${part}/cluster/` }),
          ({ entries }) => entries.some(({ value }) => Buffer.from(value).includes("carve"))
        )
        yield* Effect.repeat(isCarving, { until: (is) => is, schedule: Schedule.spaced(20) })
      }))
    ),

  check: ({ run }, part) =>
    run(
      withRunner(part, "test")(Effect.gen(function*() {
        const charged = "charged by recorder"
        assert.deepEqual(yield* Effect.forEach(["piano", "sofa"], readState), ["Suspended", "Suspended"])
        assert.equal(yield* Order.execute({ item: "book" }), charged)
        assert.equal(yield* Effect.flip(Order.execute({ item: "unicorn" })), `${charged}, and not in stock`)
        assert.equal(yield* Order.execute({ item: "statue" }), `${charged}, carved by test`)
        const executionId = yield* Order.executionId({ item: "piano" })
        const token = DurableDeferred.tokenFromExecutionId(approval, { workflow: Order, executionId })
        yield* DurableDeferred.succeed(approval, { token, value: "test" })
        yield* awaitState("piano", "Complete")
        assert.equal(yield* Order.execute({ item: "piano" }), `${charged}, approved by test`)
      }))
    )
}
