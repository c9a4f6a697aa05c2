/**
 * The request that finishes the upgrade to level 1. It travels as a claim without a lease, whose `claimant` is the
 * reason. That is released: a node of 0.4.0 refuses any claim, so the same txn also tells whether claims are supported.
 * Later levels have a request of their own, `RaiseLevel`.
 */
import type { JobClaim } from "./JobClaim.ts"

/** `use` names the reason for the log. The caller needs the right to write `queue`. */
export const makeUpgradeClaim = (queue: string, use: string): JobClaim => {
  const nothing = { lease: null, limit: 0, now: 0, maxRunning: 0, suspects: "stop", sole: false, after: [] } as const
  return { ...nothing, queue, claimant: use } as Record<keyof JobClaim, unknown> as JobClaim
}

/** The reason why a claim needs level 1. Null for an ordinary claim, which can do without it. */
export const findUpgradeUse = ({ claimant, lease, maxRunning }: JobClaim): string | null =>
  lease === null ? claimant : maxRunning > 0 ? "maxRunning" : null
