/** Typed values below a prefix, built on the calls of `DistKv`, so that nodes and remote clients share them. */
import { Effect, Exit, Option, Schema } from "effect"
import { DistKv } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { checkOptions, refuse, schemaRule } from "../recipes/Arguments.ts"
import { type LiveDecoder, openCopy, viewMap, viewValue } from "../recipes/live/Live.ts"
import { capturing } from "../requests/CapturedCalls.ts"
import { checkBound, type Checked, checkFlag, invalid } from "../requests/Checks.ts"
import { describeCollection } from "../requests/slips/Accesses.ts"
import { withSlipChecks } from "../requests/slips/FiberCalls.ts"
import { learnStore } from "../requests/StoreIdentity.ts"
import { Guard, Op } from "../Txn.ts"
import { type Codec, schemaCodec, type ValueFormat } from "./Codec.ts"
import type { CollectionCalls } from "./CollectionCalls.ts"
import { copyValue } from "./Copy.ts"
import { Keyspace, toKeyspaceField } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"
import { entries, list, watch } from "./Ranges.ts"
import { UnknownFields } from "./UnknownFields.ts"
import { update } from "./Update.ts"

/**
 * The keys below a prefix, with values of type `A`. All keys in arguments and results are relative to the prefix. A
 * value that does not encode is refused with `InvalidRequest`.
 */
export interface Collection<A, In = A> extends CollectionCalls<A, In> {}

type Store = DistKv["Service"]

/** An operation cannot fail, so it carries the error in place of its value, and the txn fails with that. */
const encodeNow = <A, In>(keys: Keyspace<A, In>, key: string, value: In): Uint8Array => {
  const encoded = keys.encodeNow(key, value)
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
    set: (key, value, options) => Op.set(keys.toFull(key), encodeNow(keys, key, value), options),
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

interface Settings {
  readonly format?: ValueFormat | undefined
  readonly keepUnknownFields?: boolean | undefined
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
  const seeksFields = isJson && codec.isSame !== undefined && settings?.keepUnknownFields !== false
  const keys = new Keyspace(prefix, codec, seeksFields ? new UnknownFields(kv, prefix, codec, keeps) : null)
  const getEntry: Collection<A, In>["getEntry"] = (key, options) =>
    Effect.matchEffect(kv.get(keys.toFull(key), options), {
      onSuccess: (entry) => Effect.asSome(keys.decode(entry)),
      onFailure: (error) => error._tag === "KeyNotFound" ? Effect.succeedNone : Effect.fail(error)
    })
  return {
    prefix,
    key: (key) => keys.toFull(key),
    getEntry,
    get: (key, options) => Effect.map(getEntry(key, options), Option.map(({ value }) => value)),
    set: (key, value, given) => {
      const options = capture(given)
      return checkOptions(options, optionNames.set).pipe(
        Effect.andThen(keys.encode(key, value)),
        Effect.flatMap((bytes) => kv.set(keys.toFull(key), bytes, options))
      )
    },
    update: ((key, f, given) => {
      const initial = copyValue(given?.initial)
      return update(kv, keys, key, f, initial === undefined ? capture(given) : { ...capture(given), initial })
    }) as Collection<A, In>["update"],
    delete: capturing((key, options) =>
      Effect.flatMap(checkOptions(options, optionNames.delete), () => kv.delete(keys.toFull(key), options))
    ),
    list: ((options) => list(kv, keys, capture(options))) as Collection<A, In>["list"],
    entries: (options) => entries(kv, keys, capture(options)),
    watch: (options) => watch(kv, keys, capture(options)),
    ...makeLiveParts(kv, keys),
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
   * The Schema must then encode to a string or a `Uint8Array`. With `keepUnknownFields`, `update` and transactions keep
   * the stored fields that the Schema lacks. If it is not given, they drop them, with a warning.
   */
  readonly make: <A, RD = never, RE = never, Format extends ValueFormat = "json">(
    prefix: string,
    schema: Schema.Codec<A, Stored[NoInfer<Format>], RD, RE>,
    options?: { readonly format?: Format | undefined; readonly keepUnknownFields?: boolean | undefined }
  ) => Effect.Effect<Collection<A>, InvalidRequest, DistKv | RD | RE>
} = {
  make: Effect.fnUntraced(function*<A, RD, RE>(
    prefix: string,
    schema: Schema.Codec<A, unknown, RD, RE>,
    options?: Settings
  ) {
    yield* checkOptions(options, ["format", "keepUnknownFields"])
    if (!Schema.isSchema(schema)) return yield* refuse(`the second argument ${schemaRule}`)
    const codec = schemaCodec<A, RD | RE>(schema, options?.format ?? "json", yield* Effect.context<RD | RE>())
    const kv = yield* Effect.tap(DistKv, learnStore)
    const collection = codec instanceof InvalidRequest ? codec : makeCollection(kv, prefix, codec, options)
    return collection instanceof InvalidRequest
      ? yield* collection
      : withSlipChecks(kv, collection, describeCollection(prefix))
  })
}
