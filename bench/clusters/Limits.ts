/** Time limits for waiting on a cluster. */

/** Default timeout. */
export const defaultLimitMs = 30_000

/** For a node that must first read all its data. */
export const longLimitMs = 600_000
