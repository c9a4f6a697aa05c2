/**
 * Checks that a bucket can hold a chain: of several writers of one key, only one may succeed.
 *
 * Each check uses a new key and removes it. An object that stayed would stop the store once the bucket has archived it,
 * or has retired its encryption key. The key `probe` is left to releases before 0.9.0, which create it.
 */
import { type Bucket, BucketFailed } from "@distkv/core/internal/backup"
import { Clock, Duration, Effect, Fiber, Random, Schedule, type Scope } from "effect"
import { readWallClock } from "../Marks.ts"

export const probesPrefix = "probe-"

/** A server that checks the condition first and stores the object later lets several of these writes succeed. */
const simultaneousWrites = 8

/** The other writes get at least this much time after the first answer. */
const leastWaitMs = 250

/** R2 and Google take one write a second for each key, and answer further ones with 429. */
const rewriteAfterMs = 1100

/** A check may leave its object. After this time it cannot be in use, even with a wrong clock. */
const abandonedAfterMs = 86_400_000

const keyAt = (ms: number): string => probesPrefix + String(Math.max(0, Math.floor(ms))).padStart(16, "0")

/** The keys of checks that sort before this one are abandoned. */
export const abandonedProbesEnd = (now: number): string => keyAt(now - abandonedAfterMs)

const content = new TextEncoder().encode("distkv checks conditional writes here\n")

const remedy = "so two clusters could overwrite each other's backup: use one with atomic conditional writes, such as " +
  "S3, MinIO, or SeaweedFS 4.18 or later"

interface Race {
  readonly winners: number
  /** False if a write may still arrive, or still waits at the server. */
  readonly isSettled: boolean
}

/**
 * Sound servers may turn the losers away with an error, such as 409 or 429, or let them wait seconds for a lock. A
 * server that races answers them about as soon as the winner, so later answers are not awaited.
 */
const raceForKey = Effect.fnUntraced(function*(
  bucket: Bucket,
  key: string
): Effect.fn.Return<Race, BucketFailed, Scope.Scope> {
  const writes = yield* Effect.replicateEffect(Effect.forkScoped(bucket.create(key, content)), simultaneousWrites)
  const [firstAnswer] = yield* Effect.timed(Effect.raceAll(writes.map(Fiber.join)))
  yield* Effect.timeoutOption(Fiber.awaitAll(writes), Math.max(leastWaitMs, Duration.toMillis(firstAnswer)))
  const answers = writes.map((write) => write.pollUnsafe())
  const winners = answers.filter((answer) => answer?._tag === "Success" && answer.value).length
  return { winners, isSettled: !answers.includes(undefined) }
}, Effect.scoped)

const findFlaw = Effect.fnUntraced(function*(
  bucket: Bucket,
  key: string,
  winners: number
): Effect.fn.Return<string | null, BucketFailed> {
  // Another check would begin with a new key, and be turned away in the same way.
  const overwrite = Effect.retry(bucket.create(key, content), {
    while: ({ isTransient }) => isTransient,
    times: 1,
    schedule: Schedule.spaced(rewriteAfterMs)
  })
  // A failed read must not abort the write, which could then arrive after the removal.
  const [isOverwritten, read] = yield* Effect.all([overwrite, Effect.result(bucket.read(key))], { concurrency: 2 })
  const stored = yield* Effect.fromResult(read)
  if (isOverwritten) return `the server of ${bucket.url} ignores If-None-Match, ${remedy}`
  if (winners > 1) return `the server of ${bucket.url} accepts simultaneous writes despite If-None-Match, ${remedy}`
  if (stored !== null) return null
  return `${bucket.url} does not return an object that was just written: allow reading below the prefix`
})

/** Fails if the server lets two writers create one key, or does not let the object be read. */
export const probeBucket = Effect.fnUntraced(function*(bucket: Bucket): Effect.fn.Return<void, BucketFailed> {
  const random = yield* Random.nextIntBetween(0, 2 ** 48)
  const key = `${keyAt(readWallClock(yield* Clock.Clock))}-${random.toString(36)}`
  const { isSettled, winners } = yield* raceForKey(bucket, key)
  const flaw = yield* Effect.catchIf(
    findFlaw(bucket, key, winners),
    ({ isTransient }) => !isTransient,
    ({ message }) => Effect.succeed(message)
  )
  // An object that stays is left to the pruning, which also reports a missing right to delete.
  if (isSettled) yield* Effect.catch(bucket.remove(key), ({ message }) => Effect.logDebug(message))
  if (flaw !== null) return yield* new BucketFailed({ message: flaw, isTransient: false })
})
