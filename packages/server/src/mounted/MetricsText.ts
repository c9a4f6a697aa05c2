/** The metrics that a service serves itself. Those of its process are left to its own Prometheus client. */
import type { DistKv, ServiceError } from "@distkv/core"
import { backendFor, warnSparingly } from "@distkv/core/internal"
import { Effect } from "effect"
import { measureJobs } from "../http/inspection/JobMetrics.ts"
import { Exposition } from "../http/metrics/Exposition.ts"
import { writeNodeMetrics } from "../http/metrics/Prometheus.ts"

/** If the jobs cannot be read, as without a leader, the node's metrics matter most. So they are returned alone. */
export const collectMetrics = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  prefix: string
): Effect.fn.Return<Exposition, ServiceError> {
  const [node, jobs] = [new Exposition("distkv_"), new Exposition("distkv_")]
  const { durations } = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
  const status = yield* kv.status
  writeNodeMetrics(node, status, yield* kv.metrics, durations)
  const isRead = status.leader !== null && (yield* Effect.catch(
    Effect.as(measureJobs(kv, prefix, jobs), true),
    ({ message }) => Effect.as(warnSparingly(kv, "job metrics", `the metrics lack the jobs: ${message}`), false)
  ))
  node.gauge("jobs_readable", "1 if this scrape has the metrics of queues and schedules.", Number(isRead))
  if (isRead) node.families.push(...jobs.families)
  return node
})

export const renderMetrics = (kv: DistKv["Service"], prefix: string): Effect.Effect<string, ServiceError> =>
  Effect.map(collectMetrics(kv, prefix), ({ text }) => text)
