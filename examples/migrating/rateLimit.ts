import { DistKvRateLimiter } from "distkv/effect"
import { Effect } from "effect"
import { RateLimiter } from "effect/persistence"

export const Limits = DistKvRateLimiter.layer()

export const mayLogIn = (user: string) =>
  RateLimiter.RateLimiter.use((limiter) => limiter.consume({ key: user, limit: 5, window: "15 minutes" })).pipe(
    Effect.as(true),
    Effect.catchReason("RateLimiterError", "RateLimitExceeded", () => Effect.succeed(false))
  )
