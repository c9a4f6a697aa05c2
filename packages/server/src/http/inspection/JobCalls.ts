/**
 * Answers the routes for queues, jobs and schedules.
 *
 * Invariant: they touch only keys below `prefix`, and those of its schedules and charts. Names and ids are escaped, and
 * cursors are appended to a prefix.
 */
import { InvalidRequest, type ServiceError } from "@distkv/core"
import * as Reports from "@distkv/jobs/internal/reports"
import { Effect } from "effect"
import type { Query } from "../protocol/RequestTarget.ts"
import { jobStates } from "./JobStates.ts"
import { answerJson, type Call, type Kv, rowsPerPage, textLength } from "./JsonCall.ts"

export interface QueueDetails {
  readonly queue: Reports.QueueReport
  /** As `after`, it limits an action on all jobs to those that `queue` has counted. */
  readonly cutOff: string
  readonly hung: ReadonlyArray<Reports.HungHandler>
  readonly schedule: Reports.ScheduleReport | null
}

const chartedMinutes = 60
const queuesPerSearch = 100
/** The most characters of a payload or result on the page of its job. */
const jobTextLength = 65_536

const refuse = (message: string): Effect.Effect<never, InvalidRequest> => Effect.fail(new InvalidRequest({ message }))

const readPrefix = (query: Query): string => query.get("prefix") ?? "queue/"

const toPage = (query: Query) => ({ after: query.get("after"), limit: rowsPerPage, textLength })

const forQueue = (
  names: ReadonlyArray<string>,
  read: (queue: Reports.NamedQueue, query: Query) => Effect.Effect<unknown, ServiceError>
): Call =>
  answerJson(
    ["name", ...names],
    (kv, query) => read(Reports.openQueue(kv, readPrefix(query), query.get("name") ?? ""), query)
  )

const readQueue = (queue: Reports.NamedQueue): Effect.Effect<QueueDetails, ServiceError> =>
  Effect.flatMap(Reports.readRanges(queue), (ranges) =>
    Effect.all({
      cutOff: Effect.succeed(Reports.toFirstCursor(ranges)),
      queue: Effect.map(Reports.summarizeQueue(queue, ranges), (summary) => ({ name: queue.name, ...summary })),
      hung: Reports.listHung(queue, rowsPerPage),
      schedule: Reports.findSchedule(queue.kv, queue.prefix, queue.name, textLength).pipe(
        Reports.orIfForbidden(null)
      )
    }))

const readActivity = (kv: Kv, query: Query): Effect.Effect<Reports.ActivityReport, ServiceError> => {
  const name = query.get("name")
  return Reports.readActivity(kv, readPrefix(query), chartedMinutes, name && Reports.toSegment(name))
}

const act = (action: Reports.JobAction): Call =>
  forQueue([
    "id",
    "all",
    "after",
    ...{ "cancel": ["running"], "retry": ["handle"], "drop": ["handle"], "run-now": [] }[action]
  ], (queue, query) => {
    const [id, all, handle, running = "false"] = ["id", "all", "handle", "running"].map((name) => query.get(name))
    if ([id, all, handle].filter((one) => one !== undefined).length !== 1) {
      return refuse("give either the id of one job, or all with the state of the jobs")
    }
    if (running !== "true" && running !== "false") return refuse("running must be true or false")
    if (id !== undefined) return Reports.actOnJob(queue, action, id, running === "true")
    return all === undefined
      ? Reports.resolveFailed(queue, handle!, action as "retry" | "drop")
      : Reports.actOnJobs(queue, action, all, query.get("after"))
  })

const pauseOrResume = (action: "pause" | "resume"): Call =>
  forQueue(
    [],
    (queue) =>
      queue.name === ""
        ? refuse("give the name of a queue")
        : Effect.as(Reports.pauseOrResume(queue, action), "done")
  )

export const jobCalls = {
  queues: answerJson(
    ["after"],
    (kv, query) => Reports.listQueues(kv, readPrefix(query), { ...toPage(query), concurrency: 1 })
  ),
  schedules: answerJson(["after"], (kv, query) => Reports.listSchedules(kv, readPrefix(query), toPage(query))),
  activity: answerJson(["name"], readActivity),
  search: answerJson(
    ["id", "after"],
    (kv, query) =>
      Reports.searchQueues(kv, readPrefix(query), query.get("id") ?? "", {
        ...toPage(query),
        limit: queuesPerSearch
      })
  ),
  queue: forQueue([], readQueue),
  job: forQueue(["id"], (queue, query) => Reports.findJob(queue, query.get("id") ?? "", jobTextLength)),
  jobs: forQueue(["state", "after"], (queue, query) => {
    const state = jobStates.find((one) => one === query.get("state"))
    return state === undefined
      ? refuse(`state must be one of ${jobStates.join(", ")}`)
      : Reports.listFullJobs(queue, state, toPage(query))
  }),
  failed: forQueue(["after"], (queue, query) => Reports.listFailed(queue, toPage(query))),
  retry: act("retry"),
  drop: act("drop"),
  cancel: act("cancel"),
  runNow: act("run-now"),
  pause: pauseOrResume("pause"),
  resume: pauseOrResume("resume"),
  trigger: forQueue(
    [],
    (queue) => Effect.map(Reports.triggerSchedule(queue), (isAdded) => isAdded ? "done" : "gone")
  )
}
