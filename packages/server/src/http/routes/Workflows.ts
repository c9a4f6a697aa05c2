/** The routes for workflows and queues. Their code is loaded for the first request. */
import { Effect } from "effect"
import type { CallName } from "../inspection/Calls.ts"
import { jobRoutes } from "../inspection/JobRoutes.ts"
import type { RawRow } from "../serving/Route.ts"

const load = Effect.promise(() => import("../inspection/Calls.ts"))

const toRow = (rights: "read" | "write", name: CallName): RawRow => ({
  rights,
  operation: null,
  ownParameters: true,
  serve: (exchange, _, query) =>
    exchange.run(() => Effect.flatMap(load, ({ calls }) => calls[name](exchange.serving, query)))
})

export const workflows: Readonly<Record<string, RawRow>> = {
  "GET /metrics/workflows": toRow("read", "metrics"),
  "GET /dashboard/workflows": toRow("read", "overview"),
  "GET /dashboard/workflows/runs": toRow("read", "runs"),
  "GET /dashboard/workflows/run": toRow("read", "run"),
  ...Object.fromEntries(
    Array.from(jobRoutes, ([line, name]) => [line, toRow(line.startsWith("GET") ? "read" : "write", name)])
  )
}
