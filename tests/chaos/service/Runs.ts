/** The runs of timed jobs, as `programs/perform.ts` has noted them outside the store. */
import { readFileSync } from "node:fs"
import { join } from "node:path"

/** Times are those of the wall clock. */
export interface Run {
  readonly id: string
  readonly job: string
  readonly pid: number
  readonly start: number
  /** Null unless the handler has returned. */
  readonly end: number | null
}

/** A job fails after so many runs in a row were lost with their process: two among other jobs, and two alone. */
export const fatalLosses = 4

export const isCrash = ({ job }: Run): boolean => job.startsWith("crash")

/** In the order of their starts. */
export const readRuns = (project: string): ReadonlyArray<Run> => {
  const lines = readFileSync(join(project, "runs.ndjson"), { encoding: "utf8", flag: "a+" }).split("\n").slice(0, -1)
  return [...new Map(lines.map((line): Run => JSON.parse(line)).map((run) => [run.id, run])).values()]
}
