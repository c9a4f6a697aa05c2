/** The types that the fifth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Client from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as Server from "@distkv/server"
import type * as ServerClient from "@distkv/server/client"

export type ClientTypes = [
  [Client.CancelJobOptions, Client.FailedAttempt, Client.JobDetails, Client.JobFailed, Client.JobPage],
  [Client.JobState, Client.ListJobsOptions]
]

export type CoreTypes = [
  [Core.CancelJobOptions, Core.CronSchedule, Core.FailedAttempt, Core.JobDetails, Core.JobFailed, Core.JobPage],
  [Core.JobState, Core.ListJobsOptions]
]

/** The optional fields that users' own stores and transports may have. */
export type PortFields = [
  [Core.StateSpace["historySurplusBytes"], Core.Timing["graceMs"]]
]

export type ServerTypes = [
  [Server.RedisOptions]
]

export type ServerClientTypes = [
  [ServerClient.CancelJobOptions, ServerClient.FailedAttempt, ServerClient.JobDetails, ServerClient.JobFailed],
  [ServerClient.JobPage, ServerClient.JobState, ServerClient.ListJobsOptions]
]
