/** The types that the fifth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Api from "@distkv/promises"

export type ApiTypes = [
  [Api.CancelJobOptions, Api.CronSchedule, Api.Dashboard, Api.DashboardOptions, Api.FailedAttempt, Api.JobDetails],
  [Api.JobFailed, Api.JobManagement, Api.JobPage, Api.JobState, Api.ListJobsOptions, Api.MetricsOptions],
  [Api.RedisOptions]
]
