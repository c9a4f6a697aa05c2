/** The handler of the timed jobs, which is copied beside the service. Like most handlers, it takes no signal. */
import { appendFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"

/** A job's name begins with its milliseconds, or with `hang` or `crash`. `Runs.ts` reads what this notes. */
export const perform = async (job: string): Promise<void> => {
  const run = { id: crypto.randomUUID(), job, pid: process.pid, start: Date.now() }
  const note = (end: number | null): void =>
    appendFileSync(join(import.meta.dirname, "runs.ndjson"), `${JSON.stringify({ ...run, end })}\n`)
  note(null)
  if (job.startsWith("hang")) await new Promise(() => undefined)
  if (job.startsWith("crash")) process.kill(await sleep(500, process.pid), "SIGKILL")
  // The timer does not keep the process alive, so a job that distkv does not wait for is cut short.
  await sleep(Number.parseInt(job), undefined, { ref: false })
  note(Date.now())
}
