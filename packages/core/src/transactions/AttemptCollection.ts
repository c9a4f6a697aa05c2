/** The typed values of a collection, within one run of a transaction. */
import { Effect } from "effect"
import type { CollectionEntry, CollectionListOptions, CollectionPage } from "../collections/CollectionCalls.ts"
import type { DecodeFailed } from "../collections/DecodeFailed.ts"
import type { Declaration } from "../collections/indexes/Declaration.ts"
import type { IndexListOptions } from "../collections/indexes/IndexCalls.ts"
import { takeOnly } from "../collections/indexes/IndexPages.ts"
import { checkGetQuery, checkQuery, type GivenQuery, queryNames } from "../collections/indexes/IndexQuery.ts"
import { findKeyspace, type Keyspace } from "../collections/Keyspace.ts"
import { checkRangeOptions, decodePage } from "../collections/Ranges.ts"
import type { LeaseOption, ListResult } from "../DistKv.ts"
import type { Compacted, ReadError } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { type Checked, invalid } from "../requests/Checks.ts"
import { isSameBytes } from "../requests/Values.ts"
import type { Attempt } from "./Attempt.ts"
import { lookUpWithin } from "./AttemptIndex.ts"
import type { Encoded } from "./Write.ts"

type Read<A> = Effect.Effect<A, ReadError | Compacted | DecodeFailed>

export interface AttemptLookups<A> {
  readonly get: ((values: unknown) => Read<CollectionEntry<A> | null>) | null
  readonly list: (options?: GivenQuery & IndexListOptions) => Read<CollectionPage<A>>
}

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
          : Effect.flatMapEager(this.keys.decode(entry), (decoded) => this.show(decoded, entry.value))
    )
  }

  list(given: CollectionListOptions = {}): Read<CollectionPage<A>> {
    const { attempt, keys } = this
    const options = capture(given)
    return Effect.flatMapEager(checkRangeOptions(options, listNames), () => {
      const { onInvalid, ...range } = options
      return Effect.flatMap(attempt.list(keys.toFullRange(range)), (page) => this.showPage(page, onInvalid))
    })
  }

  /** Makes the member `index` of either API. `get` is null for an index that is not unique. */
  mapIndexes<Index>(make: (lookups: AttemptLookups<A>) => Index): Readonly<Record<string, Index>> {
    const named = Array.from(
      this.keys.indexes?.byName ?? [],
      ([name, one]) => [name, make(this.makeLookups(one))] as const
    )
    return Object.fromEntries(named)
  }

  private makeLookups(declaration: Declaration): AttemptLookups<A> {
    const { attempt, keys } = this
    const { spec } = declaration
    const get = (values: unknown): Read<CollectionEntry<A> | null> =>
      lookUpWithin(attempt, keys.indexes!, declaration, checkGetQuery(spec, values)).pipe(
        Effect.tap((page) => takeOnly(spec, page)),
        Effect.flatMap((page) => this.showPage(page, undefined)),
        Effect.map(({ entries }) => entries[0] ?? null)
      )
    const list: AttemptLookups<A>["list"] = (given = {}) => {
      const options = capture(given)
      return Effect.flatMapEager(checkRangeOptions(options, queryNames), () =>
        Effect.flatMap(
          lookUpWithin(attempt, keys.indexes!, declaration, checkQuery(spec, options)),
          (page) => this.showPage(page, options.onInvalid)
        ))
    }
    return { get: spec.unique ? get : null, list }
  }

  private showPage(page: ListResult, onInvalid: CollectionListOptions["onInvalid"]): Read<CollectionPage<A>> {
    const { keys } = this
    const stored = new Map(page.entries.map(({ key, value }) => [keys.toRelative(key), value]))
    return Effect.tap(
      decodePage(keys, page, onInvalid),
      ({ entries }) => Effect.forEach(entries, (entry) => this.show(entry, stored.get(entry.key)!), { discard: true })
    )
  }

  /** A value for a key that the function has read counts as an update of what it got. */
  encode(key: string, value: In, options: LeaseOption | undefined): Encoded {
    const { attempt, keys } = this
    attempt.collections.add(keys)
    const replaced = attempt.shown.get(keys.toFull(key))
    return Effect.flatMapEager(keys.checkLease(options), () => keys.encode(key, value, replaced))
  }

  private show(entry: CollectionEntry<A>, bytes: Uint8Array): Effect.Effect<CollectionEntry<A>> {
    const { attempt: { shown }, keys } = this
    const key = keys.toFull(entry.key)
    return Effect.mapEager(keys.show(bytes, entry.value), (replaced) => {
      // The function may have deleted the key, or read another value of it, while the codec waited.
      if (shown.has(key) && isSameBytes(shown.get(key)!.bytes, bytes)) shown.set(key, replaced)
      return entry
    })
  }
}
