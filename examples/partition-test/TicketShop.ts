/** A service like one of yours: it sells numbered seats, each once, whatever happens to the nodes and their network. */
import { Collection } from "distkv"
import { Context, Effect, Layer, Schema } from "effect"

class SoldOut extends Schema.TaggedError<SoldOut>()("SoldOut", {}) {}

const capacity = 400

const make = Effect.fnUntraced(function*(isGuarded: boolean) {
  const seats = yield* Collection.make("seat/", Schema.String)
  const sold = Effect.map(seats.list(), ({ entries }) => new Map(entries.map(({ key, value }) => [Number(key), value])))
  const buy = Effect.fnUntraced(function*(customer: string) {
    const { count = 0 } = yield* seats.list({ limit: 1, count: true })
    for (let seat = count + 1; seat <= capacity; seat++) {
      // Two customers may find the same seat free. The guard lets one of them have it.
      const isMine = yield* seats.set(String(seat), customer, isGuarded ? { ifRevision: 0 } : {}).pipe(
        Effect.as(true),
        Effect.catchTag("CompareFailed", () => Effect.succeed(false))
      )
      if (isMine) return seat
    }
    return yield* new SoldOut()
  })
  return { buy, sold }
})

export class TicketShop extends Context.Service<TicketShop, {
  /** Sells a seat and returns its number. */
  readonly buy: (customer: string) => Effect.Effect<number, unknown>
  /** The customer of each seat. */
  readonly sold: Effect.Effect<ReadonlyMap<number, string>, unknown>
}>()("example/TicketShop") {
  static readonly layer = Layer.effect(TicketShop, make(true))
  /** The same without the guard, to see that the test notices. */
  static readonly layerCareless = Layer.effect(TicketShop, make(false))
}
