/** The store with Promises. No file of this folder may use a type of Effect in what it exports. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { JoinOptions, Member, Members, NodeMetrics, Status } from "./Cluster.ts"
import type { Collection, CollectionOptions } from "./Collection.ts"
import type { IncrementOptions, IncrementResult } from "./Counters.ts"
import type { CronOptions, CronRun, CronSchedule } from "./Cron.ts"
import type { Dashboard, DashboardOptions, MetricsOptions } from "./Dashboard.ts"
import type { IndexDefinitions, IndexTypes } from "./Indexes.ts"
import type { AsJson, OrJson } from "./Json.ts"
import type * as Keys from "./Keys.ts"
import type { GrantOptions, HeldLease, Leases } from "./Leases.ts"
import type { LiveMap, LiveOptions, LiveValue } from "./Live.ts"
import type * as Locks from "./Locks.ts"
import type { Queue, QueueOptions } from "./Queue.ts"
import type { StandardSchema } from "./StandardSchema.ts"
import type { Transaction } from "./Transaction.ts"
import type { Guards, Ops, Txn, TxnResult } from "./Txn.ts"
import type { WatchMessage, WatchOptions, WatchRange } from "./Watch.ts"

/** The options of `awaitReady`. */
export interface ReadyOptions extends Keys.Abortable {
  /** Fail with `NoLeader` after this time. Default: no limit. */
  readonly timeout?: Keys.Duration | undefined
}

/** The options of `close`. */
export interface CloseOptions {
  /**
   * How long to wait for bodies and calls in progress. The lock of a body that runs on after that is not released, but
   * ends with its ttl. Default: 5 s.
   */
  readonly timeout?: Keys.Duration | undefined
}

/**
 * A strongly consistent key-value store, as `open` and `connect` return it. Calls reject with a `DistKvError`. An
 * `AsyncIterable` starts when a loop reads it, and stops when the loop is left. The manual is in the package, and
 * begins at `docs/README.md`.
 */
export interface DistKv extends AsyncDisposable {
  /**
   * The entry, or null if the key does not exist.
   *
   * @example
   * ```ts
   * await kv.set("greeting", "hello")
   * console.log((await kv.get("greeting"))?.text()) // => hello
   * ```
   */
  readonly get: (key: string, options?: Keys.ReadOptions) => Promise<Keys.ReadEntry | null>
  /** Reads up to 1,000 keys at one revision. */
  readonly getMany: (keys: ReadonlyArray<string>, options?: Keys.ReadOptions) => Promise<Keys.ManyResult>
  /**
   * Sets a key. When it resolves, a majority of the voters has the value on disk.
   *
   * @example
   * ```ts
   * const { created } = await kv.set("codes/ann", "493817", { ttl: "5m" })
   * console.log(created) // => true
   * ```
   */
  readonly set: (key: string, value: Keys.Value, options?: Keys.SetOptions) => Promise<Keys.SetResult>
  /** Sets up to 1,000 different keys atomically. */
  readonly setMany: (
    entries: ReadonlyArray<readonly [key: string, value: Keys.Value]>,
    options?: Keys.WriteOptions
  ) => Promise<{ readonly revision: number }>
  /**
   * Deletes a key. It is no error if the key does not exist.
   *
   * @example
   * ```ts
   * const { deleted } = await kv.delete("no/such/key")
   * console.log(deleted) // => false
   * ```
   */
  readonly delete: (key: string, options?: Keys.DeleteOptions) => Promise<Keys.DeleteResult>
  /** Deletes up to 10,000 entries atomically. */
  readonly deleteRange: (options: Keys.DeleteRangeOptions) => Promise<Keys.DeleteRangeResult>
  /**
   * Changes an entry depending on what it is, atomically. `f` returns `[result, change]`. It must be synchronous and
   * pure, because it is called again if another process changes the entry meanwhile.
   *
   * @example
   * ```ts
   * const { result } = await kv.modify("visits", (entry) => {
   *   const count = Number(entry?.text() ?? 0) + 1
   *   return [count, { value: String(count) }]
   * })
   * console.log(result) // => 1
   * ```
   */
  readonly modify: <A>(
    key: string,
    f: (entry: Keys.Entry | null) => readonly [result: A, change: Keys.EntryChange],
    options?: Keys.CallOptions
  ) => Promise<Keys.ModifyResult<A>>
  /**
   * Adds `by` to a counter atomically, and returns the new value. A counter begins at 0, and is stored as text.
   * Concurrent calls for one key share a write, and each gets its own value.
   *
   * @example
   * ```ts
   * const { value, endsInMs } = await kv.increment("hits/ann", { window: "1m" })
   * console.log(value, endsInMs) // => 1 60000
   * ```
   */
  readonly increment: (key: string, options?: IncrementOptions) => Promise<IncrementResult>
  /**
   * One page of a range, in key order.
   *
   * @example
   * ```ts
   * await kv.setMany([["fruit/apple", "3"], ["fruit/fig", "5"]])
   * const { entries, more } = await kv.list({ prefix: "fruit/", limit: 1 })
   * console.log(entries[0]?.key, more) // => fruit/apple true
   * ```
   */
  readonly list: (options?: Keys.ListOptions) => Promise<Keys.ListResult>
  /** All entries of a range of any size, at one revision. */
  readonly entries: (options?: Keys.EntriesOptions) => AsyncIterable<Keys.Entry>
  /**
   * The changes of a range, in order, without gaps or duplicates, also if the leader changes. It ends with `close`, and
   * fails with `Compacted` if a change that it has not delivered yet is no longer kept.
   *
   * @example
   * ```ts
   * const { revision } = await kv.set("flags/beta", "on")
   * for await (const message of kv.watch({ prefix: "flags/" }, { sinceRevision: revision })) {
   *   if (message.type !== "Changes") continue
   *   console.log(message.events[0]?.key) // => flags/beta
   *   break
   * }
   * ```
   */
  readonly watch: (range: WatchRange, options?: WatchOptions) => AsyncIterable<WatchMessage>
  /**
   * Runs `f` and commits its writes atomically. After a conflict, `f` runs again until `timeout`, so it must have no
   * other side effects. If it throws, nothing is written. It never runs again after `OutcomeUnknown`.
   */
  readonly transaction: <A>(f: (tx: Transaction) => A | PromiseLike<A>, options?: Keys.CallOptions) => Promise<A>
  /** Lets the function of a transaction write through the store itself. That repeats with each run, and stays. */
  readonly outsideTransaction: <A>(f: () => A) => A
  /**
   * Executes one of two branches atomically: `then` if all guards hold, otherwise `else`. See `Guard` and `Op`.
   *
   * @example
   * ```ts
   * const { succeeded } = await kv.txn({ if: [Guard.absent("owner")], then: [Op.set("owner", "ann")] })
   * console.log(succeeded) // => true
   * ```
   */
  readonly txn: <
    const If extends Guards = readonly [],
    const Then extends Ops = readonly [],
    const Else extends Ops = readonly []
  >(txn: Txn<If, Then, Else>, options?: Keys.WriteOptions) => Promise<TxnResult<If, Then, Else>>
  /** Opens a session for writes with an `idempotencyKey`. */
  readonly openSession: (options?: Keys.CallOptions) => Promise<{ readonly session: string }>
  /** The outcome of a write in a session. If it has not been executed, this call makes sure that it never will be. */
  readonly outcome: (
    session: string,
    sequence: number | string,
    options?: Keys.CallOptions
  ) => Promise<Keys.WriteOutcome>
  /** Drops the history up to `revision`, to free space. */
  readonly compact: (revision: number, options?: Keys.CallOptions) => Promise<{ readonly compactRevision: number }>
  readonly leases: Leases
  /** Grants a lease, and keeps it alive until it is released. `signal` ends only the wait for it. */
  readonly lease: (lease: GrantOptions, options?: Keys.CallOptions) => Promise<HeldLease>
  /** Waits for the lock, in order unless it is overloaded. `signal` ends only the wait. */
  readonly lock: (name: string, options?: Locks.LockOptions) => Promise<Locks.Lock>
  /** Takes the lock only if that needs no waiting; null otherwise. */
  readonly tryLock: (name: string, options?: Locks.TryLockOptions) => Promise<Locks.Lock | null>
  /**
   * Runs `body` with the lock, and releases the lock once the body has settled. If the lock is about to be lost, the
   * body's `signal` is aborted, and the call then rejects with `LockLost`. The caller's `signal` and `close` abort it
   * too. A body that does not stop may outlast its lock: only a check of the token or the guard stops its writes.
   *
   * @example
   * ```ts
   * await kv.withLock("stock", async ({ guard, signal }) => {
   *   const { succeeded } = await kv.txn({ if: [guard], then: [Op.set("stock/7", "12")] }, { signal })
   *   console.log(succeeded) // => true
   * })
   * ```
   */
  readonly withLock: <A>(
    name: string,
    body: (lock: Locks.LockContext) => A | PromiseLike<A>,
    options?: Locks.LockOptions
  ) => Promise<A>
  /** The election of this name. */
  readonly election: (name: string, options?: Locks.HoldOptions) => Locks.Election
  /**
   * Runs `body` on one process at a time. If the leadership is lost, it aborts the body's `signal`, waits for the body,
   * campaigns again, and runs the body again once elected. It outlasts outages of the cluster. It ends when the body
   * ends by itself, or with undefined after `close`. If you do not await it, pass `onError`: otherwise an error of the
   * body is an unhandled rejection, which ends the process.
   *
   * @example
   * ```ts
   * await kv.whileLeader("cleaner", async ({ signal }) => {
   *   const { deleted } = await kv.deleteRange({ prefix: "drafts/", signal })
   *   console.log(deleted) // => 0
   * }, { ttl: "10s", onError: console.error })
   * ```
   */
  readonly whileLeader: <A>(
    name: string,
    body: (leadership: Locks.LeaderContext) => A | PromiseLike<A>,
    options?: Locks.WhileLeaderOptions
  ) => Promise<A | undefined>
  /** A copy of a key in this process, checked by the schema, which a watch keeps current. */
  readonly live: <A = unknown>(
    key: string,
    schema?: StandardSchema<unknown, A>,
    options?: LiveOptions
  ) => Promise<LiveValue<A>>
  /** The same for all keys with a prefix, by their full keys. The changes of one revision appear together. */
  readonly liveMap: <A = unknown>(
    prefix: string,
    schema?: StandardSchema<unknown, A>,
    options?: LiveOptions
  ) => Promise<LiveMap<A>>
  /**
   * The keys below `prefix`, with values that the schema checks. Without a schema, any JSON is valid. `indexes` names
   * fields of the stored JSON, and the first call declares them to the store.
   *
   * @example
   * ```ts
   * const users = kv.collection("users/", z.object({ name: z.string() }))
   * await users.set("ann", { name: "Ann" })
   * console.log((await users.get("ann"))?.name) // => Ann
   * ```
   */
  readonly collection: {
    <Value = unknown>(
      prefix: string,
      schema?: undefined,
      options?: CollectionOptions & { readonly indexes?: undefined }
    ): Collection<AsJson<Value>, OrJson<Value>>
    <In = unknown, A = In, const Definitions extends IndexDefinitions<NoInfer<In>, NoInfer<A>> = never>(
      prefix: string,
      schema?: StandardSchema<In, A>,
      options?: CollectionOptions & { readonly indexes?: Definitions | undefined }
    ): Collection<A, In, IndexTypes<In, Definitions>>
  }
  /**
   * A durable job queue, with payloads that the schema checks. Without a schema, any JSON is valid, and the options
   * may come second.
   *
   * @example
   * ```ts
   * const mails = kv.queue("mails", z.object({ to: z.string() }))
   * await mails.add({ to: "ann@example.com" })
   * const to = await new Promise((resolve) => mails.work(({ data }) => resolve(data.to)))
   * console.log(to) // => ann@example.com
   * ```
   */
  readonly queue: {
    <Value = unknown>(
      name: string,
      options?: QueueOptions & { readonly "~standard"?: undefined },
      optionsAfterNoSchema?: QueueOptions
    ): Queue<AsJson<Value>, OrJson<Value>>
    <In = unknown, A = In>(
      name: string,
      schemaOrOptions?: StandardSchema<In, A> | QueueOptions,
      options?: QueueOptions
    ): Queue<A, In>
  }
  /**
   * Runs the handler on a cron schedule, in one of the processes that declare the same name. It returns
   * at once, and throws if the pattern, the zone or an option is invalid.
   *
   * @example
   * ```ts
   * await using report = kv.cron("report", "30 2 * * *", ({ id }) => kv.set("reported", id))
   * ```
   */
  readonly cron: (
    name: string,
    pattern: string,
    handler: (run: CronRun) => unknown,
    options?: CronOptions
  ) => CronSchedule
  /** The state of the node and its cluster. */
  readonly status: (options?: Keys.Abortable) => Promise<Status>
  /** The counters and gauges of the node. With `format`, text for Prometheus that also covers queues and schedules. */
  readonly metrics: {
    (options: MetricsOptions): Promise<string>
    (options?: Keys.Abortable): Promise<NodeMetrics>
  }
  /** The web UI for jobs: `app.use("/admin/jobs", kv.dashboard({ authorize: (request) => isAdmin(request) }))`. */
  readonly dashboard: (options: DashboardOptions) => Dashboard
  /** Waits until the node can serve. Fails if it has stopped, or if its cluster refuses it. */
  readonly awaitReady: (options?: ReadyOptions) => Promise<void>
  /** Adds this node, which must not belong to a cluster yet, to the cluster of the node at `address`. */
  readonly join: (address: string, options?: JoinOptions) => Promise<Member>
  readonly members: Members
  /** Transfers leadership to `to`, or to the most up-to-date voter. */
  readonly transferLeadership: (
    to?: string,
    options?: Keys.CallOptions
  ) => Promise<{ readonly leader: string; readonly term: number }>
  /** A consistent copy of the store, for a backup. */
  readonly snapshot: (options?: Keys.CallOptions) => AsyncIterable<Uint8Array>
  /** Resolves when the store was closed. Rejects with `StorageFailed` if the node has stopped because of its disk. */
  readonly stopped: (options?: Keys.Abortable) => Promise<void>
  /** The URL of the HTTP interface and the dashboard; null unless `open` had the option `http`. */
  readonly url: string | null
  /**
   * The URL for your Redis clients. Absent unless `open` had the option `redis`. For a store on disk it contains a
   * password, so do not log it.
   */
  readonly redisUrl?: string
  /**
   * Ends watches, aborts bodies and waits for them, releases locks and leases, and stops the node or the client.
   * Nothing of distkv then keeps the process alive, and calls fail with `Shutdown`.
   */
  readonly close: (options?: CloseOptions) => Promise<void>
}
