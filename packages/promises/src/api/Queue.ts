/** Job queues. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { JobManagement } from "./JobManagement.ts"
import type { Abortable, Duration } from "./Keys.ts"
import type { Op, SetOp } from "./Txn.ts"

/** The rules of a queue. They are not stored: producers apply `remember`, and workers the others. */
export interface QueueOptions {
  /** How often a job is tried before it counts as failed. Default: 10. */
  readonly attempts?: number | undefined
  /** The pause before the second attempt. Each later one is twice as long, and up to a quarter less. Default: 1 s. */
  readonly backoff?: Duration | undefined
  /** The longest pause between attempts. Default: 1 hour, or `backoff` if that is longer. */
  readonly maxBackoff?: Duration | undefined
  /** How long a job's own `id` still blocks others after the job has completed or failed. Default: 0. */
  readonly remember?: Duration | undefined
  /** How long failed jobs are kept. Default: 30 days. */
  readonly keepFailed?: Duration | undefined
  /** How long completed jobs and their results are kept. This does not block their ids. Default: 0. */
  readonly keepCompleted?: Duration | undefined
}

/** The options of one job. */
export interface JobOptions {
  /** While a job with this id is unfinished or remembered, no other is added. Default: a new id. */
  readonly id?: string | undefined
  /** The job runs no earlier than after this time. A negative one means now. */
  readonly delay?: Duration | undefined
  /** Among the jobs that are due, 1 starts first and 5 last. Default: 3. */
  readonly priority?: number | undefined
  /** Replaces the queue's `attempts` for this job. */
  readonly attempts?: number | undefined
  /** Replaces the queue's `remember` for this job. It needs an `id`. */
  readonly remember?: Duration | undefined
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
  /**
   * Aborted at the `timeout`, by `cancel` and `close`, and before the job's claim can end. If the handler has read this
   * field, a result after that is ignored.
   */
  readonly signal: AbortSignal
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
  /** An attempt that takes longer is aborted, and has failed. Default: no limit. */
  readonly timeout?: Duration | undefined
  /** The jobs of a lost process run again after this time. Jobs may take longer. Default: 30 s. */
  readonly leaseTtl?: Duration | undefined
  /** The most jobs of the queue that run at once in all replicas together, up to 10,000. Default: no limit. */
  readonly maxRunning?: number | undefined
  /** Gets every failed attempt, and is not waited for. Without it, failures are logged. */
  readonly onError?: ((error: unknown, attempt: FailedAttempt) => unknown) | undefined
  /** Replaces this process's earlier workers of the queue, as a hot reload needs. Their running jobs finish. */
  readonly replace?: boolean | undefined
}

/** A running worker. Closing its store closes it too. */
export interface Worker extends AsyncDisposable {
  /**
   * Takes no more jobs, and waits for the running ones for `timeout` (default: 5 s). It then aborts them, and gives
   * them back without using an attempt.
   */
  readonly close: (options?: { readonly timeout?: Duration | undefined }) => Promise<void>
}

/** A durable queue of jobs, which are added as `In` and handled as `A`. Each is delivered at least once. */
export interface Queue<A, In = A> extends JobManagement {
  readonly name: string
  /** Resolves when a majority of the voters has the job. */
  readonly add: (
    data: In,
    options?: JobOptions & Abortable
  ) => Promise<AddedJob>
  /** No replica starts a job until `resume`. Running jobs continue, and new ones can be added. */
  readonly pause: (options?: Abortable) => Promise<void>
  /** Ends a pause. */
  readonly resume: (options?: Abortable) => Promise<void>
  /** Checks all jobs, and then adds them in several commits. After `applied: "unknown"`, some may have been added. */
  readonly addMany: (
    jobs: ReadonlyArray<{ readonly data: In } & JobOptions>,
    options?: Abortable
  ) => Promise<ReadonlyArray<AddedJob>>
  /** The two operations that add one job, for one successful txn or `commit`. */
  readonly ops: (
    data: In,
    options?: Pick<JobOptions, "attempts" | "delay" | "priority">
  ) => Promise<ReadonlyArray<SetOp>>
  /** Runs the handler for each job, through any outage, until `close`. If it throws, the job is retried. */
  readonly work: (handler: (job: Job<A>) => unknown, options?: WorkOptions) => Worker
}

/** A handler throws it if no further attempt can succeed. The job then counts as failed at once. */
export class Permanent extends Error {
  constructor(message?: string, options?: { readonly cause?: unknown }) {
    super(message, options)
    this.name = "Permanent"
    // Workers look for this mark, since bundlers and hot reloads make several copies of the class.
    Object.defineProperty(this, Symbol.for("distkv.Permanent"), { value: true })
  }
}
