/** Atomic counters. */
import type { Duration, WriteOptions } from "./Keys.ts"

/** The options of `increment`. */
export interface IncrementOptions extends WriteOptions {
  /** A whole number, which may be negative or 0. Default: 1. */
  readonly by?: number | undefined
  /** The counter ends this long after its first increment, and then begins at 0 again. A running window is kept. */
  readonly window?: Duration | undefined
}

/** The result of `increment`. */
export interface IncrementResult {
  /** The counter after this increment. */
  readonly value: number
  /** The milliseconds from the write until the counter's window ends; null if it has none. */
  readonly endsInMs: number | null
  /** The revision of the write. Calls that were summed have the same one. */
  readonly revision: number
}
