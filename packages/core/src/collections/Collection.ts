/** Typed values below a prefix, built on the calls of `DistKv`, so that nodes and remote clients share them. */
import { Effect, Exit, Option, Record, Schema, Stream } from "effect"
import { DistKv, type LeaseOption } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { checkOptions, refuse, schemaRule } from "../recipes/Arguments.ts"
import { type LiveDecoder, openCopy, viewMap, viewValue } from "../recipes/live/Live.ts"
import { capturing } from "../requests/CapturedCalls.ts"
import { checkBound, type Checked, checkFlag, invalid } from "../requests/Checks.ts"
import { addPrecondition } from "../requests/order/Preconditions.ts"
import { type AnyCall, describeCollection } from "../requests/slips/Accesses.ts"
import { withSlipChecks } from "../requests/slips/FiberCalls.ts"
import { learnStore } from "../requests/StoreIdentity.ts"
import { Guard, Op } from "../Txn.ts"
import { type Codec, schemaCodec, type ValueFormat } from "./Codec.ts"
import type { CollectionCalls } from "./CollectionCalls.ts"
import type { IndexDefinitions, IndexTypes } from "./indexes/IndexCalls.ts"
import { IndexSet } from "./indexes/IndexSet.ts"
import { makeIndexes, withIndexSlipChecks } from "./indexes/Lookups.ts"
import { Keyspace, toKeyspaceField } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"
import { claimPrefix } from "./Overlaps.ts"
import { entries, getMany, list, watch } from "./Ranges.ts"
import { makeWrites } from "./Writes.ts"

/**
 * The keys below a prefix, with values of type `A`. All keys in arguments and results are relative to the prefix. A
 * value that does not encode is refused with `InvalidRequest`.
 */
export interface Collection<A, In = A, Indexes = unknown> extends CollectionCalls<A, In, Indexes> {}

type Store = DistKv["Service"]

/** An operation cannot fail, so it carries the error in place of its value, and the txn fails with that. */
const encodeNow = <A, In>(keys: Keyspace<A, In>, key: string, value: In, options?: LeaseOption): Uint8Array => {
  const encoded = Effect.flatMapEager(keys.checkLease(options), () => keys.encodeNow(key, value))
  const carried = Exit.isExit(encoded)
    ? Option.getOrElse(Exit.getSuccess(encoded), () => Option.getOrThrow(Exit.findErrorOption(encoded)))
    : invalid(
      `op.set cannot wait for the asynchronous schema of ${JSON.stringify(keys.prefix)}: ` +
        "pass the collection's key(…) and the result of its encode(…) to Op.set"
    )
  return carried as Uint8Array
}

const makeTxnParts = <A, In>(
  keys: Keyspace<A, In>
): Pick<Collection<A, In>, "absent" | "present" | "unchanged" | "op"> => ({
  absent: (key) => Guard.absent(keys.toFull(key)),
  present: (key) => Guard.present(keys.toFull(key)),
  unchanged: ({ key, modRevision }) => Guard.modRevision(keys.toFull(key), "=", modRevision),
  op: {
    set: (key, value, options) =>
      addPrecondition(Op.set(keys.toFull(key), encodeNow(keys, key, value, options), options), keys.indexes),
    delete: (key) => Op.delete(keys.toFull(key)),
    get: (key, options) => Op.get(keys.toFull(key), options),
    list: (options = {}) => Op.list(keys.toFullRange(capture(options)))
  }
})

const makeLiveParts = <A, In>(kv: Store, keys: Keyspace<A, In>): Pick<Collection<A, In>, "live" | "liveMap"> => {
  const { prefix } = keys
  const decode: LiveDecoder<A, never> = (entry) =>
    Effect.result(Effect.mapBoth(keys.decode(entry), { onFailure: (e) => e.reason, onSuccess: (e) => e.value }))
  return {
    live: capturing((key, options) =>
      checkOptions(options, optionNames.live).pipe(
        Effect.flatMap(() => openCopy(kv, { key: keys.toFull(key) }, prefix, decode, options)),
        Effect.map((copy) => viewValue(copy, key))
      )
    ),
    liveMap: capturing((options) =>
      checkOptions(options, optionNames.live).pipe(
        Effect.flatMap(() => openCopy(kv, { prefix }, prefix, decode, options)),
        Effect.map(viewMap)
      )
    )
  }
}

type Reads<A, In> = Pick<
  Collection<A, In>,
  "get" | "getEntry" | "getMany" | "list" | "entries" | "watch" | "live" | "liveMap"
>

const makeReads = <A, In>(kv: Store, keys: Keyspace<A, In>): Reads<A, In> => {
  const getEntry: Collection<A, In>["getEntry"] = (key, options) =>
    Effect.matchEffect(kv.get(keys.toFull(key), options), {
      onSuccess: (entry) => Effect.asSome(keys.decode(entry)),
      onFailure: (error) => error._tag === "KeyNotFound" ? Effect.succeedNone : Effect.fail(error)
    })
  return {
    getEntry,
    get: (key, options) => Effect.map(getEntry(key, options), Option.map(({ value }) => value)),
    getMany: ((many, options) => getMany(kv, keys, capture(many), capture(options))) as Reads<A, In>["getMany"],
    list: ((options) => list(kv, keys, capture(options))) as Reads<A, In>["list"],
    entries: (options) => entries(kv, keys, capture(options)),
    watch: (options) => watch(kv, keys, capture(options)),
    ...makeLiveParts(kv, keys)
  }
}

/** Each read begins the declaration of the indexes, and does not wait for it. */
const declaringFirst = <A, In>(reads: Reads<A, In>, { declare }: IndexSet): Reads<A, In> =>
  Record.map(reads as unknown as Record<string, AnyCall>, (call): AnyCall => (...args) => {
    const made = call(...args) as Effect.Effect<unknown> | Stream.Stream<unknown>
    return Effect.isEffect(made) ? Effect.andThen(declare, made) : Stream.onStart(made, declare)
  }) as unknown as Reads<A, In>

interface Settings {
  readonly indexes?: unknown
  readonly format?: ValueFormat | undefined
  readonly keepUnknownFields?: boolean | undefined
  readonly overlaps?: boolean | undefined
}

/** Makes a collection with any codec. */
export const makeCollection = <A, In>(
  kv: Store,
  prefix: string,
  codec: Codec<A, In>,
  settings?: Settings
): Checked<Collection<A, In>> => {
  const checked = checkBound("prefix", prefix)
  if (checked === null) return invalid("a collection needs a prefix")
  if (checked instanceof InvalidRequest) return checked
  const keeps = checkFlag("keepUnknownFields", settings?.keepUnknownFields)
  if (keeps instanceof InvalidRequest) return keeps
  const isJson = (settings?.format ?? "json") === "json"
  if (keeps && !isJson) return invalid('keepUnknownFields needs the format "json"')
  const indexes = IndexSet.make(kv, prefix, settings?.indexes, codec)
  if (indexes instanceof InvalidRequest) return indexes
  if (indexes !== null && !isJson) return invalid('indexes need the format "json"')
  const overlaps = checkFlag("overlaps", settings?.overlaps)
  if (overlaps instanceof InvalidRequest) return overlaps
  const overlap = overlaps ? null : claimPrefix(kv, prefix)
  if (overlap !== null) return overlap
  const keys = new Keyspace(prefix, codec, isJson && settings?.keepUnknownFields !== false, indexes)
  const reads = makeReads(kv, keys)
  return {
    prefix,
    key: (key) => keys.toFull(key),
    ...indexes === null ? reads : declaringFirst(reads, indexes),
    index: makeIndexes(keys),
    ...makeWrites(kv, keys),
    ...makeTxnParts(keys),
    ...toKeyspaceField(keys),
    decode: (entry) => keys.decode({ ...entry, value: capture(entry.value) }),
    encode: (key, value) => keys.encode(key, value)
  }
}

interface Stored {
  readonly json: unknown
  readonly text: string
  readonly bytes: Uint8Array
}

/** Makes collections. */
export const Collection: {
  /**
   * The keys below `prefix`, with values of a Schema. They are stored as JSON, unless `format` is `text` or `bytes`.
   * The Schema must then encode to a string or a `Uint8Array`. `update` and transactions keep the stored
   * fields that the Schema lacks, unless `keepUnknownFields` is false. `indexes` names fields of the encoded value, and
   * the first call declares them to the store. A prefix that may share keys with another is refused without `overlaps`.
   */
  readonly make: <
    A,
    RD = never,
    RE = never,
    Format extends ValueFormat = "json",
    Encoded = unknown,
    const Definitions extends IndexDefinitions<NoInfer<Encoded>, NoInfer<A>> = never
  >(
    prefix: string,
    schema: Schema.Codec<A, Stored[NoInfer<Format>], RD, RE> & { readonly Encoded: Encoded },
    options?: {
      readonly format?: Format | undefined
      readonly keepUnknownFields?: boolean | undefined
      readonly overlaps?: boolean | undefined
      readonly indexes?: Definitions | undefined
    }
  ) => Effect.Effect<Collection<A, A, IndexTypes<Encoded, Definitions>>, InvalidRequest, DistKv | RD | RE>
} = {
  make: Effect.fnUntraced(function*<A, RD, RE>(
    prefix: string,
    schema: Schema.Codec<A, unknown, RD, RE>,
    options?: Settings
  ) {
    yield* checkOptions(options, ["format", "keepUnknownFields", "overlaps", "indexes"])
    if (!Schema.isSchema(schema)) return yield* refuse(`the second argument ${schemaRule}`)
    const codec = schemaCodec<A, RD | RE>(schema, options?.format ?? "json", yield* Effect.context<RD | RE>())
    const kv = yield* Effect.tap(DistKv, learnStore)
    const collection = codec instanceof InvalidRequest ? codec : makeCollection(kv, prefix, codec, options)
    if (collection instanceof InvalidRequest) return yield* collection
    const index = withIndexSlipChecks(kv, prefix, collection.index) as never
    return withSlipChecks(kv, { ...collection, index }, describeCollection(prefix))
  })
}
