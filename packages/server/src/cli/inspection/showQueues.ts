/** `queues`: the queues and schedules, the jobs of one queue, one job, or a change. */
import type { DistKv } from "@distkv/core"
import type { JobState } from "@distkv/jobs"
import * as Reports from "@distkv/jobs/internal/reports"
import { Effect, Schedule, Stream } from "effect"
import { listConditions } from "../../http/inspection/JobStates.ts"
import { failed, misused } from "../ExitStatus.ts"
import { Json } from "../Flags.ts"
import { noteLine, printJson, printLine, table, whileOutputIsOpen } from "../Output.ts"
import {
  type Cell,
  formatAge,
  formatTime,
  openStore,
  printItems,
  readPages,
  type StoreFlags,
  toJson,
  toLine
} from "./Listing.ts"
import { type ChangeFlags, listChanges } from "./QueueChanges.ts"
import { scheduleHeading, toScheduleRow } from "./ScheduleRows.ts"

interface Flags extends StoreFlags, ChangeFlags {
  readonly schedules: boolean
  readonly state: JobState | undefined
  readonly job: string | undefined
  readonly wait: boolean
  readonly hung: boolean
}

type Queue = Reports.NamedQueue

const readFailed = (queue: Queue, textLength: number) =>
  readPages((after) => Reports.listFailed(queue, { after, limit: 500, textLength }))

const chooseTextLength = Effect.map(Json, (isJson) => isJson ? Infinity : 300)

const cutFirstLine = (cause: string | null): string | null => cause?.split("\n")[0] ?? null

/** With `--json`, all lines are of one kind. */
const showOverview = Effect.fnUntraced(function*(kv: DistKv["Service"], flags: Flags) {
  const { limit = Infinity, prefix = "queue/" } = flags
  const page = { limit: Math.min(limit, 100), textLength: yield* chooseTextLength }
  const queues = readPages((after) => Reports.listQueues(kv, prefix, { ...page, after }))
  const schedules = readPages((after) => Reports.listSchedules(kv, prefix, { ...page, after }))
  if (!flags.schedules) {
    let hasQueues = false
    yield* printItems(
      queues.pipe(Stream.take(limit), Stream.onFirst(() => Effect.sync(() => hasQueues = true))),
      ["QUEUE", "WAITING", "RUNNING", "FAILED", "OLDEST DUE", "DELAYED", "OLDEST RUNNING", "STATE"],
      (
        queue
      ) => [
        queue.name,
        queue.waiting,
        queue.running,
        queue.failed,
        formatAge(queue.oldestDueMs),
        queue.delayed,
        formatAge(queue.oldestRunningMs),
        listConditions(queue).map(({ text }) => text).join(", ") || null
      ]
    )
    if (yield* Json) return
    if (!hasQueues) yield* noteLine(`no queue holds a job below ${JSON.stringify(prefix)}; empty queues are not listed`)
    // The caller's token may cover only the queues.
    const first = yield* Effect.catchTag(
      Stream.runHead(schedules),
      "InvalidRequest",
      (error) => error.denied === "Forbidden" ? Effect.succeedNone : Effect.fail(error)
    )
    if (first._tag === "None") return
    if (hasQueues) yield* printLine("")
  }
  yield* printItems(Stream.take(schedules, limit), scheduleHeading, toScheduleRow)
})

const showJobs = Effect.fnUntraced(function*(queue: Queue, { limit = Infinity, state = "failed" }: Flags) {
  const textLength = yield* chooseTextLength
  if (state === "failed") {
    return yield* printItems(
      Stream.take(readFailed(queue, textLength), limit),
      ["ID", "FAILED", "ATTEMPTS", "PAYLOAD", "CAUSE"],
      (one) => [one.id, formatTime(one.failedAt), one.attempts, one.payload, cutFirstLine(one.cause)]
    )
  }
  const page = { limit: Math.min(limit, 100), textLength }
  if (state === "completed") {
    return yield* printItems(
      Stream.take(readPages((after) => Reports.listFullJobs(queue, state, { ...page, after })), limit),
      ["ID", "COMPLETED", "ATTEMPTS", "PAYLOAD", "RESULT"],
      (job) => [job.id, formatTime(job.finishedAt), job.attempts, job.payload, job.result]
    )
  }
  const jobs = Stream.take(readPages((after) => Reports.listJobs(queue, state, { ...page, after })), limit)
  yield* state === "running"
    ? printItems(
      jobs,
      ["ID", "STARTED", "HOST", "PID", "PAYLOAD"],
      (job) => [job.id, formatTime(job.startedAt), job.host, job.pid, job.payload]
    )
    : printItems(
      jobs,
      ["ID", "DUE", "ATTEMPTS", "PAYLOAD", "LAST FAILURE"],
      (job) => [job.id, formatTime(job.dueAt), job.attempts, job.payload, cutFirstLine(job.cause)]
    )
})

const showHung = (queue: Queue, { limit = Infinity }: Flags) =>
  printItems(
    Stream.fromIterableEffect(Reports.listHung(queue, Math.min(limit, 10_000))),
    ["ID", "STARTED", "HOST", "PID"],
    (one) => [one.id, formatTime(one.startedAt), one.host, one.pid]
  )

const printJob = Effect.fnUntraced(function*(job: Reports.FullJobReport, index: number) {
  if (yield* Json) return yield* printJson(toJson(job))
  const rows = Object.entries(toJson(job) as Record<string, Cell>).flatMap(([name, value]) =>
    value === null
      ? []
      : String(value).split("\n").map((line, at) => [at === 0 ? name.replace(/At$/, "") : "", toLine(line)])
  )
  yield* Effect.forEach([...index > 0 ? [""] : [], ...table(rows)], printLine, { discard: true })
})

const showJob = Effect.fnUntraced(
  function*(kv: DistKv["Service"], id: string, { name, prefix = "queue/", wait }: Flags) {
    const found = name === undefined
      ? yield* Stream.runCollect(
        readPages((after) => Reports.searchQueues(kv, prefix, id, { after, limit: 100, textLength: Infinity }))
      )
      : [
        yield* Effect.repeat(Reports.findJob(Reports.openQueue(kv, prefix, name), id, Infinity), {
          until: (job): boolean => !wait || job === null || job.state === "completed" || job.state === "failed",
          schedule: Schedule.spaced(250)
        })
      ].filter((job) => job !== null)
    if (found.length === 0) {
      return yield* failed(
        `no job has the id ${JSON.stringify(id)}: a completed job is kept only with the option keepCompleted`
      )
    }
    yield* Effect.forEach(found, printJob, { discard: true })
    if (wait && found[0]?.state === "failed") return yield* failed("the job has failed")
  }
)

const findMisuse = (
  { cancel, hung, job, limit, name, running, schedules, state, wait }: Flags,
  changes: number
): string | null => {
  if (changes > 1 || (changes === 1 && (name === undefined || limit !== undefined))) {
    return "give a queue's name, only one flag that changes it, such as --retry or --pause, and no --limit"
  }
  if (changes + [state !== undefined, job !== undefined, hung, schedules].filter(Boolean).length > 1) {
    return "give only one of --state, --job, --hung, --schedules and the flags that change a queue"
  }
  if ((state !== undefined || hung || wait) && name === undefined) {
    return "--state, --hung and --wait need a queue's name"
  }
  if (schedules && name !== undefined) return "--schedules lists all schedules: leave out the name"
  if (running && cancel === undefined) return "--running belongs to --cancel; --state running lists the running jobs"
  return wait && job === undefined ? "--wait belongs to --job" : null
}

export const showQueues = Effect.fnUntraced(function*(flags: Flags) {
  const { hung, job, name, pause, prefix = "queue/", resume, trigger } = flags
  const changes = listChanges(flags)
  const misuse = findMisuse(flags, changes.length)
  if (misuse !== null) return yield* misused(misuse)
  const kv = yield* openStore(flags)
  if (job !== undefined) return yield* whileOutputIsOpen(showJob(kv, job, flags))
  if (name === undefined) return yield* whileOutputIsOpen(showOverview(kv, flags))
  const [queue, change] = [Reports.openQueue(kv, prefix, name), changes[0]]
  const isSchedule = trigger || ((pause || resume) && (yield* Reports.findSchedule(kv, prefix, name, 1)) !== null)
  if (!isSchedule && !(yield* Reports.isStored(queue))) {
    const missing = `the queue ${JSON.stringify(name)} is empty or does not exist: check its name and --prefix`
    // An empty queue may be paused before its jobs arrive.
    if (change !== undefined && !pause && !resume) return yield* failed(missing)
    if (!(yield* Json)) yield* noteLine(missing)
  }
  if (change !== undefined) return yield* change(queue)
  yield* whileOutputIsOpen(hung ? showHung(queue, flags) : showJobs(queue, flags))
}, Effect.scoped)
