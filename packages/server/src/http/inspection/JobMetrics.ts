/** The metrics of queues and schedules. They are read from the store, so all nodes report the same. */
import type { DistKv, ServiceError } from "@distkv/core"
import { listQueues, orIfForbidden, type QueueReport, readActivity } from "@distkv/jobs/internal/reports"
import { Effect } from "effect"
import type { Exposition } from "../metrics/Exposition.ts"
import { measureSchedules } from "./ScheduleMetrics.ts"

/** Each queue adds a dozen series to the metrics, and as many reads to a scrape. */
const maxMeasuredQueues = 500
const recentMinutes = 5

export const measureJobs = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  prefix: string,
  out: Exposition
): Effect.fn.Return<void, ServiceError> {
  const { items, next } = yield* listQueues(kv, prefix, { limit: maxMeasuredQueues })
  out.gauge(
    "queues_truncated",
    `1 if there are over ${maxMeasuredQueues} queues, so that the rest have no metrics.`,
    Number(next !== null)
  )
  const measure = (name: string, help: string, read: (queue: QueueReport) => number) =>
    out.labelled(`queue_${name}`, "gauge", help, "queue", items.map((queue) => [queue.name, read(queue)]))
  measure(
    "oldest_due_seconds",
    "Age of the oldest job that a worker could take.",
    (q) => (q.oldestDueMs ?? 0) / 1000
  )
  measure("waiting_elements", "The sum of the waiting and the delayed jobs.", (q) => q.waiting + q.delayed)
  measure("waiting_jobs", "Jobs that are due, and wait for a worker.", ({ waiting }) => waiting)
  measure("delayed_jobs", "Jobs that wait for their time, or for their next attempt.", ({ delayed }) => delayed)
  measure("running_jobs", "Jobs that a worker has claimed.", ({ running }) => running)
  measure("retrying_jobs", "Unfinished jobs with a failed attempt. A lower bound in a long queue.", (q) => q.retrying)
  measure("hung_handlers", "Handlers that still run after their timeout, and occupy a slot.", ({ hung }) => hung)
  measure("oldest_running_seconds", "Age of the oldest running attempt.", (q) => (q.oldestRunningMs ?? 0) / 1000)
  measure("paused", "1 if the queue is paused.", ({ paused }) => Number(paused))
  measure("failed_elements", "Jobs that have no attempt left.", ({ failed }) => failed)
  measure("most_failed_attempts", "The most failed attempts of a job that has attempts left.", (q) => q.mostFailures)
  const activity = yield* readActivity(kv, prefix, recentMinutes).pipe(orIfForbidden(null))
  for (const outcome of ["completed", "failed"] as const) {
    if (activity === null) break
    const counts = new Map([
      ...items.map(({ name }) => [name, 0] as const),
      ...activity.queues.map((one) => [one.name, one[outcome]] as const)
    ])
    const help = `Attempts that have ${outcome} in all processes, in this minute and the ${
      recentMinutes - 1
    } before it.`
    out.labelled(`queue_recent_${outcome}_attempts`, "gauge", help, "queue", counts)
  }
  yield* measureSchedules(kv, prefix, out)
})
