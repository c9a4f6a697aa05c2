/** The typed values of a collection, within one run of a transaction. */
import { Effect } from "effect"
import type { CollectionEntry, CollectionListOptions, CollectionPage } from "../collections/CollectionCalls.ts"
import type { DecodeFailed } from "../collections/DecodeFailed.ts"
import { findKeyspace, type Keyspace } from "../collections/Keyspace.ts"
import { checkRangeOptions, decodePage } from "../collections/Ranges.ts"
import type { Compacted, ReadError } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { type Checked, invalid } from "../requests/Checks.ts"
import type { Attempt } from "./Attempt.ts"
import type { Encoded } from "./Write.ts"

type Read<A> = Effect.Effect<A, ReadError | Compacted | DecodeFailed>

const listNames = ["prefix", "from", "to", "after", "limit", "reverse", "onInvalid"]

export class AttemptCollection<A, In> {
  readonly keys: Keyspace<A, In>
  private readonly attempt: Attempt

  private constructor(attempt: Attempt, keys: Keyspace<A, In>) {
    this.attempt = attempt
    this.keys = keys
  }

  static of<A, In>(attempt: Attempt, collection: unknown): Checked<AttemptCollection<A, In>> {
    const keys = findKeyspace<A, In>(collection)
    return keys === undefined
      ? invalid("tx.collection needs a collection, as kv.collection or Collection.make returns it")
      : new AttemptCollection(attempt, keys)
  }

  getEntry(key: string): Read<CollectionEntry<A> | null> {
    return Effect.flatMapEager(
      this.attempt.get(this.keys.toFull(key)),
      (entry) =>
        entry === null
          ? Effect.succeed(null)
          : Effect.mapEager(this.keys.decode(entry), (decoded) => this.show(decoded))
    )
  }

  list(given: CollectionListOptions = {}): Read<CollectionPage<A>> {
    const { attempt, keys } = this
    const options = capture(given)
    return Effect.flatMapEager(checkRangeOptions(options, listNames), () => {
      const { onInvalid, ...range } = options
      return Effect.flatMap(
        attempt.list(keys.toFullRange(range)),
        (page) =>
          Effect.map(decodePage(keys, page, onInvalid), (decoded) => {
            for (const entry of decoded.entries) this.show(entry)
            return decoded
          })
      )
    })
  }

  /** A value for a key that the function has read counts as an update of what it got. */
  encode(key: string, value: In): Encoded {
    const { attempt, keys } = this
    attempt.collections.add(keys)
    return keys.encode(key, value, attempt.shown.get(keys.toFull(key)))
  }

  private show(entry: CollectionEntry<A>): CollectionEntry<A> {
    const shown = this.attempt.shown.get(this.keys.toFull(entry.key))
    if (shown === undefined) return entry
    shown.output = entry.value
    shown.layouts.push(...this.keys.captureLayouts(entry.value))
    return entry
  }
}
