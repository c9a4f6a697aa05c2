import type { QueueReport, ScheduleReport } from "@distkv/jobs/internal/reports"
import { assert, it } from "vitest"
import { judgeJobs, listJobProblems } from "../../dashboard/model/JobProblems.ts"

const busy: QueueReport = {
  name: "mails",
  waiting: 9,
  delayed: 9,
  running: 1,
  failed: 0,
  retrying: 0,
  mostFailures: 0,
  hung: 0,
  paused: false,
  oldestDueMs: 60_000,
  oldestRunningMs: 60_000
}

it.each<[Partial<QueueReport>, string]>([
  [{}, ""],
  [{ oldestRunningMs: 601_000 }, "stuck"],
  [{ running: 0 }, "no worker"],
  [{ running: 0, oldestDueMs: 500 }, ""],
  [{ running: 0, paused: true }, "paused"],
  [{ running: 0, hung: 1 }, "hung"],
  [{ oldestDueMs: 601_000 }, "behind"],
  [{ retrying: 1, failed: 1 }, "retrying,failed"]
])("a queue with %j has the problems %j", (change, labels) => {
  const problems = listJobProblems([{ ...busy, ...change }], [], undefined)
  assert.strictEqual(problems.map(({ label }) => label).join(), labels)
  assert.strictEqual(judgeJobs({ problems, progress: "complete" }) === null, labels === "")
})

it("jobs are not healthy beside a late schedule, or while some queues are unread", () => {
  const problems = listJobProblems([], [{ name: "report", lateMs: 1, startedAt: null } as ScheduleReport], undefined)
  assert.strictEqual(judgeJobs({ problems, progress: "complete" })?.tone, "bad")
  for (const progress of ["reading", "failed"] as const) assert.isNotNull(judgeJobs({ problems: [], progress }))
})
