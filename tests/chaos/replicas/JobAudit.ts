/** The audit of the `whileLeader` job. All processes append to one file, so its order is the order in time. */
import { appendFileSync, readFileSync } from "node:fs"

export type JobEvent =
  | { readonly type: "began"; readonly host: string; readonly token: number; readonly clusterId: string | null }
  /** `halted`: the host's process has exited or is suspended, so a body in it does not run. */
  | { readonly type: "ended" | "halted"; readonly host: string }

export const recordJobEvent = (file: string | number, event: JobEvent): void =>
  appendFileSync(file, `${JSON.stringify({ ...event, at: new Date() })}\n`)

export const readJobEvents = (file: string): ReadonlyArray<JobEvent> =>
  readFileSync(file, "utf8").split("\n").slice(0, -1).map((line): JobEvent => JSON.parse(line))

export interface JobFindings {
  readonly bodies: number
  /** The hosts on which a body runs after the last event. */
  readonly running: ReadonlyArray<string>
  readonly clusterIds: ReadonlySet<string | null>
  readonly problems: ReadonlyArray<string>
}

/** Checks that no two bodies run at once, and that their fencing tokens rise. */
export const auditJob = (events: ReadonlyArray<JobEvent>): JobFindings => {
  const running = new Set<string>()
  const clusterIds = new Set<string | null>()
  const problems: Array<string> = []
  let bodies = 0
  let token = Number.NEGATIVE_INFINITY
  for (const event of events) {
    if (event.type !== "began") {
      running.delete(event.host)
      continue
    }
    for (const other of running) problems.push(`a body began on ${event.host} while one ran on ${other}`)
    if (event.token <= token) problems.push(`the body on ${event.host} got the token ${event.token} after ${token}`)
    running.add(event.host)
    clusterIds.add(event.clusterId)
    token = event.token
    bodies++
  }
  return { bodies, running: [...running], clusterIds, problems }
}
