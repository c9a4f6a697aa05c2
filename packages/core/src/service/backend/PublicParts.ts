/** The parts of a backend that are public, each as a function of the service. */
import { Effect, type Scope } from "effect"
import type { DirectCalls } from "../../DirectCalls.ts"
import type { DistKv, EntriesOptions, Status } from "../../DistKv.ts"
import type { Compacted, ReadError, Shutdown } from "../../DistKvError.ts"
import type { RangeCopy } from "../../RangeCopy.ts"
import { withOwnValues } from "../RangeCopies.ts"
import { serverCalls } from "./Fallback.ts"
import { findNodeCalls } from "./NodeCalls.ts"

/** The direct calls of a node's own service; undefined for any other service. */
export const directCalls = (service: DistKv["Service"]): DirectCalls | undefined => findNodeCalls(service)

/**
 * A node's status, including the fields that only the leader knows. It needs a round trip to the leader. If the leader
 * does not answer within a short time, or the service is not a node's own, it is `DistKv.status`.
 */
export const clusterStatus = (service: DistKv["Service"]): Effect.Effect<Status, Shutdown> =>
  serverCalls(service).status

/** Copies a range. A service that is not a node's own reads it from the history, which must be kept that long. */
export const copyRange = (
  service: DistKv["Service"],
  options: EntriesOptions
): Effect.Effect<RangeCopy, ReadError | Compacted, Scope.Scope> =>
  Effect.map(serverCalls(service).copy(options), withOwnValues)
