/** The types that the eighth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Client from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as Testing from "@distkv/core/testing"
import type * as ServerClient from "@distkv/server/client"

export type ClientTypes = [Client.TransactionRunner, ServerClient.TransactionRunner]

export type CoreTypes = [Core.StateSnapshot.State, Core.TransactionRunner, Core.TransactionRunner<Core.DistKv>]

export type TestingTypes = [
  [Testing.MissingPart, Testing.RegisterTest, Testing.StorageUnderTest, Testing.TransportUnderTest]
]

/** The members that it added to the ports, which users' own Layers may have. */
export type Fields = [Core.StateStore["Service"]["checkpointMemoryBytes" | "diskWaitMs"]]
