/** The HTTP client, in a module of its own, so that only commands that need it load it. */
import type { ClientOptions } from "@distkv/client"
import { Effect } from "effect"
import type { EndpointFlags } from "./Flags.ts"

/** The options of a client, from the flags that all client commands share. */
export const clientOptions = (flags: EndpointFlags): Effect.Effect<ClientOptions> =>
  Effect.succeed({ endpoints: flags.urls, caFile: flags.caFile })

/** A client of the nodes at these endpoints. */
export const connect = Effect.fnUntraced(function*(flags: EndpointFlags) {
  const { DistKvClient } = yield* Effect.promise(() => import("@distkv/client"))
  return yield* DistKvClient.make(yield* clientOptions(flags))
})
