/** Why a call gets `Overloaded`, and what an operator can do about it. */

export const overloadReasons = [
  "load",
  "cpu",
  "disk",
  "memory",
  "follower",
  "takeover",
  "bucket",
  "limit",
  "quota"
] as const

/**
 * What was short when a call was refused with `Overloaded`.
 *
 * - `load`: calls of this kind keep arriving faster than they are served.
 * - `cpu`: a node is short of CPU time.
 * - `disk`: a disk does not keep up, or has no room for a copy.
 * - `memory`: the leader's memory is too small for the rate of changes, or to cache the keys that batches change.
 * - `follower`: a follower is catching up, or its link to the leader is too slow.
 * - `takeover`: the cluster has started from a bucket, and waits until the locks of its predecessor are over.
 * - `bucket`: writes wait for their upload, and the bucket is away or slow.
 * - `limit`: too many calls, bytes or leases are in progress at once.
 * - `quota`: the caller's credential has used up its share of a node.
 */
export type OverloadReason = (typeof overloadReasons)[number]

/** The number of refused calls for each reason. */
export type OverloadCounts = Readonly<Record<OverloadReason | "unknown", number>>

/** `unknown` counts the errors without a `reason`. */
export const makeOverloadCounts = (): Record<keyof OverloadCounts, number> => ({
  load: 0,
  cpu: 0,
  disk: 0,
  memory: 0,
  follower: 0,
  takeover: 0,
  bucket: 0,
  limit: 0,
  quota: 0,
  unknown: 0
})

/** The pause for a call that was shed. Locks and jobs retry by themselves, so a short one would multiply the load. */
export const shedRetryMs = 2000

/** True if the call was shed. */
export const isShedRefusal = (error: { readonly reason?: OverloadReason }): boolean => error.reason === "load"
