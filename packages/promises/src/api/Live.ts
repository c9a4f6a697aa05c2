/** Local copies that a watch keeps up to date. */
import type { Abortable, Duration } from "./Keys.ts"

/** The options of a live value or map. `signal` ends only the wait for the first copy. */
export interface LiveOptions extends Abortable {
  /** `json` parses the stored text before the schema checks it; `text` passes it as a string. Default: `json`. */
  readonly format?: "json" | "text" | undefined
  /** `hasLeader` becomes false after this time without a sign of a leader. Default: 3 s. */
  readonly staleAfter?: Duration | undefined
  /** Wait for a leader, instead of failing if there is none at the start. Default: false. */
  readonly awaitReady?: boolean | undefined
}

/** A stored value that the schema rejects. */
export interface InvalidValue {
  readonly revision: number
  readonly message: string
}

/** The freshness of a local copy. */
export interface LiveStatus {
  /** The copy includes all changes up to this revision. */
  readonly revision: number
  /** False while the node has no leader or cannot be reached. The copy may then be out of date. */
  readonly hasLeader: boolean
}

/** The state of a `LiveValue` at one revision. */
export interface LiveValueState<A> extends LiveStatus {
  /** The last valid value. Null if the key is absent, or none of its values was valid. */
  readonly value: A | null
  /** Null unless the stored value is invalid. */
  readonly invalid: InvalidValue | null
}

/** The state of a `LiveMap` at one revision. */
export interface LiveMapState<A> extends LiveStatus {
  /** The last valid value of each key. */
  readonly values: ReadonlyMap<string, A>
  /** The keys whose stored value is invalid. */
  readonly invalid: ReadonlyMap<string, InvalidValue>
}

/**
 * A local copy that is kept up to date until it or the store is closed. All its readers get the same objects, so do not
 * change them.
 */
export interface Live<State> extends AsyncDisposable {
  readonly state: () => State
  /** The current state, then each new one; a slow consumer skips to the latest. */
  readonly changes: (options?: Abortable) => AsyncIterable<State>
  readonly close: () => Promise<void>
}

/** A local copy of one key. */
export interface LiveValue<A> extends Live<LiveValueState<A>> {
  /** The last valid value, from memory. */
  readonly get: () => A | null
}

/** A local copy of the keys below a prefix. */
export interface LiveMap<A> extends Live<LiveMapState<A>> {
  /** The last valid value of a key, from memory. */
  readonly get: (key: string) => A | null
}
