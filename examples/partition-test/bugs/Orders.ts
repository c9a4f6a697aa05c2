/** Each order is shipped by a job. Bug: the order and its job are two writes, and the second may never happen. */
import { Collection, JobQueue } from "distkv"
import { explore, type ExploreOptions, type ExploreReport } from "distkv/testing"
import { Effect, Schema } from "effect"

export const exploreOrders = (hasBug: boolean, options?: ExploreOptions): Promise<ExploreReport> =>
  explore(({ always }) => {
    const shipped = new Set<number>()
    return {
      service: (kv) =>
        Effect.gen(function*() {
          const orders = yield* Collection.make("orders/", Schema.Int)
          const shipping = yield* JobQueue.make("shipping", Schema.Int)
          yield* shipping.work(({ data }) => Effect.delay(Effect.sync(() => shipped.add(data)), 500))
          const place = Effect.fnUntraced(function*(order: number) {
            if (hasBug) yield* Effect.andThen(orders.set(String(order), order), shipping.add(order))
            else yield* kv.txn({ then: [orders.op.set(String(order), order), ...yield* shipping.ops(order)] })
          })
          return { orders, place }
        }),
      actions: { place: (shop, n) => shop.place(n) },
      verify: ({ orders }) =>
        Effect.map(orders.list(), ({ entries }) => {
          for (const { value } of entries) always(shipped.has(value), `order ${value} was never shipped`)
        })
    }
  }, options)
