/** The types that the third release added. If one is missing, or needs other arguments, this file does not compile. */
import type * as Client from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as Layers from "@distkv/effect"
import type * as Server from "@distkv/server"
import type * as ServerClient from "@distkv/server/client"
import type * as Transport from "@distkv/transport-ssh"

export type ClientTypes = [
  [Client.Collection<0>, Client.CollectionEntriesOptions, Client.CollectionEntry<0>, Client.CollectionEvent<0>],
  [Client.CollectionListOptions, Client.CollectionMessage<0>, Client.CollectionPage<0>, Client.CollectionRange],
  [Client.CollectionWatchOptions, Client.DecodeFailed, Client.DistKv, Client.DurationInput, Client.Guard, Client.Op],
  [Client.ReadyOptions, Client.UpdateError, Client.UpdateOptions<0>, Client.UpdateResult<0>, Client.ValueFormat]
]

export type CoreTypes = [
  [Core.Collection<0>, Core.CollectionEntriesOptions, Core.CollectionEntry<0>, Core.CollectionEvent<0>],
  [Core.CollectionListOptions, Core.CollectionMessage<0>, Core.CollectionPage<0>, Core.CollectionRange],
  [Core.CollectionWatchOptions, Core.DecodeFailed, Core.Discovery, Core.DurationInput, Core.JoinStart, Core.KeyCount],
  [Core.LeaseListOptions, Core.LockHolder, Core.Meetings, Core.MemberChange, Core.Met, Core.PeersStart],
  [Core.ReadyOptions, Core.ReplicaStatus, Core.UpdateError, Core.UpdateOptions<0>, Core.UpdateResult<0>],
  [Core.ValueFormat]
]

export type LayersTypes = [
  [Layers.DistKvCircuitBreaker.Options, Layers.DistKvRetention.Options]
]

export type ServerTypes = [
  [Server.NodeOptions]
]

export type ServerClientTypes = [
  [ServerClient.Collection<0>, ServerClient.CollectionEntriesOptions, ServerClient.CollectionEntry<0>],
  [ServerClient.CollectionEvent<0>, ServerClient.CollectionListOptions, ServerClient.CollectionMessage<0>],
  [ServerClient.CollectionPage<0>, ServerClient.CollectionRange, ServerClient.CollectionWatchOptions],
  [ServerClient.DecodeFailed, ServerClient.DistKv, ServerClient.DurationInput, ServerClient.Guard, ServerClient.Op],
  [ServerClient.ReadyOptions, ServerClient.UpdateError, ServerClient.UpdateOptions<0>, ServerClient.UpdateResult<0>],
  [ServerClient.ValueFormat]
]

export type TransportTypes = [
  [Transport.SecretOptions]
]
