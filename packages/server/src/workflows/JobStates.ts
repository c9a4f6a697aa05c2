/** The states of jobs and queues. This module loads nothing, so the command line and the page share it. */
import type { OpenState, QueueReport } from "@distkv/effect/internal"

export type JobState = OpenState | "failed"

export const openStates: ReadonlyArray<OpenState> = ["waiting", "delayed", "running"]
export const jobStates: ReadonlyArray<JobState> = [...openStates, "failed"]

interface Condition {
  readonly text: string
  readonly tone: "warn" | "bad"
}

/** What keeps a queue's jobs from completing. Empty if nothing is known to. */
export const listConditions = ({ hung, paused, retrying }: QueueReport): ReadonlyArray<Condition> => {
  const conditions: Array<Condition> = []
  if (paused) conditions.push({ text: "paused", tone: "warn" })
  if (hung > 0) conditions.push({ text: `${hung} hung`, tone: "bad" })
  if (retrying > 0) conditions.push({ text: `${retrying} retrying`, tone: "warn" })
  return conditions
}
