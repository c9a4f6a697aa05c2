/** Answers the routes for workflows and queues. All of them read and write with the caller's rights. */
import { InvalidRequest, type ServiceError } from "@distkv/core"
import * as Inspection from "@distkv/effect/internal"
import { Effect } from "effect"
import { Exposition } from "../http/metrics/Exposition.ts"
import { prometheusType } from "../http/metrics/Prometheus.ts"
import { type Answer, jsonAnswer, noCache } from "../http/protocol/Answer.ts"
import { checkNames } from "../http/protocol/Parameters.ts"
import type { Query } from "../http/protocol/RequestTarget.ts"
import type { Serving } from "../http/serving/Serving.ts"
import { openStates } from "./JobStates.ts"
import { runFilters } from "./RunStates.ts"
import { measureSchedules } from "./ScheduleMetrics.ts"

export interface Overview {
  readonly names: ReadonlyArray<string>
  readonly oldestDue: Inspection.OldestDue | null
}

export interface RunWithSteps {
  /** Null if it does not exist. */
  readonly run: Inspection.RunDetails | null
  readonly steps: Inspection.Page<Inspection.StepReport>
}

type Kv = Serving["kv"]
type Call = (serving: Serving, query: Query) => Effect.Effect<Answer, ServiceError>

const rowsPerPage = 20
/** The command line shows longer texts whole. */
const textLength = 4096
/** Each queue adds ten series to the metrics. */
const maxMeasuredQueues = 500

const answerJson = (
  names: ReadonlyArray<string>,
  read: (kv: Kv, query: Query) => Effect.Effect<unknown, ServiceError>
): Call =>
  Effect.fnUntraced(function*({ kv, view }, query) {
    yield* Effect.fromResult(checkNames(query, new Set(["prefix", ...names])))
    return jsonAnswer(JSON.stringify(yield* read(kv, query)), view.headers())
  })

const openCluster = (kv: Kv, query: Query) => Inspection.openCluster(kv, query.get("prefix"))

const openQueue = (kv: Kv, query: Query) =>
  Inspection.openQueue(kv, query.get("prefix") ?? "queue/", query.get("name") ?? "")

const readOverview = Effect.fnUntraced(function*(kv: Kv, query: Query) {
  const records = yield* openCluster(kv, query)
  const names = yield* Inspection.listWorkflowNames(records)
  return { names, oldestDue: yield* Inspection.findOldestDue(records) } satisfies Overview
})

const readRuns = Effect.fnUntraced(function*(kv: Kv, query: Query) {
  const state = runFilters.find((one) => one === query.get("state"))
  if (state !== query.get("state")) {
    return yield* new InvalidRequest({ message: `state must be one of ${runFilters.join(", ")}` })
  }
  const wanted = { name: query.get("name"), state, after: query.get("after"), limit: rowsPerPage }
  return yield* Inspection.listRuns(yield* openCluster(kv, query), wanted)
})

const readRun = Effect.fnUntraced(function*(kv: Kv, query: Query) {
  const records = yield* openCluster(kv, query)
  const name = { workflowName: query.get("name") ?? "", executionId: query.get("id") ?? "" }
  const run = yield* Inspection.describeRun(records, name, textLength)
  const steps = yield* Inspection.listSteps(records, name, {
    after: query.get("after"),
    limit: rowsPerPage,
    textLength
  })
  return { run, steps } satisfies RunWithSteps
})

const toPage = (query: Query) => ({ after: query.get("after"), limit: rowsPerPage, textLength })

const readJobs = (kv: Kv, query: Query) => {
  const state = openStates.find((one) => one === query.get("state"))
  return state === undefined
    ? Effect.fail(new InvalidRequest({ message: `state must be one of ${openStates.join(", ")}` }))
    : Inspection.listJobs(openQueue(kv, query), state, toPage(query))
}

const resolve = (action: "retry" | "drop"): Call =>
  answerJson(
    ["name", "handle"],
    (kv, query) => Inspection.resolveFailed(openQueue(kv, query), query.get("handle") ?? "", action)
  )

/** `cluster` and `queues` are the prefixes. An empty one leaves its metrics out. */
const metrics: Call = Effect.fnUntraced(function*({ kv }, query) {
  yield* Effect.fromResult(checkNames(query, new Set(["cluster", "queues"])))
  const [cluster, prefix] = [query.get("cluster") ?? "cluster/", query.get("queues") ?? "queue/"]
  const out = new Exposition("distkv_")
  if (cluster !== "") {
    const oldest = yield* Inspection.findOldestDue(yield* Inspection.openCluster(kv, cluster))
    const help = "Time for which the oldest due message of Effect's cluster has had no reply."
    out.gauge("workflow_oldest_due_seconds", help, (oldest?.ageMs ?? 0) / 1000)
  }
  const { items } = prefix === ""
    ? { items: [] }
    : yield* Inspection.listQueues(kv, prefix, { limit: maxMeasuredQueues })
  const measure = (name: string, help: string, read: (queue: Inspection.QueueReport) => number) =>
    out.labelled(`queue_${name}`, "gauge", help, "queue", items.map((queue) => [queue.name, read(queue)]))
  measure(
    "oldest_due_seconds",
    "Age of the oldest element that a worker could take.",
    (q) => (q.oldestDueMs ?? 0) / 1000
  )
  measure("waiting_elements", "The sum of the waiting and the delayed jobs.", (q) => q.waiting + q.delayed)
  measure("waiting_jobs", "Jobs that are due, and wait for a worker.", ({ waiting }) => waiting)
  measure("delayed_jobs", "Jobs that wait for their time, or for their next attempt.", ({ delayed }) => delayed)
  measure("running_jobs", "Jobs that a worker has claimed.", ({ running }) => running)
  measure("retrying_jobs", "Unfinished jobs with a failed attempt. A lower bound in a long queue.", (q) => q.retrying)
  measure("hung_handlers", "Handlers that go on after their timeout, and occupy a slot.", ({ hung }) => hung)
  measure("oldest_running_seconds", "Age of the oldest running attempt.", (q) => (q.oldestRunningMs ?? 0) / 1000)
  measure("paused", "1 if the queue is paused.", ({ paused }) => Number(paused))
  measure("failed_elements", "Elements that have no attempt left.", ({ failed }) => failed)
  if (prefix !== "") yield* measureSchedules(kv, prefix, out)
  return { status: 200, headers: `Content-Type: ${prometheusType}\r\n${noCache}`, body: out.text }
})

export const calls = {
  metrics,
  overview: answerJson([], readOverview),
  runs: answerJson(["name", "state", "after"], readRuns),
  run: answerJson(["name", "id", "after"], readRun),
  queues: answerJson(
    ["after"],
    (kv, query) =>
      Inspection.listQueues(kv, query.get("prefix") ?? "queue/", { after: query.get("after"), limit: rowsPerPage })
  ),
  schedules: answerJson(
    ["after"],
    (kv, query) => Inspection.listSchedules(kv, query.get("prefix") ?? "queue/", toPage(query))
  ),
  jobs: answerJson(["name", "state", "after"], readJobs),
  failed: answerJson(
    ["name", "after"],
    (kv, query) => Inspection.listFailed(openQueue(kv, query), toPage(query))
  ),
  retry: resolve("retry"),
  drop: resolve("drop")
}

export type CallName = keyof typeof calls
