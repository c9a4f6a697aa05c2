/** `queues`: the queues and schedules, the jobs of one queue, or a retry or drop of its failed ones. */
import type { DistKv } from "@distkv/core"
import * as Inspection from "@distkv/effect/internal"
import { Effect, Stream } from "effect"
import { type JobState, listConditions } from "../../workflows/JobStates.ts"
import { failed, misused } from "../ExitStatus.ts"
import { Json } from "../Flags.ts"
import { noteLine, printJson, printLine, whileOutputIsOpen } from "../Output.ts"
import { formatAge, formatTime, openStore, printItems, readPages, type StoreFlags } from "./Listing.ts"
import { scheduleHeading, toScheduleRow } from "./ScheduleRows.ts"

interface Flags extends StoreFlags {
  readonly schedules: boolean
  readonly state: JobState | undefined
  readonly retry: string | undefined
  readonly drop: string | undefined
  readonly retryAll: boolean
  readonly dropAll: boolean
}

type Queue = ReturnType<typeof Inspection.openQueue>
type Action = "retry" | "drop"

const readFailed = (queue: Queue, textLength: number) =>
  readPages((after) => Inspection.listFailed(queue, { after, limit: 500, textLength }))

const report = Effect.fnUntraced(function*(action: Action, count: number) {
  const verb = action === "retry" ? "retried" : "dropped"
  yield* (yield* Json) ? printJson({ [verb]: count }) : printLine(`${verb} ${count} element${count === 1 ? "" : "s"}`)
})

const resolveOne = Effect.fnUntraced(function*(queue: Queue, action: Action, id: string) {
  const handle = yield* Inspection.findFailed(queue, id)
  const resolution = handle === null ? "gone" : yield* Inspection.resolveFailed(queue, handle, action)
  if (resolution === "gone") return yield* failed(`the queue has no failed element ${JSON.stringify(id)}`)
  if (resolution === "damaged") return yield* failed(`the element ${JSON.stringify(id)} is damaged: use --drop`)
  yield* report(action, 1)
})

/** The count is printed after a failure too, since the elements so far stay retried or dropped. */
const resolveAll = Effect.fnUntraced(function*(queue: Queue, action: Action) {
  const counts = { done: 0, gone: 0, damaged: 0 }
  const result = yield* readFailed(queue, 1).pipe(
    Stream.mapEffect(
      ({ handle }) => Effect.map(Inspection.resolveFailed(queue, handle, action), (resolution) => counts[resolution]++),
      { concurrency: 16 }
    ),
    Stream.runDrain,
    Effect.result
  )
  if (result._tag === "Success" || counts.done > 0) yield* report(action, counts.done)
  yield* Effect.fromResult(result)
  if (counts.damaged > 0) return yield* failed(`damaged elements were not retried: ${counts.damaged}; use --drop-all`)
})

const chooseTextLength = Effect.map(Json, (isJson) => isJson ? Infinity : 300)

const cutFirstLine = (cause: string | null): string | null => cause?.split("\n")[0] ?? null

/** With `--json`, all lines are of one kind. */
const showOverview = Effect.fnUntraced(function*(kv: DistKv["Service"], flags: Flags) {
  const { limit = Infinity, prefix = "queue/" } = flags
  const page = { limit: Math.min(limit, 100), textLength: yield* chooseTextLength }
  const queues = readPages((after) => Inspection.listQueues(kv, prefix, { ...page, after }))
  const schedules = readPages((after) => Inspection.listSchedules(kv, prefix, { ...page, after }))
  if (!flags.schedules) {
    yield* printItems(
      Stream.take(queues, limit),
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
    // The caller's token may cover only the queues.
    const first = yield* Effect.catchTag(
      Stream.runHead(schedules),
      "InvalidRequest",
      (error) => error.denied === "Forbidden" ? Effect.succeedNone : Effect.fail(error)
    )
    if (first._tag === "None") return
    yield* printLine("")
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
  const jobs = Stream.take(readPages((after) => Inspection.listJobs(queue, state, { ...page, after })), limit)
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

export const showQueues = Effect.fnUntraced(function*(flags: Flags) {
  const { drop, dropAll, limit = Infinity, name, prefix = "queue/", retry, retryAll, schedules, state } = flags
  const actions = [retry !== undefined, drop !== undefined, retryAll, dropAll].filter(Boolean).length
  if (actions > 1 || (actions === 1 && (name === undefined || limit < Infinity))) {
    return yield* misused(
      "give a queue's name, only one of --retry, --drop, --retry-all and --drop-all, and no --limit"
    )
  }
  if (state !== undefined && (name === undefined || actions > 0)) {
    return yield* misused("--state lists the jobs of one queue: give its name, and no flag that retries or drops")
  }
  if (schedules && name !== undefined) return yield* misused("--schedules lists all schedules: leave out the name")
  const kv = yield* openStore(flags)
  if (name === undefined) return yield* whileOutputIsOpen(showOverview(kv, flags))
  const queue = Inspection.openQueue(kv, prefix, name)
  if (!(yield* Inspection.isStored(queue))) {
    const missing = `the queue ${JSON.stringify(name)} is empty or does not exist: check its name and --prefix`
    if (actions > 0) return yield* failed(missing)
    if (!(yield* Json)) yield* noteLine(missing)
  }
  const [action, id] = [retry !== undefined || retryAll ? "retry" : "drop", retry ?? drop] as const
  if (actions === 1) return yield* id === undefined ? resolveAll(queue, action) : resolveOne(queue, action, id)
  yield* whileOutputIsOpen(showJobs(queue, flags))
}, Effect.scoped)
