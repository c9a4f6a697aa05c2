/**
 * `@distkv/client`: clients of a node's HTTP interface, which fail over between endpoints. `DistKvClient` has the calls
 * of the interface, `RemoteDistKv` provides the service `DistKv`.
 */
export {
  awaitReady,
  Collection,
  type CollectionEntriesOptions,
  type CollectionEntry,
  type CollectionEvent,
  type CollectionIndex,
  type CollectionIndexes,
  type CollectionListOptions,
  type CollectionMessage,
  type CollectionPage,
  type CollectionRange,
  type CollectionWatchOptions,
  Counter,
  DecodeFailed,
  DistKv,
  type DurationInput,
  Guard,
  type IncrementError,
  type IncrementOptions,
  type IncrementResult,
  type IndexDefinitions,
  type IndexListOptions,
  type IndexRange,
  type IndexTypes,
  Op,
  type ReadyOptions,
  Transaction,
  type TransactionCollection,
  type TransactionError,
  type TransactionIndexes,
  type TransactionListOptions,
  type TransactionRunner,
  type TransactionSetOptions,
  type UniqueIndex,
  type UpdateError,
  type UpdateOptions,
  type UpdateResult,
  type ValueFormat
} from "@distkv/core/internal/contract"
export {
  type AddedJob,
  type CancelJobOptions,
  type FailedAttempt,
  type FailedJob,
  type FailedJobs,
  type FailedJobsOptions,
  type Job,
  type JobCounts,
  type JobDetails,
  JobFailed,
  type JobOptions,
  type JobPage,
  JobQueue,
  type JobState,
  type JobWorker,
  type ListJobsOptions,
  Permanent,
  type QueueOptions,
  type ShutdownOptions,
  withGracefulShutdown,
  type WorkOptions
} from "@distkv/jobs"
export { Unreachable } from "./calls/Unreachable.ts"
export type { ClientOptions, Tunnels } from "./connections/ClientOptions.ts"
export { ClusterJson, EncryptionJson, MemberChangedJson, MemberJson } from "./contract/Wire.ts"
export { type ClientError, DistKvClient } from "./DistKvClient.ts"
export type { LeaseClient } from "./LeaseCalls.ts"
export * as RemoteDistKv from "./RemoteDistKv.ts"
export { readRange, watchRange } from "./RemoteStreams.ts"
export type { CreatedToken, NewToken, TokenClient } from "./TokenCalls.ts"
