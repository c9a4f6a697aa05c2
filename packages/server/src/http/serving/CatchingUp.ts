/** Holds a request back until the node's tokens are recent enough to decide on it. */
import type { ReadError } from "@distkv/core"
import { defaultTimeoutMs, type Need } from "@distkv/core/internal"
import { Effect, Result } from "effect"
import type { IncomingMessage } from "node:http"
import type { Gate } from "../../access/Gate.ts"
import { timeoutOf } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import type { Route } from "./Route.ts"

const needOf = (route: Route, { method }: IncomingMessage, query: Query): Need => {
  if (route.calls === "localCalls") return "status"
  if (query.get("consistency") !== "stale" || (method !== "GET" && method !== "HEAD")) return "leader"
  return { revision: Math.max(Number(query.get("minRevision") ?? 0), Number(query.get("atRevision") ?? 0)) }
}

/** The time of waiting is taken off the request's `timeout`. */
export const catchUp = Effect.fnUntraced(function*(
  gate: Gate,
  route: Route,
  request: IncomingMessage,
  query: Query
): Effect.fn.Return<void, ReadError> {
  // The route refuses a malformed timeout.
  const timeoutMs = Result.getOrUndefined(timeoutOf(query))
  const startedMs = performance.now()
  yield* gate.catchUp(needOf(route, request, query), timeoutMs ?? defaultTimeoutMs)
  if (timeoutMs === undefined) return
  const leftMs = Math.max(1, Math.ceil(timeoutMs - (performance.now() - startedMs)))
  request.url = request.url?.replace(/\?.*/, (text) => text.replace(/(^\?|&)timeout=[^&]*/, `$1timeout=${leftMs}ms`))
})
