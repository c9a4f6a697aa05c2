/** The continuous backup to a bucket, as a Layer that is provided to `DistKvLayer` beside its transport and storage. */
import { InvalidRequest, type StartError, type StorageFailed } from "@distkv/core"
import {
  capture,
  isOutdated,
  MakeBackup,
  refuseUnknownOptions,
  StorageOptions,
  TransportOptions
} from "@distkv/core/internal"
import { beginSettingAside } from "@distkv/storage-lmdb/internal"
import { keyFiles } from "@distkv/transport-ssh/internal"
import { type Config, Effect, Layer, Predicate, type Scope } from "effect"
import { resolve } from "node:path"
import { openBackup } from "../backup/BackupLayer.ts"
import { bucketOptionNames, type BucketOptions } from "../bucket/BucketOptions.ts"
import { assembleOptions, readValues, refuseConfig } from "../options/ConfiguredOptions.ts"
import { settingTable } from "../options/SettingTable.ts"

/** The bucket. The times `backupInterval`, `backupKeep` and `takeoverAfter` are settings of `DistKvLayer`. */
export interface Options extends BucketOptions {
  /** The folder for the backup's working files, if the storage is not `LmdbStorage`, whose directory has them. */
  readonly directory?: string | undefined
}

/** Opening a large store on a slow disk can take a while. */
const unusedAfter = "1 minute"
const unused = "no node uses BucketBackup, so nothing is backed up. Give it to DistKvLayer with Layer.provide"

/** The stores below the node are still open and cannot be replaced, so their next start moves the data. */
const setAsideIfOutdated = (stopped: Effect.Effect<void, StorageFailed>, directory: string): Effect.Effect<void> =>
  Effect.catch(stopped, (error) =>
    !isOutdated(error) ? Effect.void : beginSettingAside(directory, keyFiles).pipe(
      Effect.andThen(Effect.logError(`restart this program: its next start sets the data in ${directory} aside`)),
      Effect.catch(({ message }) => Effect.logError(message)),
      Effect.uninterruptible
    ))

const make = Effect.fnUntraced(function*(options: Options): Effect.fn.Return<MakeBackup, StartError, Scope.Scope> {
  if (!Predicate.hasProperty(options, "url") || typeof options.url !== "string") {
    return yield* new InvalidRequest({ message: "BucketBackup needs a url: s3://bucket/prefix or file:///path" })
  }
  yield* refuseUnknownOptions("BucketBackup", options, { ...bucketOptionNames, directory: true })
  const backupFor = yield* openBackup(options)
  const warning = yield* Effect.forkScoped(Effect.delay(Effect.logWarning(unused), unusedAfter))
  return Effect.fnUntraced(function*(settings) {
    warning.interruptUnsafe()
    const storage = yield* StorageOptions
    const directory = storage?.directory ?? options.directory
    if (directory === undefined) {
      return yield* new InvalidRequest({ message: "without LmdbStorage, BucketBackup needs the option directory" })
    }
    const backup = yield* backupFor(resolve(directory), (yield* TransportOptions)?.cluster ?? null)(settings)
    return storage === null ? backup : {
      permit: backup.permit,
      start: (node) =>
        Effect.andThen(
          Effect.forkScoped(setAsideIfOutdated(node.stopped, directory), { startImmediately: true }),
          backup.start(node)
        )
    }
  })
})

/**
 * Backs the node up to `s3://bucket/prefix` or `file:///path`, and lets empty replicas start from there:
 * `DistKvLayer(settings).pipe(Layer.provide([transport, storage, BucketBackup.layer(url)]))`.
 */
export const layer = (bucket: string | Options): Layer.Layer<never, StartError> =>
  Layer.effect(MakeBackup, make(typeof bucket === "string" ? { url: bucket } : capture(bucket)))

/** The same Layer, with the URL from `DISTKV_BACKUP`. It fails without that variable. */
export const config: Layer.Layer<never, StartError | Config.ConfigError> = Layer.effect(
  MakeBackup,
  Effect.gen(function*() {
    const rows = settingTable.filter(({ path }) => path === "backup" || path === "dataDir")
    const { backup, dataDir } = assembleOptions(yield* readValues(rows))
    return typeof backup === "string"
      ? yield* make({ url: backup, directory: dataDir })
      : yield* refuseConfig("BucketBackup.config needs DISTKV_BACKUP: s3://bucket/prefix or file:///path")
  })
)
