/** What the port calls a key. Anything else in a bucket belongs to someone else. */
import { BucketFailed } from "@distkv/core/internal"
import { Effect } from "effect"

export const isKey = (text: string): boolean => /^[a-z0-9-]+(?:\/[a-z0-9-]+)*$/.test(text)

/** A key may come from a damaged record, and must not lead out of the prefix. */
export const checkKey = (url: string, key: string): Effect.Effect<void, BucketFailed> =>
  isKey(key)
    ? Effect.void
    : Effect.fail(new BucketFailed({ message: `${JSON.stringify(key)} is not a key of ${url}`, isTransient: false }))
