/** The calls that run, pause and resume a schedule in all replicas. They need no ticker or worker in this process. */
import type { DistKv, ServiceError } from "@distkv/core/internal/contract"
import { withSeveralCommits } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import type { JobWorker } from "../JobQueueCalls.ts"
import { readTraceparent } from "../JobSpans.ts"
import { wallTime } from "../Layout.ts"
import { setPaused } from "../Pausing.ts"
import { locateSchedule, type StoredSchedule } from "./Layout.ts"
import { makeJobTxn, readView, writeRecord } from "./Records.ts"
import { closeUntil } from "./Timing.ts"

/** A declared schedule. Closing its scope closes it. */
export interface CronSchedule extends JobWorker {
  /** Adds a job now, without waiting for it to run. False if the schedule is paused, or its last job is unfinished. */
  readonly runNow: Effect.Effect<boolean, ServiceError>
  /** Stops the schedule in all replicas, also through restarts. A running job goes on. */
  readonly pause: Effect.Effect<void, ServiceError>
  /** Ends a pause. The instants within it are not made up for. */
  readonly resume: Effect.Effect<void, ServiceError>
}

/** It first closes the instants of the pause, which are still open if no process has declared the schedule. */
const resume = Effect.fnUntraced(function*(schedule: StoredSchedule): Effect.fn.Return<void, ServiceError> {
  while (true) {
    const view = yield* readView(schedule)
    if (!view.isPaused) return
    if (view.record === null || (yield* writeRecord(schedule, view, closeUntil(view.record, view.now))) !== null) break
  }
  yield* setPaused(schedule.queue, false)
})

export const makeScheduleControls = (
  kv: DistKv["Service"],
  { declaration, prefix }: { readonly declaration: { readonly name: string }; readonly prefix: string }
): Omit<CronSchedule, "close"> => {
  const locate = Effect.sync(() => locateSchedule(kv, prefix, declaration.name))
  let last = 0
  const runNow = (schedule: StoredSchedule): Effect.Effect<boolean, ServiceError> =>
    Effect.flatMap(Effect.all([wallTime, readTraceparent]), ([now, traceparent]) => {
      // The time is the job's id. It differs from that of the last call, and from instants, which are whole seconds.
      last = now <= last && last - now < 1000 ? last + 1 : now
      if (last % 1000 === 0) last++
      return Effect.map(kv.txn(makeJobTxn(schedule, last, now, traceparent)), ({ succeeded }) => succeeded)
    })
  return {
    runNow: Effect.flatMap(locate, runNow),
    pause: Effect.flatMap(locate, ({ queue }) => setPaused(queue, true)),
    resume: withSeveralCommits(kv, (noting) => resume(locateSchedule(noting, prefix, declaration.name)))
  }
}
