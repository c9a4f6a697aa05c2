/** The dashboard as a route of an application's own `HttpRouter`. */
import { DistKv, InvalidRequest } from "@distkv/core"
import { Effect, Layer, type Scope } from "effect"
import type * as HttpRouter from "effect/http/HttpRouter"
import { checkMountOptions, type DashboardOptions } from "./MountOptions.ts"

const mount = Effect.fnUntraced(function*(
  path: `/${string}`,
  given: DashboardOptions
): Effect.fn.Return<void, InvalidRequest, DistKv | HttpRouter.HttpRouter | Scope.Scope> {
  if (typeof path !== "string" || !path.startsWith("/")) {
    return yield* new InvalidRequest({ message: 'the dashboard needs its path first, such as "/admin/jobs"' })
  }
  const options = checkMountOptions(given)
  if (options instanceof InvalidRequest) return yield* options
  const { addRoute } = yield* Effect.promise(() => import("./DashboardRoute.ts"))
  yield* addRoute(yield* DistKv, path, options)
})

/** Mounts the dashboard in an Effect application. */
export const DistKvDashboard: {
  /** Adds the dashboard to the router, at this path. It serves the requests that `authorize` admits. */
  readonly layer: (
    path: `/${string}`,
    options: DashboardOptions
  ) => Layer.Layer<never, InvalidRequest, DistKv | HttpRouter.HttpRouter>
} = { layer: (path, options) => Layer.effectDiscard(mount(path, options)) }
