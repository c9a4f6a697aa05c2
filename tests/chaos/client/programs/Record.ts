/**
 * The result of a load. The files of this folder are copied into a project that has installed distkv, so they import
 * only each other, Node, Effect and distkv.
 */

/** The argument of a load's process. */
export interface LoadSetup {
  readonly endpoints: ReadonlyArray<string>
  readonly token: string | undefined
  /** Distinguishes the keys and leases of loads that share a cluster. */
  readonly number: number
  /** It also holds one lock all the time. */
  readonly holdsLock?: boolean
}

/** Begins the load of a service. It blocks its event loop at these times of the wall clock; without any, it counts. */
export interface MemberRequest {
  readonly blocksAt: ReadonlyArray<number>
  readonly blockMs: number
}

/** The name of the call that holds a lock for the whole load. Its time says nothing. */
export const holdingCall = "lock that is held"

/** `newcomer` opens another client for a few calls. `finish` ends the load, and is answered by a `LoadRecord`. */
export type LoadRequest = "newcomer" | "finish"

/** Times are milliseconds; `at` is the wall clock at the start. */
export interface TimedCall {
  readonly name: string
  readonly at: number
  readonly ms: number
}

export interface FailedCall extends TimedCall {
  readonly error: string
}

/** A number in the store that each write raises by one: a key's version, or a value that `modify` increments. */
export interface Counter {
  readonly key: string
  acknowledged: number
  /** Writes that failed, and may have been applied. */
  unknown: number
  /** Read at the end. Null if that failed. */
  stored: number | null
}

export interface LoadRecord {
  calls: number
  readonly failed: Array<FailedCall>
  /** Calls that succeeded after more than 100 ms. */
  readonly slow: Array<TimedCall>
  /** The same for the time from a write's answer to its arrival in the watch. */
  readonly lateChanges: Array<TimedCall>
  /** Answers that cannot be true. */
  readonly wrong: Array<{ readonly at: number; readonly message: string }>
  readonly counters: Array<Counter>
  /** The revisions of acknowledged writes. */
  readonly written: Array<number>
  /** The revisions that the watch delivered, in its order. Null without a watch. */
  watched: Array<number> | null
  /** Leases that exist at the end, although all that were granted were revoked. */
  leftLeases: number
  /** The longest delay of the event loop. On a busy machine, this part of a call's time is not distkv's. */
  stallMs: number
}
