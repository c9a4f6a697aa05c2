/** Time limits and further attempts for the requests to a bucket. */
import { type Bucket, BucketFailed, monotonicMs } from "@distkv/core/internal/backup"
import { Clock, Duration, Effect, Schedule } from "effect"

const longestMs = 120_000

type Request<Args extends ReadonlyArray<unknown>, A> = (...args: Args) => Effect.Effect<A, BucketFailed>

/**
 * Gives up a request that hangs. The limit begins at `shortestMs`, and follows the bucket's speed, so that large
 * objects get through a slow link too.
 */
export const withTimeLimits = (bucket: Bucket, shortestMs: number): Bucket => {
  const limit = <Args extends ReadonlyArray<unknown>, A>(call: Request<Args, A>): Request<Args, A> => {
    let limitMs = shortestMs
    return Effect.fnUntraced(function*(...args: Args): Effect.fn.Return<A, BucketFailed> {
      const clock = yield* Clock.Clock
      const [began, allowedMs] = [monotonicMs(clock), limitMs]
      const result = yield* Effect.timeoutOrElse(call(...args), {
        duration: Duration.millis(allowedMs),
        orElse: () => {
          limitMs = Math.min(longestMs, 2 * allowedMs)
          const message = `${bucket.url} has not answered within ${Math.round(allowedMs) / 1000} s`
          return Effect.fail(new BucketFailed({ message, isTransient: true }))
        }
      })
      limitMs = Math.min(longestMs, Math.max(shortestMs, 0.8 * limitMs, 3 * (monotonicMs(clock) - began)))
      return result
    })
  }
  const { age, commandPrefix, create, list, now, read, remove, url } = bucket
  return {
    url,
    commandPrefix,
    age: limit(age),
    create: limit(create),
    read: limit(read),
    list: limit(list),
    remove: limit(remove),
    now: limit(now)
  }
}

const retry = <A>(request: Effect.Effect<A, BucketFailed>): Effect.Effect<A, BucketFailed> =>
  Effect.retry(request, { while: ({ isTransient }) => isTransient, times: 5, schedule: Schedule.exponential(100) })

/** For long work, which one lost request must not end. Its `create` may answer false because of an earlier attempt. */
export const withRetries = (bucket: Bucket): Bucket => ({
  url: bucket.url,
  commandPrefix: bucket.commandPrefix,
  create: (key, bytes) => retry(bucket.create(key, bytes)),
  age: (key) => retry(bucket.age(key)),
  read: (key) => retry(bucket.read(key)),
  list: (prefix, after) => retry(bucket.list(prefix, after)),
  remove: (key) => retry(bucket.remove(key)),
  now: () => retry(bucket.now())
})
