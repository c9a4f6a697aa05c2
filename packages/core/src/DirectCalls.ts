/**
 * Calls for servers. The most frequent ones have a callback instead of an Effect, so that they need no fiber.
 *
 * Only a node's own service has them. A service that wraps it does not, so that no call bypasses the wrapper.
 */
import type { Effect, Exit } from "effect"
import type {
  CallOptions,
  DeleteOptions,
  DeleteResult,
  DistKv,
  ReadEntry,
  ReadOptions,
  SetOptions,
  SetResult,
  WatchOptions,
  WatchRange,
  WriteOptions
} from "./DistKv.ts"
import type { Compacted, KeyNotFound, LeaseNotFound, ReadError, WriteError } from "./DistKvError.ts"
import type { ClusterId, NodeId } from "./domain/Identity.ts"
import type { LeaseId } from "./domain/Lease.ts"
import type { Revision, Term } from "./domain/Position.ts"
import type { Txn, TxnResult } from "./Txn.ts"

/** Called once, immediately or later, while the node processes messages. It must not throw. */
export type Done<A, E> = (exit: Exit.Exit<A, E>) => void

/** The current state of a node. */
export interface NodeSummary {
  readonly nodeId: NodeId
  readonly clusterId: ClusterId | null
  readonly term: Term
  readonly leader: NodeId | null
  readonly revision: Revision
}

/** What a server adds to a watch. */
export interface ServedWatch {
  /** The time limit for its beginning, in milliseconds. */
  readonly timeout?: number | undefined
  /** Watches with the same object share a consumer, and take turns. */
  readonly stream?: object | undefined
}

export interface DirectCalls {
  /** If it returns false, a write with these options must go through the service. */
  readonly accepts?: (options: DeleteOptions | SetOptions) => boolean
  /** The caller must not change the entry's value, which belongs to the node. */
  readonly get: (key: string, options: ReadOptions | undefined, done: Done<ReadEntry, KeyNotFound | ReadError>) => void
  readonly set: (
    key: string,
    value: Uint8Array | string,
    options: SetOptions | undefined,
    done: Done<SetResult, WriteError>
  ) => void
  readonly delete: (key: string, options: DeleteOptions | undefined, done: Done<DeleteResult, WriteError>) => void
  /** `resume` is called once, with the result as an `Exit`, or with the rest of the work if that needs a fiber. */
  readonly txn: (
    txn: Txn,
    options: WriteOptions | undefined,
    resume: (rest: Effect.Effect<TxnResult, WriteError | Compacted | LeaseNotFound>) => void
  ) => void
  /** Keeps up to 4,096 leases alive. Returns the time to live of each, or null if it has ended. */
  readonly keepAlive: (
    ids: ReadonlyArray<LeaseId>,
    options?: CallOptions
  ) => Effect.Effect<ReadonlyArray<number | null>, ReadError>
  /**
   * `DistKv.watch` for clients that can go on at another node: it fails with `NoLeader` once this node has had no
   * leader for three election timeouts.
   */
  readonly watch: (
    range: WatchRange,
    options?: WatchOptions,
    served?: ServedWatch
  ) => ReturnType<DistKv["Service"]["watch"]>
  /** A part of `DistKv.status`, available even if the node is closed. */
  readonly summary: () => NodeSummary
  /**
   * The returned effect waits until the cluster id, term or leader is not what it is now, the disk reserve is reached
   * or free again, or the cluster refuses this node.
   */
  readonly nextChange: () => Effect.Effect<void>
}

const known = new WeakMap<DistKv["Service"], DirectCalls>()

/** The direct calls of a node's own service; undefined for any other service. */
export const directCalls = (service: DistKv["Service"]): DirectCalls | undefined => known.get(service)

/** Adds direct calls to a service. */
export const withDirectCalls = (service: DistKv["Service"], calls: DirectCalls): DistKv["Service"] => {
  known.set(service, calls)
  return service
}
