/** Translates between the keys and values of a collection and those of the store. */
import { Effect, Predicate } from "effect"
import type { LeaseOption } from "../DistKv.ts"
import type { InvalidRequest } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { keysWith } from "../domain/KeyInterval.ts"
import { invalid } from "../requests/Checks.ts"
import { type Codec, type Replaced, type ReplacedValue, runCodec, runDecoder } from "./Codec.ts"
import type { CollectionEntry, CollectionRange } from "./CollectionCalls.ts"
import { copyValue } from "./Copy.ts"
import { DecodeFailed } from "./DecodeFailed.ts"
import { type Baseline, keepUntouched, takeBaseline } from "./fields/Baseline.ts"
import type { IndexSet } from "./indexes/IndexSet.ts"

/** The field in which a collection of either API has its `Keyspace`, for transactions. A spread copies it. */
const keyspaceField = Symbol("distkv.keyspace")

export const toKeyspaceField = <A, In>(keys: Keyspace<A, In> | undefined): object => ({ [keyspaceField]: keys })

export const findKeyspace = <A, In>(collection: unknown): Keyspace<A, In> | undefined =>
  Predicate.hasProperty(collection, keyspaceField) ? collection[keyspaceField] as Keyspace<A, In> : undefined

export class Keyspace<A, In> {
  readonly prefix: string
  readonly indexes: IndexSet | null
  private readonly codec: Codec<A, In>
  private readonly keepsUnknownFields: boolean

  constructor(prefix: string, codec: Codec<A, In>, keepsUnknownFields: boolean, indexes: IndexSet | null) {
    this.indexes = indexes
    this.prefix = prefix
    this.codec = codec
    this.keepsUnknownFields = keepsUnknownFields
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
    const { codec } = this
    const encode = (own: In) => this.checkIndexed(runCodec((given: In) => codec.encode(given, replaced), own))
    const isUpdate = this.keepsUnknownFields && replaced !== undefined && "bytes" in replaced
    if (!isUpdate || (replaced.reading?.codec === codec && replaced.reading.baseline === null)) {
      return this.nameKey(key, encode(value))
    }
    // The caller may change its value while the codec waits.
    const merge = (own: In) =>
      Effect.flatMapEager(encode(own), (next) =>
        Effect.flatMapEager(
          this.findBaseline(replaced),
          (baseline) =>
            baseline === null
              ? Effect.succeed(next)
              : keepUntouched(codec, baseline, own, next, this.indexes?.paths ?? [])
        ))
    return this.nameKey(key, runCodec((given: In) => merge(copyValue(given)), value))
  }

  /** Call it before a function gets `value`, which was read from `bytes`, if it may replace that value. */
  show(bytes: Uint8Array, value: A): Effect.Effect<ReplacedValue> {
    const { codec } = this
    return this.keepsUnknownFields
      ? Effect.mapEager(takeBaseline(codec, bytes, value), (baseline) => ({ bytes, reading: { codec, baseline } }))
      : Effect.succeed({ bytes })
  }

  /** A transaction may have read the value in another way. If this schema cannot read it, it is replaced as a whole. */
  private findBaseline({ bytes, reading }: ReplacedValue): Effect.Effect<Baseline | null> {
    const { codec } = this
    if (reading?.codec === codec) return Effect.succeed(reading.baseline)
    return Effect.catchEager(
      Effect.flatMapEager(runDecoder(codec.decode, bytes), (value) => takeBaseline(codec, bytes, value)),
      () => Effect.succeed(null)
    )
  }

  checkLease(options: LeaseOption | undefined): Effect.Effect<void, InvalidRequest> {
    return this.indexes === null || options?.lease === undefined ? Effect.void : Effect.fail(invalid(
      `the collection ${JSON.stringify(this.prefix)} has indexes, and a record on a lease would be in none: use ttl`
    ))
  }

  /** Returns an `Exit` unless the codec has to wait. */
  encodeNow(key: string, value: In): Effect.Effect<Uint8Array, InvalidRequest> {
    return this.nameKey(key, this.checkIndexed(runCodec(this.codec.encodeNow ?? this.codec.encode, value)))
  }

  private checkIndexed(encoded: Effect.Effect<Uint8Array, string>): Effect.Effect<Uint8Array, string> {
    const { indexes } = this
    return indexes === null ? encoded : Effect.flatMapEager(encoded, (bytes) => indexes.checkRecord(bytes))
  }

  private nameKey(key: string, encoded: Effect.Effect<Uint8Array, string>): Effect.Effect<Uint8Array, InvalidRequest> {
    return Effect.mapErrorEager(
      encoded,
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
    return Effect.mapBothEager(runDecoder(this.codec.decode, entry.value), {
      onFailure: (reason) => new DecodeFailed({ prefix, key, revision, reason }),
      onSuccess: (value) => ({ ...entry, key, value })
    })
  }
}
