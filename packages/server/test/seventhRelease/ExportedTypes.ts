/** The types that the seventh release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Client from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as Testing from "@distkv/core/testing"
import type * as Server from "@distkv/server"
import type * as Backup from "@distkv/server/backup"
import type * as ServerClient from "@distkv/server/client"

export type BackupTypes = [
  [Backup.BucketBackup.Options, Backup.BucketCredentials, Backup.BucketOptions]
]

export type ClientTypes = [
  [Client.Transaction, Client.TransactionCollection<1>, Client.TransactionCollection<1, 2>],
  [Client.TransactionListOptions, Client.TransactionSetOptions],
  [Client.ShutdownOptions, Client.TransactionError]
]

export type CoreTypes = [
  [Core.Transaction, Core.TransactionCollection<1>, Core.TransactionCollection<1, 2>],
  [Core.TransactionListOptions, Core.TransactionSetOptions],
  [Core.ShutdownOptions, Core.TransactionError]
]

export type ServerTypes = [
  [Server.DashboardOptions, Server.MetricsOptions]
]

export type ServerClientTypes = [
  [ServerClient.Transaction, ServerClient.TransactionCollection<1>, ServerClient.TransactionCollection<1, 2>],
  [ServerClient.TransactionListOptions, ServerClient.TransactionSetOptions],
  [ServerClient.ShutdownOptions, ServerClient.TransactionError]
]

export type TestingTypes = [
  [Testing.Activity, Testing.CallStep, Testing.Checks, Testing.ExplorationFailed, Testing.ExploreOptions],
  [Testing.ExploreReport, Testing.ExploreReport<"a">, Testing.Fault, Testing.FaultStep, Testing.Moment, Testing.Step],
  [Testing.ServiceModel<1, "a">, Testing.ServiceModel<1, "a", "a">],
  [Testing.ServiceTest<1>, Testing.ServiceTest<1, "a", 2, "a">]
]

/** The fields that it added to older types, and `linkClosed`, which users' own transports may call. */
export type Fields = [
  [Server.RedisOptions["closeSubscribers" | "containerMemory"], Server.NodeOptions["voter"]],
  [NonNullable<Core.Status["disk"]>["state" | "problem"], Parameters<Core.Transport["Service"]["open"]>[3]]
]
