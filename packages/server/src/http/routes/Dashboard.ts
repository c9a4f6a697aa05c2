/** The dashboard's page, and the data that only it needs. */
import { defect, findRemoteDetails, type NodeDetails } from "@distkv/client/internal"
import type { NodeMetrics, ServiceError } from "@distkv/core"
import { bucketBounds, findCurrent } from "@distkv/core/internal"
import type { RedisDetails } from "@distkv/redis/internal"
import { Effect } from "effect"
import { listCallBuckets, maySeeAllKeys, readRedisDetails } from "../../access/NodeDetails.ts"
import { type Answer, jsonAnswer, noCache, problemAnswer } from "../protocol/Answer.ts"
import type { RawRow, Serve } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"
import { StartedWith } from "../serving/StartedWith.ts"

/** The page cannot use `/metrics`: a scrape restarts the measurement of the event loop, and JSON has no durations. */
export interface Counters {
  /** Milliseconds since the process started. */
  readonly uptimeMs: number
  /** When it started. This tells apart the processes that answer behind one proxy. */
  readonly startedAt?: number
  readonly node: NodeMetrics
  /** The upper bounds of the buckets, in seconds. One more bucket counts all longer requests. */
  readonly bounds: ReadonlyArray<number>
  /** The number of HTTP requests in each bucket, by operation. */
  readonly durations: Readonly<Record<string, ReadonlyArray<number>>>
  /** The same for all reads and writes of the node, also embedded ones. A service that wraps a node's has none. */
  readonly calls?: NodeDetails["calls"]
  readonly startedWith: StartedWith
}

/** A node in another thread or process has measured the calls there. */
const readWithCalls = (
  backend: Serving["backend"],
  kv: Serving["kv"]
): Effect.Effect<NodeMetrics & NodeDetails, ServiceError> =>
  findRemoteDetails(findCurrent(kv))?.("calls") ??
    Effect.map(kv.metrics, (node) => ({ ...node, calls: listCallBuckets(backend) }))

export const counters = (
  { backend, kv, metrics, view }: Pick<Serving, "backend" | "kv" | "metrics" | "view">
): Effect.Effect<Answer, ServiceError> =>
  Effect.zipWith(readWithCalls(backend, kv), StartedWith, ({ calls, ...node }, startedWith) => {
    const durations = Object.fromEntries(Array.from(metrics.durations, ([name, { buckets }]) => [name, [...buckets]]))
    const times = { uptimeMs: performance.now(), startedAt: performance.timeOrigin }
    const json: Counters = { ...times, node, bounds: bucketBounds, durations, calls, startedWith }
    return jsonAnswer(JSON.stringify(json), view.headers())
  })

export type { RedisDetails }

export const redisDetails = (kv: Serving["kv"], showsNames: boolean): Effect.Effect<Answer, ServiceError> =>
  Effect.zipWith(
    kv.metrics,
    readRedisDetails(kv, { showsNames }),
    (node, redis) => jsonAnswer(JSON.stringify({ node, redis }), "")
  )

const redisForCaller = ({ kv }: Serving): Effect.Effect<Answer, ServiceError> =>
  Effect.flatMap(maySeeAllKeys(kv), (showsNames) => redisDetails(kv, showsNames))

/** The id and the owner's name of each lease that the caller may see, up to 10,000. */
export type LeaseOwners = ReadonlyArray<readonly [id: string, owner: string | null]>

const leaseOwners = ({ backend, caller: { rights }, kv, view }: Serving): Effect.Effect<Answer, ServiceError> =>
  Effect.map(kv.leases.list({ limit: 10_000 }), (leases) => {
    // Other roles see only their own leases.
    const nameOf = rights.role === "admin" ? backend.access?.ownerName : () => rights.name
    const json: LeaseOwners = leases.map(({ id }) => [String(id), nameOf?.(id) ?? null])
    return jsonAnswer(JSON.stringify(json), view.headers())
  })

const load = async (): Promise<Answer> => {
  const { html, policy } = await (await import("./DashboardPage.ts")).loadPage()
  return {
    status: 200,
    headers: `Content-Type: text/html; charset=utf-8\r\nContent-Security-Policy: ${policy}\r\n` +
      `X-Content-Type-Options: nosniff\r\nReferrer-Policy: same-origin\r\n${noCache}`,
    body: Buffer.from(html)
  }
}

let loaded: Promise<Answer> | undefined

/** Loads the page for the first request, and again after a failure. */
export const page = (): Effect.Effect<Answer> =>
  Effect.catch(Effect.tryPromise(() => loaded ??= load()), ({ cause }) => {
    loaded = undefined
    return Effect.as(Effect.logError("the dashboard could not be loaded", cause), problemAnswer(defect))
  })

const answering = (make: (serving: Serving) => Effect.Effect<Answer, ServiceError>): Serve => (exchange) =>
  exchange.run(() => make(exchange.serving))

export const dashboard: Readonly<Record<string, RawRow>> = {
  "GET /": { rights: "public", operation: null, local: true, serve: (exchange) => exchange.run(page) },
  "GET /dashboard/counters": { rights: "read", operation: null, local: true, serve: answering(counters) },
  "GET /dashboard/redis": { rights: "read", operation: null, serve: answering(redisForCaller) },
  "GET /dashboard/leases": { rights: "read", operation: null, serve: answering(leaseOwners) }
}
