/** `connect`. It loads no part of a node, and SSH only for `ssh://` endpoints. */
import { RemoteDistKv } from "@distkv/client"
import { findCallbacks } from "@distkv/client/internal"
import { DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { Context, Effect, Layer } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { ConnectOptions } from "../api/Options.ts"
import { invalid } from "../running/Failures.ts"
import { openSimulated } from "./Simulated.ts"
import { type Build, captureOptions, checkNames, type Names, omitStartOptions, start, startNames } from "./Start.ts"

const names: Names<ConnectOptions> = {
  ...startNames,
  endpoints: true,
  token: true,
  tokenFile: true,
  ca: true,
  caFile: true,
  cert: true,
  key: true,
  certFile: true,
  keyFile: true,
  ssh: true,
  webSocket: true
}

const build = (options: ConnectOptions): Build =>
  Effect.gen(function*() {
    const { ssh, ...own } = omitStartOptions(options)
    if (!Array.isArray(own.endpoints) || !own.endpoints.every((endpoint) => typeof endpoint === "string")) {
      return yield* invalid('endpoints must be a list of URLs, such as ["http://127.0.0.1:11000"]')
    }
    const tunnels = own.endpoints.some((endpoint) => /^ssh:/i.test(endpoint))
      ? yield* (yield* Effect.promise(() => import("./parts/Tunnels.ts"))).makeTunnels(ssh)
      : undefined
    const context = yield* Layer.build(RemoteDistKv.layer({ ...own, ssh: tunnels }))
    const kv = Context.get(context, ServiceKey)
    const storeName = { kind: "remote", id: own.endpoints.toSorted().join(" ") } as const
    return { kv, direct: findCallbacks(kv) ?? null, url: null, storeName }
  })

/**
 * A client of running nodes: `await connect({ endpoints: ["https://kv:11000"], token })`. It connects when a call needs
 * it, and fails over between the endpoints.
 *
 * @example
 * ```ts
 * await using kv = await connect({ endpoints: ["http://127.0.0.1:11000"] })
 * console.log(await kv.get("no/such/key")) // => null
 * ```
 */
export const connect = async (given: ConnectOptions): Promise<DistKv> => {
  const simulated = openSimulated(given)
  if (simulated !== undefined) return simulated
  const options = captureOptions(given)
  checkNames("connect", options, names)
  return await start(options, false, build(options))
}
