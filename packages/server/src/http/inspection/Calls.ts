/** Answers the routes for workflows and queues. All of them read and write with the caller's rights. */
import { InvalidRequest } from "@distkv/core"
import * as Inspection from "@distkv/effect/internal"
import type { Page } from "@distkv/jobs/internal/reports"
import { Effect } from "effect"
import { Exposition } from "../metrics/Exposition.ts"
import { prometheusType } from "../metrics/Prometheus.ts"
import { noCache } from "../protocol/Answer.ts"
import { checkNames } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { jobCalls } from "./JobCalls.ts"
import { measureJobs } from "./JobMetrics.ts"
import { answerJson, type Call, type Kv, rowsPerPage, textLength } from "./JsonCall.ts"
import { runFilters } from "./RunStates.ts"

export interface Overview {
  readonly names: ReadonlyArray<string>
  readonly oldestDue: Inspection.OldestDue | null
}

export interface RunWithSteps {
  /** Null if it does not exist. */
  readonly run: Inspection.RunDetails | null
  readonly steps: Page<Inspection.StepReport>
}

const openCluster = (kv: Kv, query: Query) => Inspection.openCluster(kv, query.get("prefix"))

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
  if (prefix !== "") yield* measureJobs(kv, prefix, out)
  return { status: 200, headers: `Content-Type: ${prometheusType}\r\n${noCache}`, body: out.text }
})

export const calls = {
  metrics,
  overview: answerJson([], readOverview),
  runs: answerJson(["name", "state", "after"], readRuns),
  run: answerJson(["name", "id", "after"], readRun),
  ...jobCalls
}

export type CallName = keyof typeof calls
