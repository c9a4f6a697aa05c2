/** The HTTP client, in a module of its own, so that only commands that need it load it. */
import type { ClientOptions } from "@distkv/client"
import type { InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import { credentialsOf } from "./Credentials.ts"
import type { CommandFailed } from "./ExitStatus.ts"
import { defaultUrls, type EndpointFlags } from "./Flags.ts"

/** SSH is loaded only if an endpoint needs it. */
const tunnelsOf = Effect.fnUntraced(function*({ ssh, urls }: EndpointFlags) {
  if (!urls.some((url) => url.startsWith("ssh:"))) return undefined
  const { SshTunnels } = yield* Effect.promise(() => import("@distkv/transport-ssh"))
  return yield* SshTunnels.make(ssh)
})

/** The options of a client, from the flags that all client commands share. */
export const clientOptions = (flags: EndpointFlags): Effect.Effect<ClientOptions, CommandFailed | InvalidRequest> =>
  Effect.zipWith(credentialsOf(flags), tunnelsOf(flags), ({ token, url }, ssh) => ({
    endpoints: url !== undefined && flags.urls === defaultUrls ? [url] : flags.urls,
    token,
    ssh,
    caFile: flags.caFile
  }))

/** A client of the nodes at these endpoints. */
export const connect = Effect.fnUntraced(function*(flags: EndpointFlags) {
  const { DistKvClient } = yield* Effect.promise(() => import("@distkv/client"))
  return yield* DistKvClient.make(yield* clientOptions(flags))
})
