/** The twin of `Collection`, with a Standard Schema as its codec. */
import {
  type AnyIndex,
  capture,
  type Codec,
  type CollectionEvent,
  type CollectionMessage,
  describeCollection,
  describeIndexCalls,
  type Entry,
  findKeyspace,
  findUnknownName,
  makeCollection,
  plainCodec,
  toKeyspaceField
} from "@distkv/core/internal/contract"
import { Effect, identity, Option, Record } from "effect"
import type * as Plain from "../api/Collection.ts"
import type { DistKv } from "../api/DistKv.ts"
import type { CollectionIndex, UniqueIndex } from "../api/Indexes.ts"
import type { StandardSchema } from "../api/StandardSchema.ts"
import type { SetOp } from "../api/Txn.ts"
import { type Failure, invalid, orThrow, toError } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { iterate } from "../running/Streams.ts"
import { ClockChecks } from "../schemas/ClockChecks.ts"
import { makeStandardCodec } from "../schemas/StandardCodec.ts"
import { toLiveMap, toLiveValue } from "./LiveCalls.ts"
import { trackPreparation } from "./Preparations.ts"
import type { Service } from "./Service.ts"
import { withSlipChecks } from "./SlipChecks.ts"

export const makeCodec = <In, A>(
  schema: StandardSchema<In, A> | undefined,
  clockChecks: ClockChecks,
  options?: Plain.CollectionOptions
): Codec<A, In> => {
  const { format, keepUnknownFields: _, overlaps: __, ...others } = capture(options) ?? {}
  const unknown = findUnknownName(others, new Set())
  if (unknown !== undefined) throw toError(invalid(`unknown option ${JSON.stringify(unknown)}`))
  const plain = orThrow(plainCodec(format))
  return schema === undefined ? plain as Codec<A, In> : makeStandardCodec(schema, plain, clockChecks)
}

const toDecodeFailed = (failure: Failure): Plain.DecodeFailed => toError(failure) as Plain.DecodeFailed

const toEvent = <A>(event: CollectionEvent<A>): Plain.CollectionEvent<A> => {
  const { key } = event
  if (event._tag === "Put") return { type: "Put", key, entry: event.entry }
  return event._tag === "Invalid"
    ? { type: "Invalid", key, error: toDecodeFailed(event.error) }
    : { type: event._tag, key }
}

const toMessage = <A>(message: CollectionMessage<A>): Plain.CollectionMessage<A> => {
  const { revision } = message
  if (message._tag === "Changes") return { type: "Changes", revision, events: message.events.map(toEvent) }
  if (message._tag !== "Present") return { type: message._tag, revision }
  return { type: "Present", revision, entries: message.entries, invalid: message.invalid.map(toDecodeFailed) }
}

/** `onInvalid` gets this package's errors, and is awaited. */
export const withReport = <Options extends Pick<Plain.CollectionEntriesOptions, "onInvalid">>(
  options: Options | undefined
): Omit<Options, "onInvalid"> | undefined => {
  const onInvalid = options?.onInvalid
  if (options === undefined || typeof onInvalid !== "function") return options
  const report = (failure: Failure) => Effect.promise(async () => await onInvalid(toDecodeFailed(failure)))
  return { ...options, onInvalid: report }
}

type Values = ReadonlyArray<unknown>

const toIndex = <A>(
  runner: Runner,
  { get, list, ready }: AnyIndex<A>
): CollectionIndex<A, Values> & Partial<UniqueIndex<A, Values>> => ({
  list: (options) => runner.call("read", options, (rest) => list(withReport(rest))),
  ready: async (options) => {
    const [, task] = await runner.acquire(options, (rest) => ready(rest))
    await task.stop()
  },
  ...get !== undefined && {
    get: async (values, options) => Option.getOrNull(await runner.call("read", options, (rest) => get(values, rest)))
  }
})

export const makeCollectionCall = (
  kv: Service,
  runner: Runner,
  clockChecks: ClockChecks = new ClockChecks()
): DistKv["collection"] =>
<In, A>(
  prefix: string,
  schema?: StandardSchema<In, A>,
  given?: Plain.CollectionOptions & { readonly indexes?: unknown }
): Plain.Collection<A, In> => {
  const { indexes, ...settings } = capture(given) ?? {}
  const values = orThrow(
    makeCollection(kv, prefix, makeCodec(schema, clockChecks, settings), { ...settings, indexes })
  )
  const { absent, key, op, present } = values
  return withSlipChecks<Plain.Collection<A, In>>(kv, describeCollection(prefix), {
    ...toKeyspaceField(findKeyspace(values)),
    prefix,
    key,
    get: async (key, options) => Option.getOrNull(await runner.call("read", options, (rest) => values.get(key, rest))),
    getEntry: async (key, options) =>
      Option.getOrNull(await runner.call("read", options, (rest) => values.getEntry(key, rest))),
    getMany: async (keys, options) =>
      (await runner.call("read", options, (rest) => values.getMany(keys, rest))).map(Option.getOrNull),
    index: Record.map(
      values.index as Record<string, AnyIndex<A>>,
      (index) => withSlipChecks(kv, describeIndexCalls(prefix), toIndex(runner, index))
    ),
    set: (key, value, options) => runner.call("write", options, (rest) => values.set(key, value, rest)),
    update: (key, f, options) =>
      runner.call("write", options, (rest) => {
        // The copy of the options has turned instances of classes into plain objects.
        const initial = options?.initial
        return values.update(key, f, initial === undefined ? rest : { ...rest, initial })
      }),
    delete: (key, options) => runner.call("write", options, (rest) => values.delete(key, rest)),
    list: (options) => runner.call("read", options, (rest) => values.list(withReport(rest))),
    entries: (options) => iterate(runner, "finite", options, (rest) => values.entries(withReport(rest)), identity),
    watch: (options) => iterate(runner, "endless", options, (rest) => values.watch(rest), toMessage),
    live: async (key, options) =>
      toLiveValue(runner, ...await runner.acquire(options, (rest) => values.live(key, rest))),
    liveMap: async (options) => toLiveMap(runner, ...await runner.acquire(options, (rest) => values.liveMap(rest))),
    absent,
    present,
    unchanged: (entry) => values.unchanged(entry as Pick<Entry, "key" | "modRevision">),
    op: { ...op, set: (key, value, options) => op.set(key, value, options) as SetOp },
    decode: (entry) =>
      trackPreparation("decode", runner.observe(undefined, () => values.decode(entry as Entry & typeof entry))),
    encode: (key, value) => trackPreparation("encode", runner.observe(undefined, () => values.encode(key, value)))
  })
}
