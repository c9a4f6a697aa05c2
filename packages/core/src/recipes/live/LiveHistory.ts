/** Finds the value that a live copy would hold if it had followed a key all along. */
import { Effect, Option, Result } from "effect"
import type { DistKv } from "../../DistKv.ts"
import type { ReadError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"

/** Each earlier value costs one read. */
export const maxEarlierValues = 1000

/**
 * The newest value before this entry that decodes. The search ends at the key's creation, since a delete removes a live
 * value, and at the end of the history.
 */
export const findEarlierValue = Effect.fnUntraced(function*<A, R>(
  get: DistKv["Service"]["get"],
  present: Entry,
  decode: (entry: Entry) => Effect.Effect<Result.Result<A, string>, never, R>
): Effect.fn.Return<Option.Option<A>, ReadError, R> {
  let entry = present
  for (let count = 0; count < maxEarlierValues && entry.modRevision > entry.createRevision; count++) {
    const earlier = yield* get(entry.key, { atRevision: entry.modRevision - 1, consistency: "stale" }).pipe(
      Effect.catchTag(["Compacted", "KeyNotFound"], () => Effect.succeed(null))
    )
    if (earlier === null) break
    const decoded = yield* decode(earlier)
    if (Result.isSuccess(decoded)) return Option.some(decoded.success)
    entry = earlier
  }
  return Option.none()
})
