/**
 * Prolongs the `wait` of a contender that is behind other waiters by a random time (decision 0045).
 *
 * The entry of a waiter that has given up stays in the queue for the duration of a write. If all waited equally long,
 * the head of an overloaded queue would consist of such entries, and nobody would get the lock. With an exponential
 * distribution, the first waiter is no more likely to give up than those behind it.
 */
import { Effect, Random } from "effect"
import { findTimeSkips } from "../../TimeSkips.ts"
import type { Terms } from "../Arguments.ts"

/** The mean, in durations of a write. */
const meanWrites = 4
/** The longest jitter, in means. Three suffice for about twenty times the arrivals that the lock can serve. */
const maxMeans = 3
const maxJitterMs = 1000

export const drawJitterMs = (
  writeMs: number,
  { timeout, wait }: Pick<Terms, "timeout" | "wait">
): Effect.Effect<number> => {
  const longestMs = Math.min(maxMeans * meanWrites * writeMs, wait / 2, timeout / 2, maxJitterMs)
  // A longer draw wraps around, since cutting it off would make those waiters give up in step again.
  const draw = Effect.map(Random.next, (chance) => longestMs * (-Math.log(1 - chance) / maxMeans % 1))
  // A test that advances the time by `wait` expects the wait to be over.
  return Effect.flatMap(findTimeSkips, (skips) => skips === null ? draw : Effect.succeed(0))
}

/**
 * The `wait` in the store for a contender that has spent `waitedMs` in its process. It is at least so long that the
 * jitter can just reach its usual bound, since such a contender would otherwise enter only to give up.
 */
export const findWaitLeft = (waitedMs: number, { timeout, wait }: Pick<Terms, "timeout" | "wait">): number =>
  Math.max(wait - waitedMs, Math.min(wait / 2, timeout / 2, maxJitterMs) / 1.5)
