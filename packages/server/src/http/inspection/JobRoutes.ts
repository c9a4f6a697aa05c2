/** The routes for queues, jobs and schedules, of a node and of `kv.dashboard()`. Only `POST` changes anything. */
import type { jobCalls } from "./JobCalls.ts"

export const jobRoutes: ReadonlyMap<string, keyof typeof jobCalls> = new Map([
  ["GET /dashboard/queues", "queues"],
  ["GET /dashboard/queues/schedules", "schedules"],
  ["GET /dashboard/queues/activity", "activity"],
  ["GET /dashboard/queues/search", "search"],
  ["GET /dashboard/queues/queue", "queue"],
  ["GET /dashboard/queues/job", "job"],
  ["GET /dashboard/queues/jobs", "jobs"],
  ["GET /dashboard/queues/failed", "failed"],
  ["POST /dashboard/queues/retry", "retry"],
  ["POST /dashboard/queues/drop", "drop"],
  ["POST /dashboard/queues/cancel", "cancel"],
  ["POST /dashboard/queues/run-now", "runNow"],
  ["POST /dashboard/queues/pause", "pause"],
  ["POST /dashboard/queues/resume", "resume"],
  ["POST /dashboard/queues/trigger", "trigger"]
])
