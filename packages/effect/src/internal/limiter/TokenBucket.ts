/** The token bucket. Its state expires when the bucket is full again. */
import { Duration, Schema } from "effect"
import { lengthOf, type OptionsOf, type Step } from "./Step.ts"

/** `level` is the number of tokens in the refill interval that began at `since`. */
export const Bucket = Schema.Struct({ level: Schema.Finite, since: Schema.Finite })
export type Bucket = typeof Bucket.Type

const refilled = (bucket: Bucket | undefined, limit: number, intervalMs: number, now: number): Bucket => {
  const full = { level: limit, since: now }
  if (bucket === undefined) return full
  // `since` may come from a clock that is ahead of this one.
  const intervals = Math.max(0, Math.floor((now - bucket.since) / intervalMs))
  const level = bucket.level + intervals
  return level < limit ? { level, since: bucket.since + lengthOf(intervals, intervalMs) } : full
}

export const tokenBucket: Step<OptionsOf<"tokenBucket">, Bucket, readonly [remaining: number, elapsed: number]> = (
  { allowOverflow, limit, refillRate, tokens },
  state,
  now
) => {
  const intervalMs = Duration.toMillis(refillRate)
  const { level, since } = refilled(state?.value, limit, intervalMs, now)
  const remaining = level - tokens
  const answer = [remaining, Math.max(0, now - since)] as const
  // The refill follows from the time alone, so a call that takes nothing has nothing to write.
  if (tokens === 0 || (remaining < 0 && !allowOverflow)) return { answer }
  const expires = since + lengthOf(Math.ceil(limit - remaining), intervalMs)
  return { answer, next: { expires, value: { level: remaining, since } } }
}
