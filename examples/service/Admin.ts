/** The dashboard and the metrics, for the user `admin`. Without `ADMIN_PASSWORD`, nobody gets in. */
import { DistKvDashboard, DistKvMetrics } from "distkv/server"
import { Config, Effect, Layer, Redacted } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { PrometheusMetrics } from "effect/observability"
import { hash, timingSafeEqual } from "node:crypto"

const digest = (text: string): Buffer => hash("sha256", text, "buffer")

const askForLogin = HttpServerResponse.empty({ status: 401, headers: { "www-authenticate": 'Basic realm="admin"' } })

const RequireAdmin = HttpRouter.middleware(Effect.gen(function*() {
  const password = Redacted.value(yield* Config.withDefault(Config.Redacted("ADMIN_PASSWORD"), Redacted.make("")))
  const expected = digest(`Basic ${Buffer.from(`admin:${password}`).toString("base64")}`)
  return (route) =>
    HttpServerRequest.HttpServerRequest.use(({ headers: { authorization = "" } }) =>
      password !== "" && timingSafeEqual(digest(authorization), expected) ? route : Effect.succeed(askForLogin)
    )
})).layer

export const Dashboard = DistKvDashboard.layer("/admin/jobs", { authorize: () => true }).pipe(
  Layer.provide(RequireAdmin)
)

export const Metrics = PrometheusMetrics.layerHttp().pipe(Layer.provide([DistKvMetrics.layer(), RequireAdmin]))
