/**
 * The port to a bucket, which holds a cluster's continuous backup. Keys are relative to the bucket's prefix, and
 * consist of lower-case letters, digits, `-` and `/`. No key is a folder of another. An object has at most 64 MiB.
 *
 * Laws (`simulator/src/bucket/ObjectStoreLaws.ts`):
 *
 * 1. An object is whole and never changes. Of all calls that create a key, one takes effect, until the key is removed.
 * 2. `read` and `list` show every `create` and `remove` that has succeeded before they began.
 * 3. `list` goes by the order of the keys' bytes, and passes no key that exists all the while.
 *
 * A call that fails or is interrupted may still take effect, at any later time and more than once. So `create` may
 * answer false because of its own request. A call is one attempt: the caller sets time limits, and tries again.
 */
import { Context, Data, type Effect } from "effect"

export class BucketFailed extends Data.TaggedError("BucketFailed")<{
  /** Names the cause, and the remedy if there is one. It never contains credentials. */
  readonly message: string
  /** False if only an operator can help, as with wrong credentials or a missing bucket. */
  readonly isTransient: boolean
}> {}

export interface KeyPage {
  readonly keys: ReadonlyArray<string>
  /** If true, `keys` is not empty, and the list may continue after its last key. */
  readonly more: boolean
}

export interface Bucket {
  /** For messages, such as `s3://shop/kv`. */
  readonly url: string
  /** The variables that a printed command needs to reach the bucket, such as `AWS_REGION=auto `. */
  readonly commandPrefix?: string | undefined
  /** Stores the object durably. Returns false, and changes nothing, if the key exists. */
  readonly create: (key: string, bytes: Uint8Array) => Effect.Effect<boolean, BucketFailed>
  /** Null if the key does not exist. A bucket that does not exist is a failure. */
  readonly read: (key: string) => Effect.Effect<Uint8Array | null, BucketFailed>
  /**
   * The milliseconds that have at least passed since the object was created, by the bucket's own clock. Null if the key
   * does not exist, or the server does not tell.
   */
  readonly age: (key: string) => Effect.Effect<number | null, BucketFailed>
  /** The first keys that begin with `prefix` and follow `after`. */
  readonly list: (prefix: string, after?: string) => Effect.Effect<KeyPage, BucketFailed>
  /** Succeeds for a key that does not exist. */
  readonly remove: (key: string) => Effect.Effect<void, BucketFailed>
  /** The bucket's own time in milliseconds since 1970, perhaps rounded down to seconds; null if it does not tell. */
  readonly now: () => Effect.Effect<number | null, BucketFailed>
}

export class ObjectStore extends Context.Service<ObjectStore, Bucket>()("@distkv/core/ObjectStore") {}
