/** The shop's HTTP routes. Every process answers for every order, and all of them share one rate limit. */
import { Config, Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { RateLimiter } from "effect/persistence"
import { ledgerOf, Order } from "./Order.ts"

const placeOrder = Effect.gen(function*() {
  const order = yield* HttpServerRequest.schemaBodyJson(Order.payloadSchema)
  const limiter = yield* RateLimiter.RateLimiter
  const limit = yield* Config.withDefault(Config.Int("ORDERS_PER_MINUTE"), 2)
  yield* limiter.consume({ key: "orders", limit, window: "1 minute" })
  yield* Order.execute(order, { discard: true })
  return HttpServerResponse.empty({ status: 202 })
}).pipe(
  Effect.catchReason(
    "RateLimiterError",
    "RateLimitExceeded",
    () => Effect.succeed(HttpServerResponse.empty({ status: 429 }))
  )
)

const showOrder = Effect.gen(function*() {
  const { id } = yield* HttpRouter.schemaPathParams(Schema.Struct({ id: Schema.FiniteFromString }))
  return yield* HttpServerResponse.json(yield* ledgerOf(id))
})

export const Routes = Layer.merge(
  HttpRouter.add("POST", "/orders", placeOrder),
  HttpRouter.add("GET", "/orders/:id", showOrder)
)
