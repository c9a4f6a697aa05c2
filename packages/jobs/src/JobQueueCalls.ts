/** The calls of a job queue, with their options and results. */
import type { DurationInput, InvalidRequest, Op, ServiceError, SetOp } from "@distkv/core/internal/contract"
import type { Effect, Scope } from "effect"
import type { ManagementCalls } from "./inspection/ManagementCalls.ts"

/** The rules of a queue. They are not stored: producers apply `remember`, and workers the others. */
export interface QueueOptions {
  /** How often a job is tried before it counts as failed. Default: 10. */
  readonly attempts?: number | undefined
  /** The pause before the second attempt. Each later one is twice as long, and up to a quarter less. Default: 1 s. */
  readonly backoff?: DurationInput | undefined
  /** The longest pause between attempts. Default: 1 hour, or `backoff` if that is longer. */
  readonly maxBackoff?: DurationInput | undefined
  /** How long a job's own `id` still blocks others after the job has completed or failed. Default: 0. */
  readonly remember?: DurationInput | undefined
  /** How long failed jobs are kept. Default: 30 days. */
  readonly keepFailed?: DurationInput | undefined
  /** How long completed jobs and their results are kept. This does not block their ids. Default: 0. */
  readonly keepCompleted?: DurationInput | undefined
}

/** The options of one job. */
export interface JobOptions {
  /** While a job with this id is unfinished or remembered, no other is added. Default: a new id. */
  readonly id?: string | undefined
  /** The job runs no earlier than after this time. A negative one means now. */
  readonly delay?: DurationInput | undefined
  /** Among the jobs that are due, 1 starts first and 5 last. Default: 3. */
  readonly priority?: number | undefined
  /** Replaces the queue's `attempts` for this job. */
  readonly attempts?: number | undefined
  /** Replaces the queue's `remember` for this job. It needs an `id`. */
  readonly remember?: DurationInput | undefined
}

/** The result of adding a job. */
export interface AddedJob {
  readonly id: string
  /** True if nothing was added, because the id is taken. */
  readonly duplicate: boolean
}

/** One attempt at a job. */
export interface Job<A> {
  readonly data: A
  readonly id: string
  /** The first attempt is 1. After a crash or `close`, a job may run again with the same number. */
  readonly attempt: number
  /** Notes writes that are stored together with the job's completion, exactly once. A failed attempt stores none. */
  readonly commit: (...ops: ReadonlyArray<Op>) => void
}

/** An attempt that has thrown, has taken too long, or was the last one and was lost with its process. */
export interface FailedAttempt {
  readonly id: string
  /** The stored JSON. The schema is not applied, since it may be what the attempt has failed at. */
  readonly data: unknown
  readonly attempt: number
  /** False if the job has failed for good. */
  readonly willRetry: boolean
}

/** The options of a worker. */
export interface WorkOptions {
  /** The most jobs that this worker runs at once, up to 1,000. Default: 1. */
  readonly concurrency?: number | undefined
  /** An attempt that takes longer is interrupted, and has failed. Default: no limit. */
  readonly timeout?: DurationInput | undefined
  /** The jobs of a lost process run again after this time. Jobs may take longer. Default: 30 s. */
  readonly leaseTtl?: DurationInput | undefined
  /** The most jobs of the queue that run at once in all replicas together, up to 10,000. Default: no limit. */
  readonly maxRunning?: number | undefined
  /** Gets every failed attempt, and is not waited for. Without it, failures are logged. */
  readonly onError?: ((error: unknown, attempt: FailedAttempt) => Effect.Effect<unknown, unknown>) | undefined
}

/** A running worker. When its scope closes, it drains together with the other workers of that scope, for 20 s. */
export interface JobWorker {
  /**
   * Takes no more jobs, and waits for the running ones for `timeout` (default: 5 s). It then interrupts them, and gives
   * them back without using an attempt.
   */
  readonly close: (options?: { readonly timeout?: DurationInput | undefined }) => Effect.Effect<void, InvalidRequest>
}

export interface ProducerCalls<In> extends ManagementCalls {
  readonly name: string
  /** Succeeds when a majority of the voters has the job. */
  readonly add: (data: In, options?: JobOptions) => Effect.Effect<AddedJob, ServiceError>
  /** No replica starts a job until `resume`. Running jobs continue, and new ones can be added. */
  readonly pause: Effect.Effect<void, ServiceError>
  /** Ends a pause. */
  readonly resume: Effect.Effect<void, ServiceError>
  /** Checks all jobs, and then adds them in several commits. After `applied: "unknown"`, some may have been added. */
  readonly addMany: (
    jobs: ReadonlyArray<{ readonly data: In } & JobOptions>
  ) => Effect.Effect<ReadonlyArray<AddedJob>, ServiceError>
  /** The two operations that add one job, for one successful txn or `commit`. */
  readonly ops: (
    data: In,
    options?: Pick<JobOptions, "attempts" | "delay" | "priority">
  ) => Effect.Effect<ReadonlyArray<SetOp>, InvalidRequest>
}

export interface JobQueueCalls<A> extends ProducerCalls<A> {
  /** Runs the handler for each job, until the scope closes. It is interrupted before the job's claim can end. */
  readonly work: <E, R>(
    handler: (job: Job<A>) => Effect.Effect<unknown, E, R>,
    options?: WorkOptions
  ) => Effect.Effect<JobWorker, InvalidRequest, Scope.Scope | R>
}
