/** The HTTP client, in a module of its own, so that only commands that need it load it. */
import type { ClientOptions } from "@distkv/client"
import { Effect } from "effect"
import { credentialsOf } from "./Credentials.ts"
import type { CommandFailed } from "./ExitStatus.ts"
import { defaultUrls, type EndpointFlags } from "./Flags.ts"

/** The options of a client, from the flags that all client commands share. */
export const clientOptions = (flags: EndpointFlags): Effect.Effect<ClientOptions, CommandFailed> =>
  Effect.map(credentialsOf(flags), ({ token, url }) => ({
    endpoints: url !== undefined && flags.urls === defaultUrls ? [url] : flags.urls,
    token,
    caFile: flags.caFile
  }))

/** A client of the nodes at these endpoints. */
export const connect = Effect.fnUntraced(function*(flags: EndpointFlags) {
  const { DistKvClient } = yield* Effect.promise(() => import("@distkv/client"))
  return yield* DistKvClient.make(yield* clientOptions(flags))
})
