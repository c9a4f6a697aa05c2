/**
 * Calls for servers. The most frequent ones have a callback instead of an Effect, so that they need no fiber.
 *
 * Only a node's own service has them. A service that wraps it does not, so that no call bypasses the wrapper.
 */
import type { Effect, Exit, Stream } from "effect"
import type {
  AtRevision,
  CallOptions,
  DeleteOptions,
  DeleteResult,
  DistKv,
  IfPast,
  ReadEntry,
  ReadOptions,
  SetOptions,
  SetResult,
  WatchMessage,
  WatchOptions,
  WatchRange,
  WriteOptions
} from "./DistKv.ts"
import type { Compacted, InvalidRequest, KeyNotFound, LeaseNotFound, ReadError, WriteError } from "./DistKvError.ts"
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
  /** Also null if the node has long been unable to apply its leader's entries, so that clients go elsewhere. */
  readonly leader: NodeId | null
  readonly revision: Revision
}

/** The options that a server adds to a watch. */
export interface ServedWatch {
  /** The time limit for its beginning, in milliseconds. */
  readonly timeout?: number | undefined
  /** Watches with the same object share a consumer, and take turns. */
  readonly stream?: object | undefined
  /**
   * The last revision that the consumer has received earlier, such as a `Last-Event-ID`. The watch fails with
   * `Compacted` if this cluster has not reached it.
   */
  readonly resumedAt?: number | undefined
  /** The consumer cannot continue at another node, so the watch goes on while this one has no leader. */
  readonly isLocal?: boolean | undefined
  /**
   * The consumer only encodes the changes and sends them on. Its events are the same objects for all such watches, and
   * their fields must not be changed. A compaction does not end the watch while the node still has the events.
   */
  readonly isRelayed?: boolean | undefined
  /**
   * A watch of new changes begins after the writes that this node has in its log. Otherwise a follower may deliver one
   * that was acknowledged before, because it hears of a commit only with the next message of its leader.
   */
  readonly isFresh?: boolean | undefined
}

/** A watch that needs no fiber while it waits. Read `begin` to its end, then call `ask` and `take` in turns. */
export interface WatchFeed {
  /** The time without a message after which to send `progress`, in milliseconds; null for never. */
  readonly progressMs: number | null
  /** The messages up to `Started`. */
  begin(): Stream.Stream<WatchMessage, Compacted | ReadError>
  /** Calls `notify` once, when there is something to take. It must not throw, like `Done`. */
  ask(notify: () => void): void
  /** Cancels `ask`. */
  withdraw(): void
  /** The next changes, or the failure with which the watch ends. */
  take(): readonly [WatchMessage, ...Array<WatchMessage>] | Compacted | ReadError
  /** Null if changes are about to be delivered, or the node has no contact with a leader. */
  progress(): WatchMessage | null
  /** The revision up to which all changes were taken, also without a leader. Null if changes wait to be taken. */
  reached(): number | null
  /** Asks for a `Progress` message, as soon as all changes up to `revision` were taken. */
  demand(revision: number): void
  /**
   * Waits until the node has applied every write that was acknowledged before, and returns its revision. If no leader
   * confirms that within an election timeout, it returns the revision that the node has.
   */
  catchUp(): Effect.Effect<number>
  /** Must be called in the end, also after a failure. */
  close(): void
}

/** Unlike those of `DistKv`, calls with a callback do not wait until this node knows its cluster's level. */
export interface DirectCalls {
  /** If it returns false, a write with these options must go through the service. */
  readonly accepts?: (options: DeleteOptions | SetOptions) => boolean
  /** The caller must not change the entry's value, which belongs to the node. */
  readonly get: <At extends number | undefined = undefined>(
    key: string,
    options: (ReadOptions & AtRevision<At>) | undefined,
    done: Done<ReadEntry, KeyNotFound | ReadError | IfPast<At>>
  ) => void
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
   * `DistKv.watch` for clients that can continue at another node: it fails with `NoLeader` once this node has had no
   * leader for three election timeouts.
   */
  readonly watch: (
    range: WatchRange,
    options?: WatchOptions,
    served?: ServedWatch
  ) => ReturnType<DistKv["Service"]["watch"]>
  /** The same as a feed. */
  readonly feed: (range: WatchRange, options?: WatchOptions, served?: ServedWatch) => WatchFeed | InvalidRequest
  /** A part of `DistKv.status`, available even if the node is closed. */
  readonly summary: () => NodeSummary
  /**
   * The returned effect waits until the cluster id, term or leader is not what it is now, the disk reserve is reached
   * or free again, or the cluster refuses this node.
   */
  readonly nextChange: () => Effect.Effect<void>
}
