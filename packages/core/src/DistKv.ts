/**
 * The service: a strongly consistent key-value store, replicated by a node that runs inside this process.
 *
 * Writes, and reads at the default consistency, are linearizable. Each call has one deadline, which covers queueing,
 * forwarding and commit, so no call hangs. See `docs/internals/architecture.md`.
 */
import { Context, type Effect, type Stream } from "effect"
import type {
  ClusterError,
  Compacted,
  CompareFailed,
  KeyNotFound,
  LeaseNotFound,
  NotFound,
  ReadError,
  Shutdown,
  StorageFailed,
  WriteError
} from "./DistKvError.ts"
import type { HoldLease, Leases } from "./DistKvLeases.ts"
import type { Recipes } from "./DistKvRecipes.ts"
import type { MemberStatus, NodeMetrics, Status } from "./DistKvStatus.ts"
import type { WatchMessage, WatchOptions, WatchRange } from "./DistKvWatch.ts"
import type { Entry } from "./domain/Entry.ts"
import type { NodeId } from "./domain/Identity.ts"
import type { Member } from "./domain/Membership.ts"
import type { DurationInput } from "./domain/Milliseconds.ts"
import type { Revision, Term } from "./domain/Position.ts"
import type { Guards, Ops, Txn, TxnResult } from "./Txn.ts"

export type * from "./DistKvLeases.ts"
export type * from "./DistKvRecipes.ts"
export type * from "./DistKvStatus.ts"
export type * from "./DistKvWatch.ts"

/**
 * How fresh the result of a read must be.
 *
 * - `linearizable`: it includes every write that was acknowledged before the read began.
 * - `lease`: the same, but without contacting other nodes if the leader holds a lease (see `clockDrift`).
 * - `stale`: this node's current state, returned immediately.
 */
export type Consistency = "linearizable" | "lease" | "stale"

/** Options of every call. */
export interface CallOptions {
  /** The deadline of the whole call. Default: 5 s; maximum: 60 s. */
  readonly timeout?: DurationInput | undefined
}

/** The options of all reads. */
export interface ReadOptions extends CallOptions {
  readonly consistency?: Consistency | undefined
  /** Wait until this node's state has at least this revision. */
  readonly minRevision?: number | undefined
}

/** Reads the store as it was at an earlier revision. */
export interface AtRevision<At extends number | undefined = number | undefined> {
  /**
   * The revision to read, as long as the history is kept; otherwise the read fails with `Compacted`. A future revision
   * is refused, but a stale read waits for it.
   */
  readonly atRevision?: At
}

/** `Compacted`, for calls that read an earlier revision. */
export type IfPast<At> = [At] extends [undefined] ? never : Compacted

/** Information about a read. */
export interface ReadInfo {
  /** The revision of the store at which the data was read; with `atRevision`, that one. */
  readonly revision: Revision
  /** The consistency with which the read was served. Without leases, `lease` is served as `linearizable`. */
  readonly consistency: Consistency
}

/** An entry with information about the read. */
export interface ReadEntry extends Entry, ReadInfo {}

/**
 * Identifies a write, so that it takes effect only once even if it is sent several times. It consists of a session and
 * a sequence number that is used for this write only. A session remembers its last 1,024 numbers.
 */
export interface IdempotencyKey {
  /** The session, as returned by `openSession`. */
  readonly session: string
  /** The sequence number, from 1, as a number or a string of digits. */
  readonly sequence: number | string
}

/** Options of every write. */
export interface WriteOptions extends CallOptions {
  /**
   * Makes the write idempotent: if it is sent again with the same key, it is not executed again, and returns the first
   * result. Fails with `InvalidRequest` if the key was used for a different write, and with `SessionExpired` if the
   * session or the number is no longer remembered.
   */
  readonly idempotencyKey?: IdempotencyKey | undefined
}

/** The final outcome of a write. */
export type WriteOutcome =
  /** It was executed. The other fields depend on the kind of write. */
  | {
    readonly _tag: "Applied"
    readonly revision: Revision
    readonly created?: boolean | undefined
    readonly deleted?: number | undefined
    readonly session?: string | undefined
    /** For a txn: whether its guards held. */
    readonly succeeded?: boolean | undefined
  }
  /** It was executed, but changed nothing: the compare failed, there were too many entries, or the lease is gone. */
  | {
    readonly _tag: "Refused"
    readonly revision: Revision
    readonly reason: "CompareFailed" | "TooManyEntries" | "LeaseNotFound"
  }
  /** It was not executed and never will be. */
  | { readonly _tag: "NotApplied"; readonly revision: Revision }

/** The options of `set`. */
export interface SetOptions extends WriteOptions, AttachOptions {
  /** Set the key only if its `modRevision` is this one (compare-and-set). 0 means that the key must not exist. */
  readonly ifRevision?: number
  /** Return the entry that was replaced. */
  readonly previous?: boolean | undefined
  /** Keep the present value, and change only what the key is attached to. The value of the call must be empty. */
  readonly keepValue?: boolean | undefined
}

/**
 * What a set attaches its key to. At most one of the options, `lease` included, may be given; a set without any of them
 * detaches the key.
 */
export interface AttachOptions {
  /** Delete the key after this time, up to ten years. A set with `ttl` begins it anew. */
  readonly ttl?: DurationInput | undefined
  /** Keep the lease that the key has, or what is left of its time to live. The key must exist. */
  readonly keepLease?: boolean | undefined
}

/** Attaches a key to a lease, with which it ends. */
export interface LeaseOption<Id extends number | undefined = number | undefined> {
  /** The id of the lease. */
  readonly lease?: Id
}

/** `LeaseNotFound`, for calls that name a lease. */
export type IfLeased<Id> = [Id] extends [undefined] ? never : LeaseNotFound

/** The result of `set`. `created` is true if the key did not exist. */
export interface SetResult {
  readonly revision: Revision
  readonly created: boolean
  /** Only with the option `previous`: the replaced entry, or null if the key did not exist. */
  readonly previous?: Entry | null | undefined
}

/** The options of `delete`. */
export interface DeleteOptions extends WriteOptions {
  /** Delete the key only if its `modRevision` is this one, at least 1. */
  readonly ifRevision?: number
  /** Return the entry that was deleted. */
  readonly previous?: boolean | undefined
}

/** The result of `delete`. `deleted` is false if the key did not exist. */
export interface DeleteResult {
  readonly revision: Revision
  readonly deleted: boolean
  /** Only with the option `previous`: the deleted entry, or null if the key did not exist. */
  readonly previous?: Entry | null | undefined
}

/** What `modify` does with an entry. A value for one with a lease or a TTL needs `keepLease`, `ttl` or `lease`. */
export type EntryChange =
  | { readonly value: Uint8Array | string } & AttachOptions & LeaseOption
  | "delete"
  | null

/** The result of `modify`. */
export interface ModifyResult<A> {
  readonly result: A
  /** The store's revision at which the call took effect. Calls that share a commit have the same one. */
  readonly revision: Revision
}

/** The result of reading several keys: null for each key that does not exist. */
export interface ManyResult extends ReadInfo {
  readonly entries: ReadonlyArray<Entry | null>
}

/** Selects keys by a prefix or by a range (`from`, `to`). Default: all keys. */
export interface RangeOptions extends ReadOptions {
  readonly prefix?: string | undefined
  /** Inclusive. */
  readonly from?: string | undefined
  /** Exclusive. */
  readonly to?: string | undefined
  /** Continue after this key: the last key of the previous page. */
  readonly after?: string | undefined
  /** Return empty values. */
  readonly keysOnly?: boolean | undefined
  readonly reverse?: boolean | undefined
}

/** The options of `list`. */
export interface ListOptions extends RangeOptions {
  /** The most entries of a page, up to 10,000. Without it and `after`, the list has the whole range, or fails. */
  readonly limit?: number | undefined
  /** Return the number of entries in the whole range. */
  readonly count?: boolean | undefined
}

/** Entries of one revision. A page has at most `limit` entries and 4 MiB. */
export interface ListResult extends ReadInfo {
  readonly entries: ReadonlyArray<Entry>
  readonly more: boolean
  /** Only with the option `count`: the number of entries in the whole range, on all pages. */
  readonly count?: number | undefined
}

/** The options of `entries`. */
export interface EntriesOptions extends RangeOptions, AtRevision {}

/** Selects keys by exactly one of: `prefix` (not empty), `from` and/or `to`, `all`. */
export interface DeleteRangeOptions extends WriteOptions {
  readonly prefix?: string | undefined
  readonly from?: string | undefined
  readonly to?: string | undefined
  readonly all?: true | undefined
  /** Delete at most this many entries, 1 to 10,000, from the first one on. Without it, a larger range is refused. */
  readonly limit?: number | undefined
}

/** The result of `deleteRange`. `deleted` counts the entries. */
export interface DeleteRangeResult {
  readonly revision: Revision
  readonly deleted: number
  /** Only with a `limit`: true if the range has more entries, which were not deleted. */
  readonly more?: boolean
}

/** The options of `join`. */
export interface JoinOptions extends CallOptions {
  /** Remain a learner, which receives all entries but does not vote. */
  readonly learner?: boolean | undefined
}

/** A node to add to the cluster. */
export interface AddMember {
  readonly id: string
  readonly address: string
  readonly publicKey: string
  readonly learner?: boolean | undefined
}

/** The options of a change of the membership. */
export interface ChangeOptions extends CallOptions {
  /** Make the change even if it leaves no live quorum, or if the learner is not ready. Default: false. */
  readonly force?: boolean | undefined
}

/** The store as a service. `DistKvLayer` provides it with an embedded node, `RemoteDistKv` with a remote cluster. */
export class DistKv extends Context.Service<DistKv, {
  readonly get: <At extends number | undefined = undefined>(
    key: string,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<ReadEntry, KeyNotFound | ReadError | IfPast<At>>
  /** Reads up to 1,000 keys at one revision. Together, their values may have 16 MiB. */
  readonly getMany: (
    keys: ReadonlyArray<string>,
    options?: ReadOptions & AtRevision
  ) => Effect.Effect<ManyResult, ReadError | Compacted>
  readonly set: <Id extends number | undefined = undefined>(
    key: string,
    value: Uint8Array | string,
    options?: SetOptions & LeaseOption<Id>
  ) => Effect.Effect<SetResult, WriteError | IfLeased<Id>>
  /** Sets up to 1,000 different keys atomically, at one revision. */
  readonly setMany: (
    entries: ReadonlyArray<readonly [key: string, value: Uint8Array | string]>,
    options?: WriteOptions
  ) => Effect.Effect<{ readonly revision: Revision }, WriteError>
  /** Deletes a key. If it does not exist, `deleted` is false and the store's revision stays the same. */
  readonly delete: (key: string, options?: DeleteOptions) => Effect.Effect<DeleteResult, WriteError>
  /**
   * Changes an entry depending on what it is, atomically. `f` gets the entry, or null if there is none, and returns
   * `[result, change]`. It must be pure, because it is called again if another process changes the entry meanwhile.
   *
   * Concurrent calls of this process for the same key share commits: each sees the value that the one before left.
   * Until that value is committed, the entry's `modRevision` is 0.
   */
  readonly modify: <A>(
    key: string,
    f: (entry: Entry | null) => readonly [result: A, change: EntryChange],
    options?: CallOptions
  ) => Effect.Effect<ModifyResult<A>, Exclude<WriteError, CompareFailed> | LeaseNotFound>
  readonly list: <At extends number | undefined = undefined>(
    options?: ListOptions & AtRevision<At>
  ) => Effect.Effect<ListResult, ReadError | IfPast<At>>
  /**
   * All entries of a range at one revision, in key order. The range may have any size, and reading may take any time:
   * writes and a cut of the history do not affect it. Only with `atRevision` and a full disk, a cut can end it.
   */
  readonly entries: (options?: EntriesOptions) => Stream.Stream<Entry, ReadError | Compacted>
  /**
   * The changes of a range, in order, without gaps or duplicates. The stream reads the history as fast as its consumer
   * does, and survives changes of the leader. It does not end by itself, and fails with `Compacted` if a change that it
   * has not delivered yet is no longer kept.
   */
  readonly watch: (range: WatchRange, options?: WatchOptions) => Stream.Stream<WatchMessage, Compacted | ReadError>
  /** Deletes up to 10,000 entries at one revision. For more, it fails with `InvalidRequest` and deletes nothing. */
  readonly deleteRange: (options: DeleteRangeOptions) => Effect.Effect<DeleteRangeResult, WriteError>
  /**
   * Executes the operations of one of two branches atomically: those of `then` if all guards hold, else those of
   * `else`. Operations see the changes of those before them, and all changes have the same revision. If an operation
   * cannot be done, the call fails and changes nothing: for example with `LeaseNotFound`, if a `set` names a lease that
   * does not exist. A txn without writes in either branch is a linearizable read, and an idempotency key makes no
   * difference to it.
   */
  readonly txn: <
    const If extends Guards = readonly [],
    const Then extends Ops = readonly [],
    const Else extends Ops = readonly []
  >(
    txn: Txn<If, Then, Else>,
    options?: WriteOptions
  ) => Effect.Effect<TxnResult<If, Then, Else>, WriteError | Compacted | LeaseNotFound>
  /** Opens a session for idempotent writes. Beyond 4,096, the credential with the most loses its longest idle one. */
  readonly openSession: (options?: CallOptions) => Effect.Effect<{ readonly session: string }, WriteError>
  /**
   * The outcome of a write in a session, such as one that failed with `OutcomeUnknown`. If the write has not been
   * executed, this call makes sure that it never will be. Fails with `SessionExpired` if the outcome is no longer
   * known.
   */
  readonly outcome: (
    session: string,
    sequence: number | string,
    options?: CallOptions
  ) => Effect.Effect<WriteOutcome, WriteError>
  /**
   * Drops the history up to `revision`, to free space. The store can then be read from this revision on. Fails with
   * `Compacted` if that history is gone already.
   */
  readonly compact: (
    revision: number,
    options?: CallOptions
  ) => Effect.Effect<{ readonly compactRevision: Revision }, WriteError | Compacted>
  readonly leases: Leases
  readonly lease: HoldLease
  readonly lock: Recipes["lock"]
  readonly tryLock: Recipes["tryLock"]
  readonly withLock: Recipes["withLock"]
  readonly election: Recipes["election"]
  readonly whileLeader: Recipes["whileLeader"]
  readonly live: Recipes["live"]
  readonly liveMap: Recipes["liveMap"]
  readonly status: Effect.Effect<Status, Shutdown>
  readonly metrics: Effect.Effect<NodeMetrics, Shutdown>
  /** Adds this node, which must not belong to a cluster yet, to the cluster of the node at `address`. */
  readonly join: (address: string, options?: JoinOptions) => Effect.Effect<Member, ClusterError>
  readonly members: {
    readonly list: Effect.Effect<ReadonlyArray<MemberStatus>, Shutdown>
    /**
     * Adds a node to the cluster. It catches up as a learner and is then made a voter, unless `learner` is set. If a
     * node responds at the address, it must have this id and key.
     */
    readonly add: (member: AddMember, options?: CallOptions) => Effect.Effect<Member, ClusterError>
    /**
     * Removes a member permanently: its id and key cannot be used again, unless it never connected. If it is the
     * leader, it hands over leadership first, if possible.
     */
    readonly remove: (id: string, options?: ChangeOptions) => Effect.Effect<void, ClusterError>
    /** Makes a learner a voter. Waits until it has caught up and every live voter can reach it. */
    readonly promote: (id: string, options?: ChangeOptions) => Effect.Effect<Member, ClusterError>
    /** Makes a voter a learner. */
    readonly demote: (id: string, options?: ChangeOptions) => Effect.Effect<Member, ClusterError>
    /** Sets the address of a member that other nodes cannot reach. A connected member reports its own address. */
    readonly updateAddress: (id: string, address: string, options?: CallOptions) => Effect.Effect<Member, ClusterError>
  }
  /** Transfers leadership to `to`, or to the most up-to-date voter. Returns once that node is the leader. */
  readonly transferLeadership: (
    to?: string,
    options?: CallOptions
  ) => Effect.Effect<{ readonly leader: NodeId; readonly term: Term }, ClusterError | NotFound>
  /**
   * A consistent copy of the current entries and the sessions, for a backup. It includes every write that was
   * acknowledged before the call. A slow reader does not slow down the node. The timeout does not limit how long the
   * copy takes to build.
   */
  readonly snapshot: (options?: CallOptions) => Stream.Stream<Uint8Array, ReadError>
  /**
   * Completes when this node has stopped permanently: with an error if its storage failed, without one if it was
   * closed.
   */
  readonly stopped: Effect.Effect<void, StorageFailed>
}>()("@distkv/core/DistKv") {}
