/** What the command line and the dashboard do to jobs, queues and schedules, with the functions behind `JobQueue`. */
import { InvalidRequest, type ServiceError } from "@distkv/core/internal/contract"
import { forEachCommit, idIn, withSeveralCommits } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { makeScheduleControls } from "../cron/Controls.ts"
import { cancelJob, endDelay } from "../inspection/Changing.ts"
import { type StoredJob, toFailedPrefix } from "../inspection/Describing.ts"
import { listJobs } from "../inspection/Listing.ts"
import { findReady, readEntries } from "../inspection/Lookup.ts"
import type { JobState } from "../inspection/ManagementCalls.ts"
import { readRanges, type ReadyRanges } from "../inspection/ReadyRanges.ts"
import { resolveFailed } from "../inspection/Settled.ts"
import { setPaused } from "../Pausing.ts"
import { type NamedQueue, toSegment } from "./Queues.ts"
import { findSchedule } from "./Schedules.ts"

export type JobAction = "retry" | "drop" | "cancel" | "run-now"

/** `gone`: the job is not in a state to which the action applies. */
export type Resolution = "done" | "gone" | "damaged"

export interface BulkResult extends Record<Resolution, number> {
  /** Pass it as `after` to go on. Null at the end. */
  readonly next: string | null
}

const statesOf: Readonly<Record<JobAction, ReadonlyArray<JobState>>> = {
  "retry": ["failed"],
  "drop": ["failed"],
  "cancel": ["waiting", "delayed", "running"],
  "run-now": ["delayed"]
}

const jobsPerStep = 100

const refuse = (message: string): Effect.Effect<never, InvalidRequest> => Effect.fail(new InvalidRequest({ message }))

const actOnSegment = Effect.fnUntraced(function*(
  queue: NamedQueue,
  action: JobAction,
  id: string,
  running: boolean
): Effect.fn.Return<Resolution, ServiceError> {
  if (action === "cancel" || action === "run-now") {
    return (yield* action === "cancel" ? cancelJob(queue, id, running) : endDelay(queue, id)) ? "done" : "gone"
  }
  const { handle } = yield* readEntries(queue, id)
  return handle === null ? "gone" : yield* resolveFailed(queue, handle, action)
})

/** Only with `running` does a cancel stop a handler. */
export const actOnJob = (
  queue: NamedQueue,
  action: JobAction,
  id: string,
  running: boolean
): Effect.Effect<Resolution, ServiceError> => actOnSegment(queue, action, toSegment(id), running)

/** The cursor with which an action on all jobs reaches only those that were in their state at this moment. */
export const toFirstCursor = ({ atRevision, now }: ReadyRanges): string => `${atRevision}.${Math.floor(now)}:`

const actOnPage = Effect.fnUntraced(function*(
  queue: NamedQueue,
  action: JobAction,
  givenState: string,
  cursor: string | undefined
): Effect.fn.Return<BulkResult, ServiceError> {
  const state = statesOf[action].find((one) => one === givenState)
  if (state === undefined) {
    return yield* refuse(`${action} applies only to jobs that are ${statesOf[action].join(" or ")}`)
  }
  const start = cursor ?? toFirstCursor(yield* readRanges(queue))
  const [, revision, time, after] = /^(\d+)\.(\d+):(.+)?$/s.exec(start) ?? []
  if (revision === undefined) {
    return yield* refuse("after must be the cutOff of a queue, or the next of an earlier step")
  }
  const began = Number(revision)
  const act = Effect.fnUntraced(function*({ job, key }: StoredJob): Effect.fn.Return<Resolution, ServiceError> {
    if (action === "retry" || action === "drop") {
      return yield* resolveFailed(queue, key.slice(toFailedPrefix(queue).length), action, began)
    }
    // A delayed job becomes a waiting one without a write.
    if (state === "waiting" && (job.times.dueAt ?? 0) > Number(time)) return "gone"
    const { claim, revision: current, unfinished } = yield* readEntries(queue, idIn(key))
    const ready = unfinished && (yield* findReady(queue, unfinished, current))
    const isNewer = [claim, unfinished, ready].some((entry) => entry !== null && entry.modRevision > began)
    return isNewer ? "gone" : yield* actOnSegment(queue, action, idIn(key), state === "running")
  })
  const { jobs, next } = yield* listJobs(queue, state, { after, limit: jobsPerStep })
  const result = { done: 0, gone: 0, damaged: 0, next: next && `${revision}.${time}:${next}` }
  for (const resolution of yield* forEachCommit(jobs, act, 16)) result[resolution]++
  return result
})

/**
 * One step of an action on all jobs in a state. It leaves out the jobs that have entered it since the cursor's moment,
 * by default that of the first step. So it takes no more than were shown, and runs none again and again.
 */
export const actOnJobs: typeof actOnPage = (queue, action, state, cursor) =>
  withSeveralCommits(queue.kv, (kv) => actOnPage({ ...queue, kv }, action, state, cursor))

const findControls = (
  { kv, name, prefix }: NamedQueue
): Effect.Effect<ReturnType<typeof makeScheduleControls> | null, ServiceError> =>
  Effect.map(
    findSchedule(kv, prefix, name, 1),
    (declaration) => declaration && makeScheduleControls(kv, { declaration, prefix })
  )

/** The queue `cron/NAME` stands for its schedule, which must not make up for the instants of a pause. */
export const pauseOrResume = (queue: NamedQueue, action: "pause" | "resume"): Effect.Effect<void, ServiceError> =>
  Effect.flatMap(findControls(queue), (controls) => controls?.[action] ?? setPaused(queue, action === "pause"))

/** False if the schedule is paused, or its last job is unfinished. */
export const triggerSchedule = (queue: NamedQueue): Effect.Effect<boolean, ServiceError> =>
  Effect.flatMap(
    findControls(queue),
    (controls) =>
      controls?.runNow ??
        refuse(`${JSON.stringify(queue.name)} is not the queue of a schedule: give cron/NAME for one that is declared`)
  )
