/** An `HttpApi` under `explore`. Effect's test client calls its routes without a socket. */
import { Collection } from "distkv"
import { explore } from "distkv/testing"
import { Effect, Layer, Schema } from "effect"
import { HttpServer } from "effect/http"
import { HttpApi, HttpApiBuilder, HttpApiEndpoint, HttpApiGroup, HttpApiTest } from "effect/http-api"
import { expect, it } from "vitest"

const Api = HttpApi.make("site").add(
  HttpApiGroup.make("visits").add(HttpApiEndpoint.post("count", "/visits", { success: Schema.Int }))
)

const Handlers = HttpApiBuilder.group(
  Api,
  "visits",
  Effect.fnUntraced(function*(handlers) {
    const sums = yield* Collection.make("sums/", Schema.Int)
    const count = sums.update("visits", (sum) => sum + 1, { initial: 0 })
    return handlers.handle("count", () => Effect.orDie(Effect.map(count, ({ value }) => value)))
  })
)

it("counts each visit once", async () => {
  const report = await explore(() => ({
    service: Effect.flatMap(
      Layer.build(Layer.merge(Handlers, HttpServer.layerServices)),
      (services) => Effect.provide(HttpApiTest.groups(Api, ["visits"]), services)
    ),
    actions: { visit: (client) => client.visits.count() },
    model: { initial: 0, visit: (sum) => [sum + 1, sum + 1] }
  }), { runs: 12, seed: 1 })
  expect(report.actions.visit.failed).toBeGreaterThan(0)
})
