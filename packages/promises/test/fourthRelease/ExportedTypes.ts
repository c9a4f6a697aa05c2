/** The types that the fourth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Api from "@distkv/promises"
import type * as Adapters from "@distkv/promises/adapters"

export type ApiTypes = [
  [Api.AddedJob, Api.BucketCredentials, Api.BucketOptions, Api.CronOptions, Api.CronRun, Api.FailedJob, Api.FailedJobs],
  [Api.FailedJobsOptions, Api.IncrementOp, Api.IncrementOptions, Api.IncrementResult, Api.Job<0>, Api.JobCounts],
  [Api.JobOptions, Api.MemoryDistKv, Api.Permanent, Api.Queue<0>, Api.QueueOptions, Api.Tracer, Api.WorkOptions],
  [Api.Worker]
]

export type AdaptersTypes = [
  [Adapters.FastifyRateLimitStore, Adapters.KeyvStore, Adapters.KeyvStoreOptions, Adapters.LimiterOptions],
  [Adapters.RateLimitStore, Adapters.SessionStoreOptions, Adapters.SocketIoAdapterOptions]
]
