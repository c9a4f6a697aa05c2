/** Translates between the keys and values of a collection and those of the store. */
import { Effect, Predicate } from "effect"
import type { LeaseOption } from "../DistKv.ts"
import type { InvalidRequest } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { keysWith } from "../domain/KeyInterval.ts"
import { invalid } from "../requests/Checks.ts"
import { type Codec, type Replaced, runCodec } from "./Codec.ts"
import type { CollectionEntry, CollectionRange } from "./CollectionCalls.ts"
import { DecodeFailed } from "./DecodeFailed.ts"
import { captureLayout, type Layout } from "./fields/Layout.ts"
import type { IndexSet } from "./indexes/IndexSet.ts"
import type { UnknownFields } from "./UnknownFields.ts"

/** The field in which a collection of either API has its `Keyspace`, for transactions. A spread copies it. */
const keyspaceField = Symbol("distkv.keyspace")

export const toKeyspaceField = <A, In>(keys: Keyspace<A, In> | undefined): object => ({ [keyspaceField]: keys })

export const findKeyspace = <A, In>(collection: unknown): Keyspace<A, In> | undefined =>
  Predicate.hasProperty(collection, keyspaceField) ? collection[keyspaceField] as Keyspace<A, In> : undefined

export class Keyspace<A, In> {
  readonly prefix: string
  readonly indexes: IndexSet | null
  private readonly codec: Codec<A, In>
  private readonly unknownFields: UnknownFields<A, In> | null

  constructor(
    prefix: string,
    codec: Codec<A, In>,
    unknownFields: UnknownFields<A, In> | null,
    indexes: IndexSet | null
  ) {
    this.indexes = indexes
    this.prefix = prefix
    this.codec = codec
    this.unknownFields = unknownFields
  }

  /** Anything but a string is passed on, so that the store refuses it, and no key ends in "undefined". */
  toFull<Key extends string | undefined>(key: Key): Key {
    return typeof key === "string" ? this.prefix + key as Key : key
  }

  toRelative(key: string): string {
    return key.slice(this.prefix.length)
  }

  /** The same options, with a range of the store that lies within the collection. */
  toFullRange<Options extends CollectionRange & { readonly after?: string | undefined }>(options: Options): Options {
    const { after, from, prefix, to } = options
    const range = from === undefined && to === undefined ? { prefix: this.toFull(prefix ?? "") } : {
      prefix: this.toFull(prefix),
      from: this.toFull(from ?? ""),
      to: to === undefined ? keysWith(this.prefix).to ?? undefined : this.toFull(to)
    }
    return { ...options, ...range, ...after !== undefined && { after: this.toFull(after) } }
  }

  /** Returns an `Exit` if the codec does. */
  encode(key: string, value: In, replaced?: Replaced<A>): Effect.Effect<Uint8Array, InvalidRequest> {
    const { codec, unknownFields } = this
    const encode = (given: In): Effect.Effect<Uint8Array, string> =>
      unknownFields !== null && replaced !== undefined && "bytes" in replaced
        ? unknownFields.encode(given, replaced)
        : codec.encode(given, replaced)
    return this.finish(key, runCodec(encode, value))
  }

  checkLease(options: LeaseOption | undefined): Effect.Effect<void, InvalidRequest> {
    return this.indexes === null || options?.lease === undefined ? Effect.void : Effect.fail(invalid(
      `the collection ${JSON.stringify(this.prefix)} has indexes, and a record on a lease would be in none: use ttl`
    ))
  }

  /** Call it before a function gets a value that it may replace. */
  captureLayouts(value: A): ReadonlyArray<Layout> {
    return this.unknownFields === null ? [] : [captureLayout(value)]
  }

  /** Call it after the write of a value that has replaced another. */
  warnOfDroppedField(): Effect.Effect<void> {
    return this.unknownFields?.losses.warn() ?? Effect.void
  }

  /** Returns an `Exit` unless the codec has to wait. */
  encodeNow(key: string, value: In): Effect.Effect<Uint8Array, InvalidRequest> {
    return this.finish(key, runCodec(this.codec.encodeNow ?? this.codec.encode, value))
  }

  /** Adds the check of unique fields, and names the key in an error. */
  private finish(key: string, encoded: Effect.Effect<Uint8Array, string>): Effect.Effect<Uint8Array, InvalidRequest> {
    const { codec, indexes } = this
    return Effect.mapErrorEager(
      indexes === null ? encoded : Effect.flatMapEager(encoded, (bytes) => indexes.checkNormalized(codec, bytes)),
      (reason) => invalid(`the value for ${JSON.stringify(this.toFull(key))} does not encode: ${reason}`)
    )
  }

  /** Returns an `Exit` if the codec does. */
  decode<Read extends Entry>(entry: Read): Effect.Effect<CollectionEntry<A> & Omit<Read, keyof Entry>, DecodeFailed> {
    const { prefix } = this
    const { modRevision: revision } = entry
    if (!entry.key.startsWith(prefix)) {
      const reason = `the key does not begin with ${JSON.stringify(prefix)}`
      return Effect.fail(new DecodeFailed({ prefix: "", key: entry.key, revision, reason }))
    }
    const key = this.toRelative(entry.key)
    return Effect.mapBothEager(runCodec(this.codec.decode, entry.value), {
      onFailure: (reason) => new DecodeFailed({ prefix, key, revision, reason }),
      onSuccess: (value) => ({ ...entry, key, value })
    })
  }
}
