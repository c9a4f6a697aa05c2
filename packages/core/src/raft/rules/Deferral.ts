/**
 * A leader sends entries and rounds at once only to as many voters as a quorum needs, since a message costs both sides
 * far more than its entries do (thesis §10.2.2). The others get them with the next heartbeat, or with a commit that
 * they wait for (decision 0030).
 *
 * Invariant: the voters that were served are a quorum, or all were tried. Those that are much slower than the fastest
 * quorum do not count, and neither does the leader if its own disk is.
 */
import type { NodeId } from "../../domain/Identity.ts"

/** A larger batch would save little, and take long to send when it is needed. */
export const maxDeferredBytes: number = 32 * 1024
/** The chosen voters have at least this long to answer, before the others are asked too. */
export const minWaitMs: number = 8
/** A voter is fast if it takes at most this many times as long as the fastest quorum, plus a millisecond. */
const fastFactor = 1.5
/** The chosen voters are late after this many times the time of the fastest quorum. */
const lateFactor = 3

export interface Voter {
  readonly id: NodeId
  /** How long its answer will probably take. */
  readonly expectedMs: number
  /** True if it was sent everything. */
  readonly isServed: boolean
  /** True if it needs the entries anyway, for a caller or a watch. */
  readonly isWaiting: boolean
}

export const isFaster = (a: Voter, b: Voter): boolean => a.expectedMs < b.expectedMs

/**
 * Calls `serve` until `quorum` fast voters are served; that returns false if the voter could not get everything.
 * `voters` begin with the fastest. Returns how long to wait for their answers, in milliseconds.
 */
export const serveQuorum = (quorum: number, voters: ReadonlyArray<Voter>, serve: (id: NodeId) => boolean): number => {
  const bestMs = voters[quorum - 1]?.expectedMs ?? 0
  const fastMs = bestMs > 0 ? fastFactor * bestMs + 1 : -1
  let missing = quorum
  for (const { expectedMs, isServed } of voters) if (isServed && expectedMs <= fastMs) missing--
  for (const { expectedMs, id, isServed, isWaiting } of voters) {
    if (missing > 0 && !isServed && isWaiting && expectedMs <= fastMs && serve(id)) missing--
  }
  for (const { expectedMs, id, isServed, isWaiting } of voters) {
    const isFast = expectedMs <= fastMs
    if (missing > 0 && !isServed && !(isWaiting && isFast) && serve(id) && isFast) missing--
  }
  return Math.max(minWaitMs, lateFactor * bestMs)
}
