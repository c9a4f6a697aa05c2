/**
 * The results of inspection, as JSON. Times are milliseconds since 1970. Names, payloads, results and causes are text
 * from the store, which may hold any character.
 */
import type { JobState } from "@distkv/jobs"
import type { QueueSummary } from "@distkv/jobs/internal"

export type RunState = "running" | "suspended" | "succeeded" | "failed" | "interrupted" | "unreadable"

export type RunFilter = RunState | "stalled"

export interface Outcome {
  readonly state: RunState
  /** Present if a failure has suspended it, so that it waits for a call of `resume`. */
  readonly stalled?: true
  /** The result as JSON, if there is one. */
  readonly result: string | null
  readonly cause: string | null
}

export interface RunReport extends Outcome {
  readonly workflowName: string
  readonly executionId: string
  readonly startedAt: number | null
  /** The time of its last reply: when it finished, or was suspended. */
  readonly stoppedAt: number | null
  readonly payload: string | null
}

export interface Wait {
  readonly kind: "activity" | "sleep" | "deferred" | "child"
  /** For a child, the name of its workflow. */
  readonly name: string
  readonly until?: number
  readonly executionId?: string
}

export interface RunDetails extends RunReport {
  /** The run that started it. */
  readonly parent: { readonly workflowName: string; readonly executionId: string } | null
  /** Empty if it has finished, runs its own code, or waits for something that was not recorded. */
  readonly waitsFor: ReadonlyArray<Wait>
}

export interface StepReport extends Outcome {
  readonly kind: Wait["kind"] | "unreadable"
  readonly name: string
  /** For an activity, counted from 1. */
  readonly attempt?: number
  /** For a sleep. */
  readonly until?: number
  /** For a child. */
  readonly executionId?: string
  readonly startedAt: number | null
  readonly stoppedAt: number | null
}

/** A page takes a bounded amount of work, so it may be short or empty although more follows. */
export interface Page<A> {
  readonly items: ReadonlyArray<A>
  /** Pass it as `after` to get the next page. Null at the end. */
  readonly next: string | null
}

export interface RunPage extends Page<RunReport> {
  /** The number of damaged or foreign records that were passed over. */
  readonly unreadable: number
}

export interface OldestDue {
  readonly ageMs: number
  readonly entityType: string
  readonly entityId: string
}

export interface QueueReport extends QueueSummary {
  /** A name that is too long for a key is shown as its hash, which can be used in its place. */
  readonly name: string
}

export interface FailedElement {
  /** Names this failure of the element, for a retry or a drop. */
  readonly handle: string
  readonly id: string
  readonly failedAt: number | null
  /** Null if they were not recorded, as by version 0.2.0. */
  readonly attempts: number | null
  readonly cause: string | null
  readonly payload: string
}

/** A job waits for a worker, is delayed until its time or its next attempt, or runs. */
export type OpenState = "waiting" | "delayed" | "running"

export interface JobReport {
  readonly id: string
  readonly payload: string
  readonly priority: number
  /** These three are null while it runs. */
  readonly dueAt: number | null
  readonly attempts: number | null
  readonly cause: string | null
  /** These three are null unless it runs, in a worker that records them. */
  readonly startedAt: number | null
  readonly host: string | null
  readonly pid: number | null
}

/** A job in any state. Its `dueAt`, `attempts` and `cause` are also given while it runs. */
export interface FullJobReport extends JobReport {
  readonly queue: string
  readonly state: JobState
  /** The handler's value as JSON, if one was kept. */
  readonly result: string | null
  readonly addedAt: number | null
  readonly finishedAt: number | null
}

/** A handler that goes on after its timeout. Its job may be in any state. */
export type HungHandler = Pick<JobReport, "id" | "startedAt" | "host" | "pid">

export interface ScheduleReport {
  readonly name: string
  readonly pattern: string
  readonly timeZone: string
  /** False if no process declares it. Then it has no next instant. */
  readonly declared: boolean
  readonly nextAt: number | null
  /** The instant and the outcome of the last job that has ended. A failed job that was dropped does not count. */
  readonly lastAt: number | null
  readonly outcome: "succeeded" | "failed" | null
  readonly cause: string | null
  /** The first of these that applies. `hung` means that a handler goes on after its timeout. */
  readonly state: "hung" | "paused" | "undeclared" | "late" | "running" | "waiting" | "idle"
  readonly paused: boolean
  /** The time for which a late schedule should have begun a run, or 0. */
  readonly lateMs: number
  /** When the running job began. */
  readonly startedAt: number | null
  /** The instant of the last job that succeeded. */
  readonly lastSuccessAt: number | null
  /** The time since the first instant after that success. 0 without a success, and if it is paused or undeclared. */
  readonly successOverdueMs: number
}
