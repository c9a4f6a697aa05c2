/** The calls that a node offers to servers beside its `DistKv` service. */
import type { Effect, Scope } from "effect"
import type { DirectCalls } from "../../DirectCalls.ts"
import type { DistKv, EntriesOptions, Status } from "../../DistKv.ts"
import type { Compacted, ReadError, Shutdown } from "../../DistKvError.ts"
import type { OverloadReason } from "../../domain/overload/Reason.ts"
import { addExpectClose } from "../../ExpectClose.ts"
import type { CallDurations } from "../Durations.ts"
import type { NestedCall } from "../NestedTxns.ts"
import type { ServedCopy } from "../RangeCopies.ts"
import type { HistorySpace } from "./HistorySpace.ts"
import type { InstantReads } from "./InstantReads.ts"
import type { Replacement } from "./Replacement.ts"

/** The calls of a backend that return an Effect, a stream or a feed. */
export interface ServerCalls extends Pick<DirectCalls, "feed" | "keepAlive" | "watch"> {
  /** `DistKv.entries` together with the revision of the entries. Copy a value before keeping or changing it. */
  readonly copy: (options: EntriesOptions) => Effect.Effect<ServedCopy, ReadError | Compacted, Scope.Scope>
  /** `DistKv.status` with the fields that only the leader knows, if the leader answers within a short time. */
  readonly status: Effect.Effect<Status, Shutdown>
}

export interface NodeCalls extends DirectCalls, ServerCalls {
  readonly nestedTxn: NestedCall
  /** True while writes wait to be proposed. A direct `set` or `delete` could overtake them. */
  readonly holdsWrites: () => boolean
  /** The level of the applied membership (`domain/Features.ts`). It is committed, so it never falls. */
  readonly readLevel: () => number
  /** A restricted service has none. */
  readonly instantReads?: InstantReads
  /** A restricted service has none. */
  readonly historySpace?: HistorySpace
  /** See `Backend`. A restricted service has none. */
  readonly compactRevision?: () => number
  /** See `Backend`. A restricted service has none. */
  readonly countRefusal?: (reason: OverloadReason) => void
  /** See `Backend`. A restricted service has none. */
  readonly durations?: CallDurations
  /** Makes the same service for one credential, which gets only a share of the node's queues (`Share.ts`). */
  readonly withShare?: () => DistKv["Service"]
  /** Makes the same service for work that must not be shed with the application's excess (`Shedding.ts`). */
  readonly withOwnBacklogs?: () => DistKv["Service"]
  /** Hands over the node's vote ahead of a close, and ends when it stands for one again or has closed. */
  readonly expectClose?: Effect.Effect<void>
  /** Runs the first part of the close early: a replica hands over its vote, and still serves. The close must follow. */
  readonly beginClose?: Effect.Effect<void>
  /** Keeps the node from standing for a vote again after `expectClose`. The close must follow. */
  readonly confirmClose?: () => void
  /** True for a replica during `expectClose`, and during its close. */
  readonly expectsClose?: () => boolean
}

/** Keyed by identity: a service that wraps a node's must not have these calls, because they would bypass it. */
const registered = new WeakMap<DistKv["Service"], NodeCalls>()

/** The services that `follow` has made. */
export const followed = new WeakMap<
  DistKv["Service"],
  { readonly current: () => DistKv["Service"]; readonly replacement: Replacement }
>()

/** The service itself, or the one that it follows now. */
export const findCurrent = (service: DistKv["Service"]): DistKv["Service"] =>
  followed.get(service)?.current() ?? service

export const findNodeCalls = (service: DistKv["Service"]): NodeCalls | undefined => registered.get(findCurrent(service))

export const withNodeCalls = (service: DistKv["Service"], calls: NodeCalls): DistKv["Service"] => {
  registered.set(service, calls)
  if (calls.expectClose !== undefined) addExpectClose(service, calls.expectClose)
  return service
}
