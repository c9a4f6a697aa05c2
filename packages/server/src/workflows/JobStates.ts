/** The states by which jobs are listed. This module loads nothing, so the command line and the page share it. */
import type { OpenState } from "@distkv/effect/internal"

export type JobState = OpenState | "failed"

export const openStates: ReadonlyArray<OpenState> = ["waiting", "delayed", "running"]
export const jobStates: ReadonlyArray<JobState> = [...openStates, "failed"]
