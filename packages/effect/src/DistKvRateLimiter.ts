/**
 * Effect's `RateLimiter`, with limits that all processes share. Each key has one small entry, changed with `modify`:
 * admitted calls of a process share a commit, and refused ones share a read.
 */
import { DistKv, type Entry, type EntryChange } from "@distkv/core"
import { withCallsOutside } from "@distkv/core/internal"
import { Effect, Layer, Result, Schema } from "effect"
import { RateLimiter } from "effect/persistence"
import { expiringCodec } from "./internal/Expiring.ts"
import { type PrefixOption, segment } from "./internal/Keys.ts"
import { Adaptive, adaptiveConsume, adaptiveRefusal } from "./internal/limiter/Adaptive.ts"
import { fixedWindow } from "./internal/limiter/FixedWindow.ts"
import type { Step } from "./internal/limiter/Step.ts"
import { Bucket, tokenBucket } from "./internal/limiter/TokenBucket.ts"

const failure = (problem: string) => (cause: { readonly message: string }): RateLimiter.RateLimiterError =>
  new RateLimiter.RateLimiterError({
    reason: new RateLimiter.RateLimitStoreError({ message: `${problem}: ${cause.message}`, cause })
  })

/** Makes an operation of the store, which runs `step` atomically on a key's entry below `prefix`. */
const atomically = <Options, State, Answer>(
  kv: DistKv["Service"],
  prefix: string,
  schema: Schema.Codec<State>,
  step: Step<Options, State, Answer>
): (options: Options & { readonly key: string }) => Effect.Effect<Answer, RateLimiter.RateLimiterError> => {
  const codec = expiringCodec(schema)
  const decide = (
    options: Options,
    entry: Entry | null,
    now: number
  ): readonly [Effect.Effect<Answer, RateLimiter.RateLimiterError>, EntryChange] => {
    const state = codec.decode(entry, now)
    if (Result.isFailure(state)) {
      const problem = `${JSON.stringify(entry?.key)} is not a rate limit; delete it or use another prefix`
      return [Effect.fail(failure(problem)(state.failure)), null]
    }
    const { answer, next } = step(options, state.success, now)
    if (next === undefined) return [Effect.succeed(answer), null]
    if (next.expires <= now) return [Effect.succeed(answer), "delete"]
    const change = codec.encode(next, now)
    return Result.isSuccess(change)
      ? [Effect.succeed(answer), change.success]
      : [Effect.fail(failure("tokens and limit must be finite numbers")(change.failure)), null]
  }
  return (options) =>
    Effect.clockWith((clock) =>
      kv.modify(prefix + segment(options.key), (entry) => decide(options, entry, clock.currentTimeMillisUnsafe())).pipe(
        Effect.mapError(failure("cannot check the rate limit")),
        Effect.flatMap(({ result }) => result)
      )
    )
}

const makeStore = (kv: DistKv["Service"], prefix: string): RateLimiter.RateLimiterStore["Service"] => {
  const refused = atomically(kv, `${prefix}adaptive/`, Adaptive, adaptiveRefusal)
  return {
    fixedWindow: atomically(kv, `${prefix}window/`, Schema.Finite, fixedWindow),
    tokenBucket: atomically(kv, `${prefix}bucket/`, Bucket, tokenBucket),
    adaptiveConsume: atomically(kv, `${prefix}adaptive/`, Adaptive, adaptiveConsume),
    adaptiveFeedback: ({ retryAfter, status, ...request }) =>
      status === 429 && retryAfter !== undefined ? refused({ ...request, retryAfter }) : Effect.void
  }
}

/** Provides the `RateLimiterStore`. Default prefix: `ratelimit/`. */
export const layerStore = (options?: PrefixOption): Layer.Layer<RateLimiter.RateLimiterStore, never, DistKv> =>
  Layer.effect(
    RateLimiter.RateLimiterStore,
    Effect.map(DistKv, (kv) => withCallsOutside(makeStore(kv, options?.prefix ?? "ratelimit/")))
  )

/** Provides the `RateLimiter`. Default prefix: `ratelimit/`. */
export const layer = (options?: PrefixOption): Layer.Layer<RateLimiter.RateLimiter, never, DistKv> =>
  Layer.provide(Layer.fresh(RateLimiter.layer), layerStore(options))
