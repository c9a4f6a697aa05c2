/** The states by which runs can be filtered. This module loads nothing, so the command line and the page share it. */
import type { RunFilter, RunState } from "@distkv/effect/internal"

export const runStates = [
  "running",
  "suspended",
  "succeeded",
  "failed",
  "interrupted",
  "unreadable"
] as const satisfies ReadonlyArray<RunState>

/** The stalled runs are among the suspended ones. */
export const runFilters: ReadonlyArray<RunFilter> = [...runStates, "stalled"]
