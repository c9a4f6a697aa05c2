/** The types that the fourth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Client from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as ServerClient from "@distkv/server/client"
import type * as Storage from "@distkv/storage-lmdb"

export type ClientTypes = [
  [Client.AddedJob, Client.FailedJob, Client.FailedJobs, Client.FailedJobsOptions, Client.IncrementError],
  [Client.IncrementOptions, Client.IncrementResult, Client.Job<0>, Client.JobCounts, Client.JobOptions],
  [Client.JobQueue<0>, Client.JobWorker, Client.Permanent, Client.QueueOptions, Client.WorkOptions]
]

export type CoreTypes = [
  [Core.AddedJob, Core.CronOptions, Core.CronRun, Core.FailedJob, Core.FailedJobs, Core.FailedJobsOptions],
  [Core.IncrementError, Core.IncrementOp, Core.IncrementOptions, Core.IncrementResult, Core.Job<0>, Core.JobCounts],
  [Core.JobOptions, Core.JobQueue<0>, Core.JobWorker, Core.Permanent, Core.QueueOptions, Core.StateSpace],
  [Core.TxnIncrementOptions, Core.TxnIncrementResponse, Core.WorkOptions]
]

export type ServerClientTypes = [
  [ServerClient.AddedJob, ServerClient.FailedJob, ServerClient.FailedJobs, ServerClient.FailedJobsOptions],
  [ServerClient.IncrementError, ServerClient.IncrementOptions, ServerClient.IncrementResult, ServerClient.Job<0>],
  [ServerClient.JobCounts, ServerClient.JobOptions, ServerClient.JobQueue<0>, ServerClient.JobWorker],
  [ServerClient.Permanent, ServerClient.QueueOptions, ServerClient.WorkOptions]
]

export type StorageTypes = [
  [Storage.LmdbStorage.Defragmented]
]
