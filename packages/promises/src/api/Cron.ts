/** Cron jobs that run once for all replicas. */
import type { Abortable } from "./Keys.ts"
import type { Job, QueueOptions, Worker, WorkOptions } from "./Queue.ts"

/** One attempt at a scheduled job. Its `id` is the scheduled time in ISO 8601. */
export interface CronRun extends Omit<Job<unknown>, "data"> {
  /** The scheduled time, which is earlier than now after an outage or a retry. */
  readonly scheduledAt: Date
}

/** A declared schedule. */
export interface CronSchedule extends Worker {
  /** Adds a job now, without waiting for it to run. False if the schedule is paused, or its last job is unfinished. */
  readonly runNow: (options?: Abortable) => Promise<boolean>
  /** Stops the schedule in all replicas, also through restarts. A running job continues. */
  readonly pause: (options?: Abortable) => Promise<void>
  /** Ends a pause. The skipped runs are not made up. */
  readonly resume: (options?: Abortable) => Promise<void>
}

/** The options of a schedule. */
export interface CronOptions
  extends Pick<QueueOptions, "backoff" | "maxBackoff" | "keepFailed">, Pick<WorkOptions, "timeout" | "leaseTtl">
{
  /** The IANA zone of the pattern, such as `"Europe/Berlin"`. Default: `"UTC"`. */
  readonly timeZone?: string | undefined
  /** After an outage, the latest missed run is made up, unless this is `"skip"`. Default: `"run"`. */
  readonly missed?: "run" | "skip" | undefined
  /** How often a job is tried before it counts as failed. Default: 1. */
  readonly attempts?: number | undefined
  /** The prefix of its queue. With `"shop/queue/"`, the schedule is stored below `shop/cron/`. Default: `"queue/"`. */
  readonly prefix?: string | undefined
}
