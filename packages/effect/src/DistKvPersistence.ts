/** Effect's `Persistence`, for `PersistedCache` and `RequestResolver.persisted`: caches that all processes share. */
import { DistKv, type Entry, maxTxnOperations, Op, type ServiceError, type SetOp, StorageFull } from "@distkv/core"
import { warnSparingly, withCacheMark, withCallsOutside, withSeveralCommits } from "@distkv/core/internal"
import { Array as Arr, Clock, Duration, Effect, Layer, Result, Schema } from "effect"
import { Persistence } from "effect/persistence"
import { deletePrefix } from "./internal/DeletePrefix.ts"
import { expiringCodec } from "./internal/Expiring.ts"
import { type PrefixOption, segment } from "./internal/Keys.ts"
import { toJson } from "./internal/Refusals.ts"

type Item = readonly [key: string, value: object, ttl: Duration.Duration | undefined]

const codec = expiringCodec(Schema.ObjectKeyword)

/** The limit of a command, less room for the encoding of its operations. */
const maxBatchBytes = 2 * 1024 * 1024 - 16 * 1024

/** Splits sets into as few txns as the limits allow. */
const batchesOf = (sets: ReadonlyArray<SetOp>): ReadonlyArray<ReadonlyArray<SetOp>> => {
  let batch: Array<SetOp> = []
  const batches = [batch]
  let bytes = 0
  for (const op of sets) {
    const size = Buffer.byteLength(op.set.key) + Buffer.byteLength(op.set.value)
    if (batch.length === maxTxnOperations || (batch.length > 0 && bytes + size > maxBatchBytes)) {
      batch = []
      batches.push(batch)
      bytes = 0
    }
    batch.push(op)
    bytes += size
  }
  return batches
}

/** Reads `size` keys at a time, or fewer if their values are too large for one response. */
const readAll = (
  kv: DistKv["Service"],
  keys: ReadonlyArray<string>,
  size: number
): Effect.Effect<Array<Entry | null>, ServiceError> =>
  Effect.forEach(Arr.chunksOf(keys, size), (chunk) =>
    kv.txn({ then: chunk.map((key) => Op.get(key)) }).pipe(
      Effect.map(({ responses }) => responses),
      Effect.catchTag("InvalidRequest", (error) =>
        error.tooLarge === true && chunk.length > 1
          ? readAll(kv, chunk, Math.ceil(chunk.length / 2))
          : Effect.fail(error))
    ), { concurrency: 8 }).pipe(Effect.map((chunks) => chunks.flat()))

/** Deletes the values that a failed write should have replaced. The caller gets the error of that write. */
const dropOutdated = (kv: DistKv["Service"], keys: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(
    Arr.chunksOf(keys, maxTxnOperations),
    (chunk) => kv.txn({ then: chunk.map((key) => Op.delete(key)) }),
    {
      discard: true
    }
  ).pipe(Effect.catch(({ message }) => warnSparingly(kv, "outdated", `a cache may keep old values: ${message}`)))

const makeStore = (kv: DistKv["Service"], clock: Clock.Clock, prefix: string): Persistence.BackingPersistenceStore => {
  const keyOf = (key: string) => prefix + segment(key)
  const failsTo = (action: string, key: string) =>
    Effect.mapError((cause: ServiceError | Schema.SchemaError) =>
      new Persistence.PersistenceError({ message: `cannot ${action} ${JSON.stringify(key)}: ${cause.message}`, cause })
    )
  const objectOf = (entry: Entry | null) =>
    Result.map(codec.decode(entry, clock.currentTimeMillisUnsafe()), (stored) => stored?.value)
  const encode = ([key, value, ttl]: Item) =>
    Effect.flatMap(toJson(value), () => {
      const now = clock.currentTimeMillisUnsafe()
      const encoded = codec.encode({ expires: now + Duration.toMillis(ttl ?? Duration.infinity), value }, now)
      return Effect.map(
        Effect.fromResult(encoded),
        ({ ttl, value }) => Op.set(keyOf(key), withCacheMark(value), { ttl })
      )
    })
  return {
    get: (key) =>
      kv.get(keyOf(key)).pipe(
        Effect.catchTag("KeyNotFound", () => Effect.succeed(null)),
        Effect.flatMap((entry) => Effect.fromResult(objectOf(entry))),
        failsTo("read", keyOf(key))
      ),
    // As in Effect's stores, an unreadable entry is a miss here, so that it does not fail the other keys.
    getMany: (keys) =>
      readAll(kv, keys.map(keyOf), maxTxnOperations).pipe(
        Effect.map((entries) => Arr.map(keys, (_, index) => Result.getOrUndefined(objectOf(entries[index] ?? null)))),
        failsTo("read from", prefix)
      ),
    set: (key, value, ttl) =>
      encode([key, value, ttl]).pipe(
        Effect.flatMap(({ set }) => kv.set(set.key, set.value, { ttl: set.ttl })),
        Effect.asVoid,
        Effect.catch((error) =>
          withSeveralCommits(kv, (noting) => Effect.andThen(dropOutdated(noting, [keyOf(key)]), Effect.fail(error)))
        ),
        failsTo("write", keyOf(key))
      ),
    setMany: (items) => {
      const lastOfEachKey = [...new Map(items.map((item) => [item[0], item])).values()]
      const write = (noting: DistKv["Service"]) =>
        Effect.forEach(lastOfEachKey, encode).pipe(
          Effect.flatMap((sets) => Effect.forEach(batchesOf(sets), (then) => noting.txn({ then }), { discard: true })),
          Effect.tapError(() => dropOutdated(noting, lastOfEachKey.map(([key]) => keyOf(key))))
        )
      return withSeveralCommits(kv, write).pipe(failsTo("write to", prefix))
    },
    remove: (key) => kv.delete(keyOf(key)).pipe(Effect.asVoid, failsTo("remove", keyOf(key))),
    clear: deletePrefix(kv, prefix).pipe(failsTo("clear", prefix))
  }
}

/** Provides `BackingPersistence`. Default prefix: `persistence/`. */
export const layerBacking = (options?: PrefixOption): Layer.Layer<Persistence.BackingPersistence, never, DistKv> =>
  Layer.effect(
    Persistence.BackingPersistence,
    Effect.map(DistKv, (kv) => ({
      make: (storeId) => {
        const prefix = `${options?.prefix ?? "persistence/"}${segment(storeId)}/`
        return Effect.map(Clock.Clock, (clock) => withCallsOutside(makeStore(kv, clock, prefix)))
      }
    }))
  )

/** `PersistedCache` fails a lookup whose result it cannot store. A full cache must only miss, so this logs instead. */
const skipWritesWhenFull: Layer.Layer<Persistence.BackingPersistence, never, Persistence.BackingPersistence> = Layer
  .effect(
    Persistence.BackingPersistence,
    Effect.map(Persistence.BackingPersistence, (backing) => {
      const skip = Effect.catch((error: Persistence.PersistenceError) =>
        error.cause instanceof StorageFull ? warnSparingly(backing, "full", error.message) : Effect.fail(error)
      )
      return {
        make: (storeId) =>
          Effect.map(backing.make(storeId), (store): Persistence.BackingPersistenceStore => ({
            ...store,
            set: (key, value, ttl) => skip(store.set(key, value, ttl)),
            setMany: (items) => skip(store.setMany(items))
          }))
      }
    })
  )

/** Provides `Persistence`. Default prefix: `persistence/`. */
export const layer = (options?: PrefixOption): Layer.Layer<Persistence.Persistence, never, DistKv> =>
  Layer.provide(Layer.fresh(Layer.provide(Persistence.layer, skipWritesWhenFull)), layerBacking(options))
