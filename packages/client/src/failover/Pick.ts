/** Chooses a node for a caller that makes its own request. */
import { Effect, identity } from "effect"
import type { Failure } from "../calls/Link.ts"
import type { ClientOptions } from "../connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "../connections/Endpoint.ts"
import { connectTo } from "./Connect.ts"
import type { NodeLink } from "./NodeLink.ts"
import { runRequest } from "./Requests.ts"

/** The endpoints, beginning with the address of a node that has just reported a leader, if there is a choice. */
export const orderEndpoints = Effect.fnUntraced(function*(options: ClientOptions, timeoutMs: number) {
  const all = yield* Effect.fromResult(endpointsOf(options))
  const first = yield* runRequest<NodeLink, Endpoint, Failure>(
    yield* Effect.acquireRelease(connectTo(all, Infinity), (chooser) => Effect.sync(() => chooser.close())),
    { name: "choose", send: (link, attempt) => attempt.succeed(link.endpoint) },
    // A write waits for such a node.
    { kind: "write", needsLeader: true, timeoutMs },
    undefined,
    identity
  )
  return [first, ...all.filter(({ url }) => url !== first.url)]
}, Effect.scoped)
