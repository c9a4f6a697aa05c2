/** A node's state as tests can observe it. Without an observer, none of it is computed. */
import { Context } from "effect"
import type { Limits } from "../../DistKvSettings.ts"
import type { Outcome } from "../../domain/Command.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { LogId, LogIndex, Revision, Term } from "../../domain/Position.ts"
import type { Role } from "../../domain/Role.ts"
import type { StateMachine } from "../../store/StateMachine.ts"

/** A leader's knowledge of a follower's log, with the last index of each append in flight. */
export interface FollowerView {
  readonly match: LogIndex
  readonly next: LogIndex
  readonly underWay: ReadonlyArray<{ readonly last: LogIndex }>
  /** True if an append for it waits for the next batch. */
  readonly isDeferred?: boolean
  /** When the latest round of contact began that it has answered (milliseconds, monotonic). */
  readonly answeredAt?: number
}

/** A leader makes new writes wait for a follower that catches up. */
export interface Slowdown {
  readonly follower: NodeId
  /** When the leader last decided so (milliseconds, monotonic). */
  readonly decidedAt: number
}

/** A node's own state, valid only during the call that receives it. */
export interface NodeView {
  readonly id: NodeId
  readonly role: Role
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly leader: NodeId | null
  readonly first: LogIndex
  readonly last: LogIndex
  readonly termAt: (index: LogIndex) => Term | undefined
  readonly entryAt: (index: LogIndex) => LogEntry | undefined
  readonly commit: LogIndex
  readonly applied: LogIndex
  readonly revision: Revision
  /** The state, for reads of the past. */
  readonly machine: StateMachine
  /** The digest of the state after `applied`; undefined before its chain begins. */
  readonly digest: number | undefined
  /** The membership in force. */
  readonly membership: Membership
  /** The index of its entry; 0 before the first. */
  readonly membershipIndex: LogIndex
  /** The state that the node believes to be durable. */
  readonly durable: { readonly term: Term; readonly votedFor: NodeId | null; readonly index: LogIndex }
  /** Null unless the node leads. */
  readonly progress: ReadonlyMap<NodeId, FollowerView> | null
  readonly slowdown?: Slowdown | null
  /** True if the node leads and its read lease lasts. May be called at any time. */
  readonly hasReadLease?: (() => boolean) | undefined
  readonly limits: Limits
  readonly pending: { readonly writes: number; readonly reads: number; readonly bytes: number }
  /**
   * What the node holds for callers and peers. Every number is 0 if no request is pending. May be called at any time.
   */
  readonly held: () => Readonly<Record<string, number>>
}

/** Called synchronously by the fiber that owns the state. These callbacks must not throw. */
export interface NodeObserver {
  /** Called after every turn. */
  readonly stepped: (view: NodeView) => void
  readonly applied: (view: NodeView, entry: LogEntry, outcome: Outcome) => void
  /** Entries joined the log in memory, replacing all from the first one's index. */
  readonly appended: (view: NodeView, entries: ReadonlyArray<LogEntry>) => void
  /** A snapshot has replaced the state and, unless `keepsLog`, the log, which now begins after it. */
  readonly installed: (view: NodeView, last: LogId, keepsLog: boolean) => void
}

export const Observer = Context.Reference<NodeObserver | null>("@distkv/core/Observer", { defaultValue: () => null })
