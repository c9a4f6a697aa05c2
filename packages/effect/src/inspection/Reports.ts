/**
 * The results of inspection, as JSON. Times are milliseconds since 1970. Names, payloads, results and causes are text
 * from the store, which may hold any character.
 */
import type { Page } from "@distkv/jobs/internal/reports"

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

export interface RunPage extends Page<RunReport> {
  /** The number of damaged or foreign records that were passed over. */
  readonly unreadable: number
}

export interface OldestDue {
  readonly ageMs: number
  readonly entityType: string
  readonly entityId: string
}
