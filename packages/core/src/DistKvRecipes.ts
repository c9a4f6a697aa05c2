/** Locks, elections and live values, as callers of the service see them. See `docs/guides/locks.md`. */
import type { Effect, Option, Schema, Scope, Stream } from "effect"
import type { CompareFailed, LockLost, LockTimeout, ReadError, WriteError } from "./DistKvError.ts"
import type { LeaseId } from "./domain/Lease.ts"
import type { DurationInput } from "./domain/Milliseconds.ts"
import type { Revision } from "./domain/Position.ts"
import type { Guard } from "./Txn.ts"

/** The errors of taking a lock or a leadership. After any of them, the caller does not hold it. */
export type LockError = Exclude<WriteError, CompareFailed> | LockLost

/** The options that locks and elections share. */
export interface HoldOptions {
  /** A holder that dies blocks the others for this long. Default: 30 s. */
  readonly ttl?: DurationInput | undefined
  /** The deadline for entering the queue, not for waiting in it. Default: 5 s; maximum: 60 s. */
  readonly timeout?: DurationInput | undefined
}

/** The limit on waiting for a lock or for leadership. */
export interface WaitOptions {
  /** Leave the queue after this time, and fail with `LockTimeout`. Default: no limit. */
  readonly wait?: DurationInput | undefined
}

/** The options of `tryLock`. */
export interface TryLockOptions extends HoldOptions {
  /** The most holders at a time. If callers disagree, no holder's limit is exceeded. Default: 1. */
  readonly permits?: number | undefined
}

/** The options of `lock`. */
export interface LockOptions extends TryLockOptions, WaitOptions {}

/** A holder or waiter of a lock, or a candidate of an election. */
export interface Contender {
  /** The key of its entry. */
  readonly key: string
  readonly lease: LeaseId
  /** The fencing token: the `createRevision` of its entry. A later contender has a higher one. */
  readonly token: Revision
}

/** A lock that is held. */
export interface Lock extends Contender {
  /** The time to live in force, in milliseconds. */
  readonly ttl: number
  /** A txn with this guard succeeds only while the lock is held. */
  readonly guard: Guard
  /**
   * Completes when the holder must stop: a third of the ttl is left without a renewal, the entry was deleted, or the
   * lock was released.
   */
  readonly lost: Effect.Effect<void>
  /** Releases the lock before its scope closes. */
  readonly release: Effect.Effect<void>
}

/** The leader of an election, with the value that it has published. */
export interface ElectedLeader extends Contender {
  readonly value: Uint8Array
}

/** The leadership that a candidate has won. */
export interface Leadership extends Omit<Lock, "release"> {
  /** Changes the value that observers see, without a new election. */
  readonly proclaim: (value: Uint8Array | string) => Effect.Effect<void, LockError>
  /** Steps down before the scope closes. */
  readonly resign: Effect.Effect<void>
}

/** One named election, to take part in or to observe. */
export interface Election {
  /** Waits until this candidate leads. It leads until it resigns or the scope closes. */
  readonly campaign: (
    value: Uint8Array | string,
    options?: WaitOptions
  ) => Effect.Effect<Leadership, LockError | LockTimeout, Scope.Scope>
  /** The current leader, by a linearizable read. */
  readonly leader: Effect.Effect<Option.Option<ElectedLeader>, ReadError>
  /** The current leader, then each change of the leader or its value. */
  readonly observe: Stream.Stream<Option.Option<ElectedLeader>, ReadError>
  /** Ends all campaigns that were started with this object. Those that still wait fail with `LockLost`. */
  readonly resign: Effect.Effect<void>
}

/** The options of `whileLeader`. */
export interface WhileLeaderOptions extends HoldOptions {
  /** The value that observers see. Default: empty. */
  readonly value?: Uint8Array | string | undefined
}

/** An effect, or a function that makes one from the fencing token. */
export type Guarded<Held, A, E, R> = ((token: Revision, held: Held) => Effect.Effect<A, E, R>) | Effect.Effect<A, E, R>

/** The options of a live value or map. */
export interface LiveOptions {
  /** `json` parses the stored text before the Schema decodes it; `text` passes it as a string. Default: `json`. */
  readonly format?: "json" | "text" | undefined
  /** `hasLeader` becomes false after this time without a sign of a leader. Default: 3 s. */
  readonly staleAfter?: DurationInput | undefined
  /** Wait like `awaitReady`, instead of failing if there is no leader at the start. Default: false. */
  readonly awaitReady?: boolean | undefined
}

/** A stored value that the Schema rejects. */
export interface InvalidValue {
  readonly revision: Revision
  readonly message: string
}

/** The freshness of a local copy. */
export interface LiveStatus {
  /** The copy includes all changes up to this revision. */
  readonly revision: Revision
  /** False while the node has no leader or cannot be reached. The copy may then be out of date. */
  readonly hasLeader: boolean
}

/** The state of a `LiveValue` at one revision. */
export interface LiveValueState<A> extends LiveStatus {
  /** The last value that decoded. None if the key is absent, or none of its values has decoded. */
  readonly value: Option.Option<A>
  /** Present if the stored value does not decode. */
  readonly invalid: Option.Option<InvalidValue>
}

/** The state of a `LiveMap` at one revision. */
export interface LiveMapState<A> extends LiveStatus {
  /** The last value that decoded, by full key; in a `Collection`, by relative key. */
  readonly values: ReadonlyMap<string, A>
  /** The keys whose stored value does not decode. */
  readonly invalid: ReadonlyMap<string, InvalidValue>
}

/** A local copy that a watch keeps up to date. */
export interface Live<State> {
  readonly state: Effect.Effect<State>
  /** The current state, then each new one; a slow consumer skips to the latest. It ends when the scope closes. */
  readonly changes: Stream.Stream<State, ReadError>
}

/** A decoded local copy of one key. */
export interface LiveValue<A> extends Live<LiveValueState<A>> {
  readonly get: Effect.Effect<Option.Option<A>>
}

/** A decoded local copy of the keys below a prefix. */
export interface LiveMap<A> extends Live<LiveMapState<A>> {
  readonly get: (key: string) => Effect.Effect<Option.Option<A>>
}

/** The calls of `DistKv` for locks, elections and live values. */
export interface Recipes {
  /** Waits for the lock, in order unless it is overloaded, and holds it until the scope closes. */
  readonly lock: (name: string, options?: LockOptions) => Effect.Effect<Lock, LockError | LockTimeout, Scope.Scope>
  /** Takes the lock only if that needs no waiting. */
  readonly tryLock: (
    name: string,
    options?: TryLockOptions
  ) => Effect.Effect<Option.Option<Lock>, LockError, Scope.Scope>
  /**
   * Runs `body` with the lock. When a third of the ttl is left without a renewal, it interrupts the body and fails with
   * `LockLost`. A stopped process or an uninterruptible body may run on: only a check of the token stops it.
   */
  readonly withLock: (
    name: string,
    options?: LockOptions
  ) => <A, E, R>(body: Guarded<Lock, A, E, R>) => Effect.Effect<A, E | LockError | LockTimeout, R>
  readonly election: (name: string, options?: HoldOptions) => Election
  /**
   * Runs `body` on one process at a time. If the leadership is lost, it interrupts the body, campaigns again, and runs
   * the body again once elected. It outlasts outages of the cluster, and ends when the body does.
   */
  readonly whileLeader: (
    name: string,
    options?: WhileLeaderOptions
  ) => <A, E, R>(body: Guarded<Leadership, A, E, R>) => Effect.Effect<A, E | LockError, R>
  /** A decoded copy of a key in this process, which a watch keeps current until the scope closes. */
  readonly live: <A, R = never>(
    key: string,
    schema: Schema.Codec<A, unknown, R, unknown>,
    options?: LiveOptions
  ) => Effect.Effect<LiveValue<A>, ReadError, R | Scope.Scope>
  /** The same for all keys with a prefix. The changes of one revision appear together. */
  readonly liveMap: <A, R = never>(
    prefix: string,
    schema: Schema.Codec<A, unknown, R, unknown>,
    options?: LiveOptions
  ) => Effect.Effect<LiveMap<A>, ReadError, R | Scope.Scope>
}
