/**
 * The reports on jobs, as JSON. Times are milliseconds since 1970. Names, payloads, results and causes are text
 * from the store, which may hold any character.
 */
import type { QueueSummary } from "../inspection/Counting.ts"
import type { JobState } from "../inspection/ManagementCalls.ts"

/** A page takes a bounded amount of work, so it may be short or empty although more follows. */
export interface Page<A> {
  readonly items: ReadonlyArray<A>
  /** Pass it as `after` to get the next page. Null at the end. */
  readonly next: string | null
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
  /** Null if the stored record lacks them. */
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
