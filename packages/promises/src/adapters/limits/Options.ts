import type { Duration } from "../../api/Keys.ts"

/** The options of the adapters for rate limiters. */
export interface LimiterOptions {
  /** Limiters with the same prefix share their counters. Default: `limit/`. */
  readonly prefix?: string | undefined
  /**
   * With `false`, hits on a key that is far below its limit do not wait for the store, and are written every 250 ms.
   * Each process may then allow a tenth of the limit too much in a window. Default: `true`.
   */
  readonly exact?: boolean | undefined
  /** How long a request waits for the store. Default: 5 s, or 250 ms with `whenUnavailable: "count"`. */
  readonly timeout?: Duration | undefined
  /** Without an answer, `refuse` (the default) gives an error, and `count` counts in this process alone. */
  readonly whenUnavailable?: "count" | "refuse" | undefined
}
