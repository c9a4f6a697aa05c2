/** Locks and elections. */
import type { Abortable, Content, Duration, Value } from "./Keys.ts"
import type { Guard } from "./Txn.ts"

/** The options that locks and elections share. */
export interface HoldOptions {
  /** A holder that dies blocks the others for this long. Default: 30 s. */
  readonly ttl?: Duration | undefined
  /** The deadline for entering the queue, not for waiting in it. Default: 5 s; maximum: 60 s. */
  readonly timeout?: Duration | undefined
}

/** The limits on waiting for a lock or for leadership. */
export interface WaitOptions extends Abortable {
  /** Leave the queue after this time, and fail with `LockTimeout`. Default: no limit. */
  readonly wait?: Duration | undefined
}

/** The options of `tryLock`. */
export interface TryLockOptions extends HoldOptions, Abortable {
  /** The most holders at a time. Default: 1. */
  readonly permits?: number | undefined
}

/** The options of `lock` and `withLock`. */
export interface LockOptions extends TryLockOptions, WaitOptions {}

/** The options of `whileLeader`. */
export interface WhileLeaderOptions extends HoldOptions, Abortable {
  /** The value that observers see. Default: empty. */
  readonly value?: Value | undefined
  /**
   * Gets an error of the body, or a refusal of the credentials, in place of the caller. The leadership is given up
   * first. The call waits for this function, and campaigns again a second later. Throw here to end the call.
   */
  readonly onError?: ((error: unknown) => unknown) | undefined
}

/** A holder of a lock, or a candidate of an election. */
export interface Contender {
  /** The key of its entry. */
  readonly key: string
  readonly lease: number
  /** The fencing token. A later contender has a higher one. */
  readonly token: number
}

/** The argument of the body of `withLock`. */
export interface LockContext extends Contender {
  /** The time to live in force, in milliseconds. */
  readonly ttl: number
  /** A txn with this guard succeeds only while the lock is held. */
  readonly guard: Guard
  /**
   * Aborted when the body has ended, and when it must stop. Before a loss, a third of the ttl is then left, unless the
   * lock's entry was deleted.
   */
  readonly signal: AbortSignal
}

/** The argument of the body of `whileLeader`. */
export interface LeaderContext extends LockContext {
  /** Changes the value that observers see, without a new election. */
  readonly proclaim: (value: Value, options?: Abortable) => Promise<void>
}

/** A lock, leadership or lease that is held until `release`, the end of `await using`, or `close`. */
export interface Held extends AsyncDisposable {
  /** Aborted when it may be lost, or is released. Release it in either case. */
  readonly signal: AbortSignal
  /** Resolves at the same time. */
  readonly lost: Promise<void>
  /** If the cluster does not confirm the release in time, it continues in the background. */
  readonly release: () => Promise<void>
}

/** A lock that is held. */
export interface Lock extends Omit<LockContext, "signal">, Held {}

/** The leadership that a candidate has won. */
export interface Leadership extends Omit<LeaderContext, "signal">, Omit<Held, "release"> {
  /** Steps down. */
  readonly resign: () => Promise<void>
}

/** The leader of an election, with the value that it has published. */
export interface ElectedLeader extends Contender, Content {}

/** One named election, to take part in or to observe. */
export interface Election {
  /** Waits until this candidate leads. */
  readonly campaign: (value: Value, options?: WaitOptions) => Promise<Leadership>
  /** The current leader, by a linearizable read. */
  readonly leader: (options?: Abortable) => Promise<ElectedLeader | null>
  /** The current leader, then each change of the leader or its value. */
  readonly observe: (options?: Abortable) => AsyncIterable<ElectedLeader | null>
  /** Ends all campaigns that were started with this object. Those that still wait fail with `LockLost`. */
  readonly resign: () => Promise<void>
}
