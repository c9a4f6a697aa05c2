/** Workflows and a queue on Effect's real engine, which leave runs in every state. */
import { DistKvCluster, DistKvPersistedQueue } from "@distkv/effect"
import { Effect, Layer, Option, References, Schedule, Schema } from "effect"
import { RunnerHealth, Runners, Sharding, ShardingConfig } from "effect/cluster"
import { PersistedQueue } from "effect/persistence"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"

class Declined extends Schema.TaggedError<Declined>()("Declined", { reason: Schema.String }) {}

export const Order = Workflow.make("Order", {
  payload: { id: Schema.Int, item: Schema.String },
  success: Schema.String,
  error: Declined,
  idempotencyKey: ({ id }) => String(id)
})

const Shipment = Workflow.make("Shipment", {
  payload: { id: Schema.Int, hours: Schema.Int },
  success: Schema.String,
  idempotencyKey: ({ id }) => String(id)
})

/** Its failure suspends it. */
export const Transfer = Workflow.make("Transfer", { payload: {}, error: Declined, idempotencyKey: () => "" })
  .annotate(Workflow.SuspendOnFailure, true)

const TransferLive = Transfer.toLayer(() => Effect.fail(new Declined({ reason: "no such account" })))

const charge = (item: string) =>
  Activity.make({
    name: "charge",
    success: Schema.Struct({ cents: Schema.Int }),
    error: Declined,
    execute: Effect.flatMap(Activity.CurrentAttempt, (attempt) =>
      attempt === 1 || item === "unicorn"
        ? Effect.fail(new Declined({ reason: attempt === 1 ? "timeout" : "over the limit" }))
        : Effect.succeed({ cents: 990 * item.length }))
  }).pipe(Activity.retry({ times: 1 }))

/** A piano waits for approval, a sofa for its shipment, a statue for an activity, and a unicorn fails. */
const OrderLive = Order.toLayer(Effect.fnUntraced(function*({ id, item }) {
  yield* charge(item)
  if (item === "piano") yield* DurableDeferred.await(DurableDeferred.make("approval"))
  if (item === "statue") yield* Activity.make({ name: "carve", execute: Effect.never })
  return yield* Shipment.execute({ id, hours: item === "sofa" ? 48 : 0 })
}))

const ShipmentLive = Shipment.toLayer(Effect.fnUntraced(function*({ hours, id }) {
  yield* DurableClock.sleep({ name: "warehouse", duration: `${hours} hours` })
  return `parcel ${id}`
}))

/** One runner, and the queues, below a common prefix. */
export const layerShop = (base = "") =>
  Layer.mergeAll(OrderLive, ShipmentLive, TransferLive).pipe(
    Layer.provideMerge(DistKvCluster.layerWorkflows({ prefix: `${base}cluster/` })),
    Layer.provide(Sharding.layer),
    Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
    Layer.provide(DistKvCluster.layer({ prefix: `${base}cluster/` })),
    Layer.provide(ShardingConfig.layer({ shardsPerGroup: 4, entityTerminationTimeout: 0 })),
    Layer.merge(DistKvPersistedQueue.layer({ prefix: `${base}queue/` })),
    Layer.provideMerge(Layer.succeed(References.MinimumLogLevel, "None"))
  )

/** Places an order, waits until it can go no further, and returns its execution id. */
export const placeOrder = Effect.fnUntraced(function*(id: number, item: string) {
  const executionId = yield* Order.execute({ id, item }, { discard: true })
  const expected = item === "piano" || item === "sofa" ? "Suspended" : "Complete"
  yield* Effect.repeat(Order.poll(executionId), {
    until: (result) => item === "statue" || Option.getOrUndefined(result)?._tag === expected,
    schedule: Schedule.spaced(10)
  })
  return executionId
})

export const mail = PersistedQueue.make({ name: "shop/mail", schema: Schema.String, maxAttempts: 1 })

/** Leaves a failed element in the queue `mail`. */
export const failMail = Effect.fnUntraced(function*(id: string, text: string, cause: string) {
  const queue = yield* mail
  yield* queue.offer(text, { id })
  yield* Effect.flip(queue.take(() => Effect.fail(new Error(cause))))
})
