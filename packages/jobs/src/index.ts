/** `@distkv/jobs`: the public names of queues and schedules, which `distkv` exports. */
export type { CronSchedule } from "./cron/Controls.ts"
export { CronJob, type CronRun } from "./cron/CronJob.ts"
export type { CronOptions } from "./cron/Options.ts"
export { type ShutdownOptions, withGracefulShutdown } from "./GracefulShutdown.ts"
export { JobFailed } from "./inspection/JobFailed.ts"
export type {
  CancelJobOptions,
  FailedJob,
  FailedJobs,
  FailedJobsOptions,
  JobCounts,
  JobDetails,
  JobPage,
  JobState,
  ListJobsOptions
} from "./inspection/ManagementCalls.ts"
export { JobQueue } from "./JobQueue.ts"
export type { AddedJob, FailedAttempt, Job, JobOptions, JobWorker, QueueOptions, WorkOptions } from "./JobQueueCalls.ts"
export { Permanent } from "./Permanent.ts"
