/** The typed values of a collection, within one run of a transaction. */
import { Effect } from "effect"
import type { CollectionEntry, CollectionListOptions, CollectionPage } from "../collections/CollectionCalls.ts"
import type { DecodeFailed } from "../collections/DecodeFailed.ts"
import type { IndexListOptions } from "../collections/indexes/IndexCalls.ts"
import { refuseDuplicates } from "../collections/indexes/IndexPages.ts"
import {
  checkGetQuery,
  checkQuery,
  type GivenQuery,
  type Lookup,
  queryNames
} from "../collections/indexes/IndexQuery.ts"
import type { OwnIndex } from "../collections/indexes/IndexSet.ts"
import { checkRecords } from "../collections/indexes/LookupChecks.ts"
import { findKeyspace, type Keyspace } from "../collections/Keyspace.ts"
import { checkRangeOptions, decodePage } from "../collections/Ranges.ts"
import type { LeaseOption, ListResult } from "../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { type Checked, invalid } from "../requests/Checks.ts"
import { isSameBytes } from "../requests/Values.ts"
import type { Attempt } from "./Attempt.ts"
import { lookUpWithin } from "./AttemptIndex.ts"
import type { Encoded } from "./Write.ts"

type Read<A> = Effect.Effect<A, ReadError | Compacted | DecodeFailed>

type OnInvalid = CollectionListOptions["onInvalid"]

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

  private makeLookups(index: OwnIndex): AttemptLookups<A> {
    const { attempt, keys } = this
    const { spec } = index
    const lookUp = (lookup: Checked<Lookup>, onInvalid: OnInvalid, isGet: boolean): Read<CollectionPage<A>> =>
      lookup instanceof InvalidRequest ? Effect.fail(lookup) : keys.indexes!.declare.pipe(
        Effect.andThen(lookUpWithin(attempt, index, lookup)),
        Effect.tap((page) => isGet ? refuseDuplicates(spec, page) : Effect.void),
        Effect.flatMap((page) =>
          Effect.tap(this.showPage(page, onInvalid), ({ entries }) => checkRecords(index, lookup, page, entries))
        )
      )
    const get = (values: unknown): Read<CollectionEntry<A> | null> =>
      Effect.map(lookUp(checkGetQuery(spec, values), undefined, true), ({ entries }) => entries[0] ?? null)
    const list: AttemptLookups<A>["list"] = (given = {}) => {
      const options = capture(given)
      return Effect.flatMapEager(
        checkRangeOptions(options, queryNames),
        () => lookUp(checkQuery(spec, options), options.onInvalid, false)
      )
    }
    return { get: spec.unique ? get : null, list }
  }

  private showPage(page: ListResult, onInvalid: OnInvalid): Read<CollectionPage<A>> {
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
    if (keys.indexes !== null) attempt.preconditions.add(keys.indexes)
    const replaced = attempt.shown.get(keys.toFull(key))
    return Effect.flatMapEager(keys.checkLease(options), () => keys.encode(key, value, replaced))
  }

  private show(entry: CollectionEntry<A>, bytes: Uint8Array): Effect.Effect<CollectionEntry<A>> {
    const { attempt, keys } = this
    const { shown } = attempt
    const key = keys.toFull(entry.key)
    return Effect.mapEager(keys.show(bytes, entry.value), (replaced) => {
      attempt.hasMarks ||= Boolean(replaced.reading?.baseline?.objects.size)
      // The function may have deleted the key, or read another value of it, while the codec waited.
      if (shown.has(key) && isSameBytes(shown.get(key)!.bytes, bytes)) shown.set(key, replaced)
      return entry
    })
  }
}
