/**
 * `DistKv` served by remote nodes, with the same interface, checks and errors as an embedded node.
 *
 * `join` works only in the process of the joining node; here it fails with `InvalidRequest`.
 */
import { DistKv, type InvalidRequest } from "@distkv/core/internal/contract"
import { Clock, Deferred, Effect, Layer, type Scope } from "effect"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { remoteOverChooser } from "./failover/Cluster.ts"
import { connectScoped } from "./failover/Connect.ts"
import { withCurrentValues } from "./service/CurrentValues.ts"
import { makeService } from "./service/Service.ts"

/** After its scope is closed, every call fails with `Shutdown`. */
const make = Effect.fnUntraced(function*(
  options: ClientOptions
): Effect.fn.Return<DistKv["Service"], InvalidRequest, Scope.Scope> {
  const chooser = yield* connectScoped(options, 0)
  const closed = yield* Deferred.make<void>()
  yield* Effect.addFinalizer(() => Deferred.succeed(closed, undefined))
  const remote = withCurrentValues(remoteOverChooser(chooser, 0), yield* Effect.context())
  return makeService(remote, yield* Clock.Clock, Deferred.await(closed))
})

/**
 * `DistKv` served by remote nodes: `RemoteDistKv.layer({ endpoints: ["http://127.0.0.1:11000"] })`. A call is served if
 * any endpoint can serve it. A write takes effect once, even if it is repeated at another node.
 */
export const layer = (options: ClientOptions): Layer.Layer<DistKv, InvalidRequest> =>
  Layer.effect(DistKv, make(options))
