/** The way to one node, by any protocol. A link never repeats a call and never chooses a node. */
import type {
  EntriesOptions,
  Entry,
  IdempotencyKey,
  Revision,
  ServiceError,
  WatchMessage,
  WatchOptions,
  WatchRange
} from "@distkv/core/internal/contract"
import type { Effect, Scope, Stream } from "effect"
import type { Call } from "./Call.ts"
import type { Unreachable } from "./Unreachable.ts"

/** A node's errors are the same on every protocol: those that `errorOf` makes of its problem documents. */
export type Failure = ServiceError | Unreachable

/** One call at one node. A link ends it with one of `succeed`, `fail` and `lose`, and has no timer for it. */
export interface Attempt {
  /** The deadline to tell the node. */
  readonly timeoutMs: number
  readonly idempotencyKey: IdempotencyKey | undefined
  /** The W3C header of the caller's span. */
  readonly traceparent: string | undefined
  /** The link sets it before the first byte of the call may leave the process. */
  isSent: boolean
  /** The link may set it. It is called once the answer is no longer wanted; an unsent call must then stay unsent. */
  abandon: (() => void) | null
  succeed(result: unknown): void
  /** The node has answered with an error. */
  fail(error: ServiceError): void
  /** No answer will come. The link first clears `isSent` if it knows that the node has not read the call. */
  lose(detail: string): void
}

/** `leaderless` includes a node that has not joined, or is closing. One that hides its role counts as `follower`. */
export type NodeRole = "leader" | "follower" | "leaderless"

/** Hears what a link learns about its node. */
export interface NodeListener {
  /** The node has sent something. A link calls it once for each message or reply, before it ends the attempts. */
  heard(): void
  /**
   * The node's own report: the answer to a probe, or news. It counts as `heard`. `isAside` is true if it came with the
   * reply to another request, so that a probe may still hang.
   */
  reported(role: NodeRole, clusterId: string | undefined, isAside?: boolean): void
  /** A probe has failed, or the connection is lost. */
  lost(failure: Failure): void
  /** The node has closed a connection that was not used. */
  idled?(): void
}

/** A watch that a node has accepted. */
export interface OpenWatch {
  /** Undefined if the node is in no cluster. */
  readonly clusterId: string | undefined
  /** The node's revision at the beginning. */
  readonly revision: Revision
  /**
   * Fails if the node is lost, or silent for 5 s; it never just ends. It has `Progress` at the interval of the options.
   * Without that option, it has one before such a failure if the watch is known to have come further than its last
   * message, so that it can be resumed there.
   */
  readonly messages: Stream.Stream<WatchMessage, Failure>
}

export interface OpenRange {
  readonly revision: Revision
  /** Ends only if the range is complete. */
  readonly entries: Stream.Stream<Entry, Failure>
}

export interface Link {
  /** Names the node in messages. */
  readonly url: string
  /** Asks the node for its role. The listener gets `reported` or `lost`, or nothing if the node hangs. */
  probe(): void
  send(call: Call, attempt: Attempt): void
  watch(range: WatchRange, options: WatchOptions): Effect.Effect<OpenWatch, Failure, Scope.Scope>
  entries(options: EntriesOptions): Effect.Effect<OpenRange, Failure, Scope.Scope>
  snapshot(timeoutMs: number): Effect.Effect<Stream.Stream<Uint8Array, Failure>, Failure, Scope.Scope>
  /** Loses all attempts and streams, and frees the connections. An idle link keeps no process alive, even if open. */
  close(): void
}
