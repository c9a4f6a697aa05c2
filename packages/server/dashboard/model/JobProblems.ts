/** What somebody on call should know about queues and schedules, and where to put it right. */
import type { JobState } from "@distkv/jobs"
import type { QueueReport, ScheduleReport } from "@distkv/jobs/internal/reports"
import { type Condition, listConditions } from "../../src/http/inspection/JobStates.ts"
import { duration, plural } from "./Format.ts"
import type { Tone } from "./Health.ts"

export interface JobProblem {
  readonly tone: "bad" | "warn"
  readonly label: string
  readonly queue: string
  readonly text: string
  /** The list that shows it. */
  readonly state: JobState
}

const explain = (queue: QueueReport): Readonly<Record<Condition["kind"], readonly [JobState, string]>> => {
  const backlog = `${plural(queue.waiting, "job is", "jobs are")} waiting`
  const oldest = `${backlog}${queue.waiting > 1 ? ", the oldest" : ""} for ${duration(queue.oldestDueMs ?? 0)}`
  return {
    "paused": ["waiting", `${backlog}. None starts until it is resumed.`],
    "hung": ["running", `${plural(queue.hung, "handler has", "handlers have")} outlived the timeout.`],
    "stuck": ["running", `A job has been running for ${duration(queue.oldestRunningMs ?? 0)}.`],
    "no worker": ["waiting", `${oldest}, and none runs. Check that a process calls work() for this queue.`],
    "behind": ["waiting", `${oldest}. Add workers, or raise their concurrency.`],
    "retrying": [
      queue.delayed > 0 ? "delayed" : queue.waiting > 0 ? "waiting" : "running",
      `${plural(queue.retrying, "job has", "jobs have")} failed ${
        queue.retrying > 1 && queue.mostFailures > 1 ? "up to " : ""
      }${queue.mostFailures === 1 ? "once" : `${queue.mostFailures} times`}, with attempts left.`
    ]
  }
}

/** The worst come first. */
export const listJobProblems = (
  queues: ReadonlyArray<QueueReport>,
  schedules: ReadonlyArray<ScheduleReport>,
  stuckAfterMs: number | undefined
): ReadonlyArray<JobProblem> => {
  const problems: Array<JobProblem> = []
  for (const { lateMs, name, startedAt } of schedules.filter((one) => one.lateMs > 0)) {
    const text = `A run should have begun ${duration(lateMs)} ago${
      startedAt === null ? "" : ", but the last one has not ended"
    }.`
    problems.push({
      tone: "bad",
      label: "late",
      queue: `cron/${name}`,
      text,
      state: startedAt === null ? "waiting" : "running"
    })
  }
  const late = new Set(problems.map(({ queue }) => queue))
  for (const queue of queues) {
    for (const { kind, tone } of listConditions(queue, stuckAfterMs)) {
      const [state, text] = explain(queue)[kind]
      if (kind !== "stuck" || !late.has(queue.name)) {
        problems.push({ tone, label: kind, queue: queue.name, text, state })
      }
    }
    if (queue.failed === 0) continue
    const text = `${plural(queue.failed, "job has", "jobs have")} no attempt left.`
    problems.push({ tone: "warn", label: "failed", queue: queue.name, text, state: "failed" })
  }
  return problems.sort((a, b) => a.tone.localeCompare(b.tone) || a.queue.localeCompare(b.queue))
}

export interface JobFindings {
  readonly problems: ReadonlyArray<JobProblem>
  /** `closed`: the caller may not see the queues. */
  readonly progress: "reading" | "complete" | "failed" | "closed"
}

/** Null if the jobs are no reason against "Healthy". */
export const judgeJobs = (
  { problems, progress }: JobFindings
): { readonly tone: Tone; readonly word: string } | null => {
  if (problems[0] !== undefined) return { tone: problems[0].tone, word: plural(problems.length, "job problem") }
  if (progress === "reading") return { tone: "plain", word: "Checking jobs" }
  return progress === "failed" ? { tone: "plain", word: "Jobs unknown" } : null
}
