/** A durable workflow: it charges for an order, waits for the warehouse, and then ships it or pays the money back. */
import { DistKv, Op } from "distkv"
import { DistKvCluster } from "distkv/effect"
import { Console, Context, Effect, Schema } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Activity, DurableClock, Workflow } from "effect/workflow"

class SoldOut extends Schema.TaggedError<SoldOut>()("SoldOut", {}) {}

export const Order = Workflow.make("Order", {
  payload: { id: Schema.Int, item: Schema.String },
  error: SoldOut,
  idempotencyKey: ({ id }) => String(id)
})

/**
 * A step that adds a line to the order's ledger. The line is committed together with the step's result, so it is
 * written exactly once. A call to a payment provider can be repeated after a crash: pass it `Activity.idempotencyKey`.
 */
const step = (id: number, name: string) =>
  Activity.make({
    name,
    annotations: Context.make(ClusterSchema.WithTransaction, true),
    execute: Effect.gen(function*() {
      yield* Console.log(`order ${id}: ${name}`)
      yield* DistKvCluster.addToTransaction({ then: [Op.set(`ledger/${id}/${crypto.randomUUID()}`, name)] })
    })
  })

export const OrderLive = Order.toLayer(Effect.fn(function*({ id, item }) {
  yield* step(id, "charge").pipe(Workflow.withCompensation(() => step(id, "refund")))
  yield* DurableClock.sleep({ name: "warehouse", duration: "5 seconds", inMemoryThreshold: 0 })
  if (item === "unicorn") return yield* new SoldOut()
  yield* step(id, "ship")
}))

/** The lines of an order's ledger, oldest first. */
export const ledgerOf = Effect.fn(function*(id: number) {
  const kv = yield* DistKv
  const { entries } = yield* kv.list({ prefix: `ledger/${id}/` })
  return entries.toSorted((a, b) => a.modRevision - b.modRevision).map(({ value }) => new TextDecoder().decode(value))
})
