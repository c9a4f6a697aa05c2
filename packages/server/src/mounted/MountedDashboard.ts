/**
 * The dashboard as a handler in an application's own server. It ignores the path: the page calls its own URL, and names
 * the route in the parameter `api`. So it works wherever it is mounted. It keeps no state, so any replica can answer.
 */
import { defect, findRemoteDetails, problemOf } from "@distkv/client/internal"
import { type DistKv, Forbidden, type ServiceError, Shutdown, type Status } from "@distkv/core"
import { backendFor, findCurrent, findNodeCalls } from "@distkv/core/internal"
import { Effect, Scope } from "effect"
import { jobCalls } from "../http/inspection/JobCalls.ts"
import { jobRoutes } from "../http/inspection/JobRoutes.ts"
import { RequestMetrics } from "../http/metrics/RequestMetrics.ts"
import { type Answer, jsonAnswer, problemAnswer } from "../http/protocol/Answer.ts"
import { parseQuery } from "../http/protocol/RequestTarget.ts"
import { clusterJson, encodeCluster } from "../http/routes/Cluster.ts"
import { counters, page, redisDetails } from "../http/routes/Dashboard.ts"
import { NodeView } from "../http/serving/NodeView.ts"
import type { ServeKeys } from "./KeyRoutes.ts"
import { type Incoming, type Reply, toReply } from "./Messages.ts"
import type { MountOptions } from "./MountOptions.ts"
import { refuseByAccess, refuseOtherSites, refuseStrangers } from "./Refusals.ts"

export { readNodeRequest, readWebRequest, toWebResponse, writeNodeReply } from "./Messages.ts"

export type ServeMounted = (options: MountOptions, incoming: Incoming) => Effect.Effect<Reply>

const toProblem = (error: ServiceError): Reply => toReply(problemAnswer(problemOf(error)))

export const closedReply: Reply = toProblem(new Shutdown())

const answerPage = (options: MountOptions): Effect.Effect<Answer> =>
  Effect.map(page(), (answer) => {
    const element = `<div id="app" data-mount="${encodeURIComponent(JSON.stringify(options))}">`
    return { ...answer, body: String(answer.body).replace('<div id="app">', element) }
  })

const answerCounters = Effect.fnUntraced(function*(kv: DistKv["Service"]): Effect.fn.Return<Answer, ServiceError> {
  const backend = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
  const status = yield* kv.status
  return yield* counters({ kv, backend, metrics: new RequestMetrics(), view: new NodeView(() => status) })
})

/** A follower's plain status lacks the leader's report, which the page would show as a problem. */
const readFullStatus = Effect.fnUntraced(function*(kv: DistKv["Service"]): Effect.fn.Return<Status, ServiceError> {
  const status = yield* (findNodeCalls(kv)?.status ?? kv.status)
  const askRemote = findRemoteDetails(findCurrent(kv))
  if (askRemote === undefined || status.leader === null || status.failureTolerance !== null) return status
  return (yield* askRemote("status")).status ?? status
})

const serve = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  keyRoutes: Effect.Effect<ServeKeys>,
  options: MountOptions,
  incoming: Incoming
): Effect.fn.Return<Reply, ServiceError> {
  const unauthorized = yield* refuseStrangers(options, incoming)
  if (unauthorized !== null) return yield* new Forbidden({ message: unauthorized })
  const isRead = incoming.method === "GET" || incoming.method === "HEAD"
  if (isRead && !incoming.search.split("&").some((part) => part.startsWith("api="))) {
    return toReply(yield* answerPage(options))
  }
  const query = new Map(yield* Effect.fromResult(parseQuery(incoming.search)))
  const [method, path] = [isRead ? "GET" : query.get("method") ?? incoming.method, `/${query.get("api")}`]
  const line = `${method} ${path}`
  const refusal = refuseOtherSites(incoming) ?? refuseByAccess(options, line, query.get("prefix"))
  if (refusal !== null) return yield* new Forbidden({ message: refusal })
  query.delete("api")
  query.delete("method")
  const name = jobRoutes.get(line)
  if (name !== undefined) {
    return toReply(
      yield* jobCalls[name]({ kv, view: new NodeView(() => null) }, new Map([["prefix", options.prefix], ...query]))
    )
  }
  if (path === "/v1/cluster") {
    const status = yield* readFullStatus(kv)
    return toReply(jsonAnswer(encodeCluster(clusterJson(status, null)), ""))
  }
  if (path === "/dashboard/counters") return toReply(yield* answerCounters(kv))
  if (path === "/dashboard/redis") return toReply(yield* redisDetails(kv, options.access !== "jobs"))
  return yield* (yield* keyRoutes)(method, `${path}?${new URLSearchParams([...query]).toString()}`, incoming)
})

/** Serves all dashboards of a store. The routes for keys are loaded for their first request, and end with the scope. */
export const startDashboard = Effect.fnUntraced(
  function*(kv: DistKv["Service"]): Effect.fn.Return<ServeMounted, never, Scope.Scope> {
    const scope = yield* Effect.scope
    const keyRoutes = yield* Effect.cached(
      Effect.flatMap(
        Effect.promise(() => import("./KeyRoutes.ts")),
        (code) => Scope.provide(code.startKeyRoutes(kv), scope)
      ).pipe(Effect.uninterruptible)
    )
    return (options, incoming) =>
      serve(kv, keyRoutes, options, incoming).pipe(
        Effect.catch((error) => Effect.succeed(toProblem(error))),
        Effect.catchDefect((cause) =>
          Effect.as(Effect.logError("a request of the dashboard has failed", cause), toReply(problemAnswer(defect)))
        )
      )
  }
)
