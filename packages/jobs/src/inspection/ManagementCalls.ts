/** The calls that look at a queue's jobs and manage them, with their options and results. */
import type { ServiceError } from "@distkv/core/internal/contract"
import type { Effect } from "effect"
import type { JobFailed } from "./JobFailed.ts"

/** A waiting job is due. A delayed one is not, because of its `delay` or the pause before a retry. */
export type JobState = "waiting" | "delayed" | "running" | "completed" | "failed"

/** A job as it is stored. A field is null if it does not apply to the state, or was not recorded. */
export interface JobDetails {
  readonly id: string
  readonly state: JobState
  /** The stored JSON. The schema is not applied, since it may be what the job fails at. */
  readonly data: unknown
  readonly priority: number
  /** The attempts that it has used, including a running one. */
  readonly attempts: number | null
  /** The cause of the last attempt that failed. */
  readonly cause: string | null
  /** The handler's value. Undefined unless the job has completed with one that could be stored. */
  readonly result: unknown
  /** Only if the handler's value could not be stored: the reason. */
  readonly lostResult?: string
  /** Milliseconds since 1970. `startedAt` belongs to the attempt that runs, or that has completed the job. */
  readonly times: {
    readonly addedAt: number | null
    readonly dueAt: number | null
    readonly startedAt: number | null
    readonly finishedAt: number | null
  }
  /** With `pid`, the process of that attempt. */
  readonly host: string | null
  readonly pid: number | null
}

/** Selects a page of the jobs in one state. */
export interface ListJobsOptions {
  readonly state: JobState
  /** The most jobs of a page. Without it and `after`, the list has all jobs, or fails. With `after`: 100. */
  readonly limit?: number | undefined
  /** The `next` of the previous page. */
  readonly after?: string | undefined
}

/** A page of jobs. It may be short or empty although more follow. */
export interface JobPage {
  readonly jobs: ReadonlyArray<JobDetails>
  /** Null on the last page. */
  readonly next: string | null
}

/** The options of `cancel`. */
export interface CancelJobOptions {
  /** Also removes a running job, and stops its handler, even one that has outlived its `timeout`. Default: false. */
  readonly running?: boolean | undefined
}

/** The numbers of a queue's jobs, at one revision. */
export interface JobCounts {
  /** Due, and not yet running. */
  readonly waiting: number
  /** Not yet due, because of a delay or the pause before a retry. */
  readonly delayed: number
  readonly running: number
  readonly failed: number
}

/** A job that has been given up. */
export interface FailedJob {
  readonly id: string
  /** The stored JSON. The schema is not applied, since it may be what the job has failed at. */
  readonly data: unknown
  /** Milliseconds since 1970. */
  readonly failedAt: number
  /** Null, like `cause`, if the payload has left no room for it. */
  readonly attempts: number | null
  readonly cause: string | null
}

/** Selects a page of failed jobs. */
export interface FailedJobsOptions {
  /** The most jobs of a page. Without it and `after`, the list has all jobs, or fails. With `after`: 100. */
  readonly limit?: number | undefined
  /** The `next` of the previous page. */
  readonly after?: string | undefined
}

/** A page of failed jobs, the latest first. */
export interface FailedJobs {
  readonly jobs: ReadonlyArray<FailedJob>
  /** Null on the last page. */
  readonly next: string | null
}

export interface ManagementCalls {
  /** The job with this id, or null. A completed job is found only with `keepCompleted`. */
  readonly get: (id: string) => Effect.Effect<JobDetails | null, ServiceError>
  /** Waiting and delayed jobs come by priority and due time, running ones by id, and of the others the latest first. */
  readonly list: (options: ListJobsOptions) => Effect.Effect<JobPage, ServiceError>
  /** Waits for the handler's value. It needs `keepCompleted`, and fails with `JobFailed` or `NotFound`. */
  readonly result: (id: string) => Effect.Effect<unknown, ServiceError | JobFailed>
  /** Makes a delayed job due. False if no delayed job has this id. */
  readonly runNow: (id: string) => Effect.Effect<boolean, ServiceError>
  /** Removes a waiting or delayed job, or with `running` any unfinished one. False if there was nothing to cancel. */
  readonly cancel: {
    (id: string, options: CancelJobOptions | undefined): Effect.Effect<boolean, ServiceError>
    (id: string): Effect.Effect<boolean, ServiceError>
  }
  readonly counts: Effect.Effect<JobCounts, ServiceError>
  readonly failed: (options?: FailedJobsOptions) => Effect.Effect<FailedJobs, ServiceError>
  /** Lets a failed job start over, with all its attempts. False if no failed job has this id. */
  readonly retry: (id: string) => Effect.Effect<boolean, ServiceError>
  /** Deletes a failed job. False if no failed job has this id. */
  readonly drop: (id: string) => Effect.Effect<boolean, ServiceError>
  /** Deletes all jobs and remembered ids. The results of running jobs are refused. A pause stays. */
  readonly clear: Effect.Effect<void, ServiceError>
}
