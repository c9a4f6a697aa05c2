/**
 * The log and state of one node in one directory: the state on LMDB, the log in append-only files or on LMDB too.
 *
 * The directory holds `state.mdb` and the log, which is in the folder `log` or in `log.mdb`, apart from the state so
 * that a checkpoint never delays a commit of the log. It also holds `identity.json`, the `mark` unless configured
 * elsewhere, `lock`, `lock.holder` and `.gitignore`. All files are accessible to their owner only.
 */
import type { StartError, StorageFailed } from "@distkv/core"
import { InvalidRequest, LogStore, StateStore } from "@distkv/core"
import { AnnounceClose, refuseUnknownOptions, sleepUntilTick, StorageOptions } from "@distkv/core/internal"
import { checkDirectory, removeLeftovers } from "@distkv/files"
import { holdFileThreads, makeDataDirectory } from "@distkv/files/internal"
import type { Config, Scope } from "effect"
import { Context, Effect, Layer } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { checkConsistencyUnsafe } from "./ConsistencyCheck.ts"
import { readIdentity } from "./directory/IdentityFile.ts"
import { MarkFile } from "./directory/MarkFile.ts"
import { keepOwner } from "./directory/Ownership.ts"
import { takeDirectory } from "./directory/Replacement.ts"
import { isPartlyAside, setAside } from "./directory/SettingAside.ts"
import { noRoomForIndex } from "./expiry/IndexBuild.ts"
import { Disk } from "./io/Disk.ts"
import { readDiskWaitMs } from "./io/DiskWaits.ts"
import { FailStop, started, storageFailed } from "./io/Failure.ts"
import { boundCheckpointMemory, MemoryBytes } from "./io/Memory.ts"
import { requireSync } from "./io/requireSync.ts"
import { type EnvironmentOptions, openEnvironment, prepareFiles } from "./lmdb/Environment.ts"
import { requireLmdb } from "./lmdb/Library.ts"
import { MetaRows } from "./lmdb/MetaRows.ts"
import type { LmdbSettings, Resolved } from "./LmdbSettings.ts"
import { defaultCommitTimeoutMs, lmdbOptionNames, resolveSettings, settingsConfig } from "./LmdbSettings.ts"
import { LmdbState } from "./LmdbState.ts"
import { LmdbLog } from "./log/LmdbLog.ts"
import type { LogBackend } from "./log/LogBackend.ts"
import { NodeLog } from "./log/NodeLog.ts"
import { SegmentBackend, type SegmentOptions } from "./log/segments/SegmentBackend.ts"
import { filesIn } from "./log/segments/SegmentFiles.ts"
import { SegmentLog } from "./log/segments/SegmentLog.ts"
import { type Defragmented, defragmentState } from "./space/Defragment.ts"
import { Volume } from "./space/Volume.ts"

export type { LmdbSettings } from "./LmdbSettings.ts"
export type { Defragmented } from "./space/Defragment.ts"

/**
 * The log store and the state store of one data directory.
 *
 * Fails with `AlreadyOpened` if another process uses the directory, and with `StorageFailed` if the directory is
 * damaged, has a newer format, is behind its mark, or mixes files of several nodes. Closing the layer waits for
 * commits in progress.
 */
export const layer = (settings: LmdbSettings): Layer.Layer<LogStore | StateStore, StartError> =>
  Layer.effectContext(
    Effect.andThen(refuseUnknownOptions("LmdbStorage", settings, lmdbOptionNames), openForNode(settings))
  )

/**
 * The same layer, with settings from Effect's `Config` under the names that `distkv start` uses: `DISTKV_DATA_DIR`
 * (default `./raft`), `DISTKV_MARK_FILE`, `DISTKV_DISK_RESERVE`, `DISTKV_DISK_QUOTA`, `DISTKV_CONTAINER_MEMORY` and
 * `DISTKV_COMMIT_TIMEOUT`.
 */
export const config: Layer.Layer<LogStore | StateStore, StartError | Config.ConfigError> = Layer.effectContext(
  Effect.flatMap(settingsConfig, (settings) => openForNode(settings))
)

/**
 * Gives the free pages in the state's file back to the file system, as `distkv defrag` does. The node must be stopped.
 *
 * Needs room for a copy of the pages in use, and otherwise fails with `StorageFailed`. It also fails where `layer`
 * would. After a crash at any step, the directory opens with the same state.
 */
export const defragment = (given: LmdbSettings): Effect.Effect<Defragmented, StartError> =>
  Effect.scoped(Effect.gen(function*() {
    const settings = yield* resolveSettings(given)
    const { directory } = settings
    if (!existsSync(join(directory, "state.mdb"))) {
      return yield* new InvalidRequest({ message: `${directory} does not contain a node's data` })
    }
    yield* keepOwner(directory)
    const lock = settings.lock ?? (yield* takeDirectory(directory))
    const { usedBytes } = yield* Effect.scoped(
      Effect.flatMap(
        openStores({ ...settings, lock }, new FailStop()),
        (stores) => Context.get(stores, StateStore).space!
      )
    )
    const disk = yield* Disk
    return yield* Effect.uninterruptible(started(
      `the state in ${directory} cannot be defragmented`,
      async () => defragmentState({ ...settings, usedBytes, freeBytes: await disk.freeBytes(directory) })
    ))
  }))

/** A tool that holds the lock, or needs an existing directory, gets the data as it is. */
const openForNode = Effect.fnUntraced(
  function*(given: LmdbSettings): Effect.fn.Return<Context.Context<LogStore | StateStore>, StartError, Scope.Scope> {
    const settings = yield* resolveSettings(given)
    const { directory, existing, lock, markFile } = settings
    if (lock === undefined && !existing && isPartlyAside(directory)) {
      yield* setAside({ directory, markFile, others: [] })
    }
    if (existing) yield* keepOwner(directory)
    const failStop = new FailStop()
    const stores = Context.add(yield* openStores(settings, failStop), StorageOptions, { ...given, directory })
    return Context.add(stores, AnnounceClose, (): void => {
      failStop.isHurried = settings.commitTimeoutMs === defaultCommitTimeoutMs
    })
  }
)

const openStores = Effect.fnUntraced(
  function*(
    settings: Resolved,
    failStop: FailStop
  ): Effect.fn.Return<Context.Context<LogStore | StateStore>, StartError, Scope.Scope> {
    const [disk, memoryBytes] = [yield* Disk, settings.containerMemory ?? (yield* MemoryBytes)]
    yield* requireSync
    yield* requireLmdb
    yield* Effect.acquireRelease(Effect.sync(() => holdFileThreads(memoryBytes)), (release) => Effect.sync(release))
    yield* started(
      `the directory ${settings.directory} cannot be used`,
      () => settings.existing ? checkDirectory(settings.directory) : makeDataDirectory(settings.directory)
    )
    const lock = settings.lock ?? (yield* takeDirectory(settings.directory))
    const shared = { disk, failStop, commitTimeoutMs: settings.commitTimeoutMs, abandoned: lock.keep }
    const run = Effect.runForkWith(yield* Effect.context())
    const warn = (message: string): void => void run(Effect.logWarning(message))
    const stateFile = { ...shared, warn, memoryBytes, path: join(settings.directory, "state.mdb"), name: "state" }
    const identityFile = join(settings.directory, "identity.json")

    for (const file of [identityFile, settings.markFile]) {
      yield* started(`temporary files of ${file} cannot be removed`, () => removeLeftovers(file))
    }
    const identity = yield* started("the identity file cannot be read", () => readIdentity(identityFile))
    const mark = yield* started("the mark cannot be read", () => MarkFile.read(settings.markFile))
    const known = mark.mark?.incarnation === identity?.incarnation ? mark.mark : null
    const logFile = { ...shared, path: join(settings.directory, "log.mdb"), name: "log" }
    const kind = yield* kindOfLog(settings, existsSync(logFile.path) || (known?.logBytes ?? 0) > 0)
    const inLmdb = kind === "lmdb"
    yield* prepareFiles(
      inLmdb ? [stateFile, logFile] : [stateFile],
      [known?.stateBytes ?? 0, known?.logBytes ?? 0]
    )
    const stateEnvironment = yield* openEnvironment(stateFile)
    const volume = yield* attempt("the state cannot be read", () => new Volume(stateEnvironment, settings, disk))
    const backend = inLmdb ? yield* openLmdbLog(logFile) : yield* openSegments(settings, shared, volume, warn)

    const spaceLeft = () => volume.measure()
    const stores = yield* attempt(`the directory ${settings.directory} cannot be read`, () => {
      const stateMeta = MetaRows.openUnsafe(stateEnvironment, "state")
      const state = new LmdbState(stateEnvironment, stateMeta, failStop, volume)
      const log = new NodeLog({
        backend,
        mark,
        identityFile,
        ...shared,
        identity,
        claimState: (owner) => state.claim(owner),
        stateBytes: () => stateEnvironment.fileBytes
      })
      checkConsistencyUnsafe({ directory: settings.directory, identity, mark, log: backend, state, stateMeta })
      return { log, state }
    })

    yield* Effect.addFinalizer(() => Effect.ignore(started("closing", () => stores.log.close())))
    yield* Effect.addFinalizer(() => Effect.ignore(started("closing", () => stores.state.close())))
    if (identity !== null && !stores.state.isOwned) {
      yield* started("the state cannot be written", () => stores.state.claim(identity))
    }
    yield* started("leftover snapshots cannot be removed", () => stores.state.removeLeftovers())
    yield* started("the expiring keys cannot be indexed", () => stores.state.openExpiry(spaceLeft))
    if (stores.state.expiry === undefined) warn(noRoomForIndex)
    // If the mark cannot be written, the store stops, and the next write reports it.
    yield* started("the mark cannot be written", () => stores.log.raiseMark())
    const raiseMark = Effect.ignore(started("the mark cannot be written", () => stores.log.raiseMark()))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(sleepUntilTick(1000), raiseMark)))
    return Context.mergeAll(
      Context.make(LogStore, logStore(stores.log, settings, spaceLeft)),
      Context.make(StateStore, stateStore(stores.state, volume, memoryBytes, () => stateEnvironment.fileBytes))
    )
  }
)

/** The kind of this directory's log: the existing one, or the configured one for a new directory. */
const kindOfLog = (
  { directory, log }: Resolved,
  isInLmdb: boolean
): Effect.Effect<"segments" | "lmdb", InvalidRequest> =>
  isInLmdb && log === "segments"
    ? Effect.fail(
      new InvalidRequest({
        message: `the log in ${directory} is stored in LMDB: omit the setting log, or set it to "lmdb"`
      })
    )
    : !isInLmdb && log === "lmdb" && existsSync(join(directory, "log"))
    ? Effect.fail(
      new InvalidRequest({
        message: `the log in ${directory} is stored in segments: omit the setting log, or set it to "segments"`
      })
    )
    : Effect.succeed(isInLmdb || log === "lmdb" ? "lmdb" : "segments")

const openLmdbLog = (options: EnvironmentOptions): Effect.Effect<LogBackend, StorageFailed, Scope.Scope> =>
  Effect.flatMap(openEnvironment(options), (environment) =>
    attempt(
      `the log ${options.path} cannot be read`,
      () => new LmdbLog(environment, MetaRows.openUnsafe(environment, "log"))
    ))

const openSegments = (
  { directory, segmentBytes }: Resolved,
  options: SegmentOptions,
  volume: Volume,
  warn: (message: string) => void
): Effect.Effect<LogBackend, StorageFailed, Scope.Scope> =>
  Effect.acquireRelease(
    started(`the log in ${directory} cannot be read`, async () => {
      const files = await filesIn(join(directory, "log"))
      const create = (name: string, bytes: number) => volume.admitSegment(bytes).then(() => files.create(name, bytes))
      return new SegmentBackend(await SegmentLog.open({ ...files, create, warn }, segmentBytes), options)
    }),
    // A failed close loses nothing: everything acknowledged is durable.
    (backend) => Effect.ignore(started("closing the log", () => backend.close()))
  )

const logStore = (
  log: NodeLog,
  { directory }: Resolved,
  spaceLeft: () => Promise<number>
): LogStore["Service"] =>
  LogStore.of({
    recover: started("the log cannot be read", () => log.recover()),
    saveIdentity: (identity) => started("the identity cannot be saved", () => log.saveIdentity(identity)),
    write: (write) =>
      Effect.callback((resume) =>
        log.write(write, (failure) => {
          resume(failure === null ? Effect.void : Effect.fail(storageFailed("the log cannot be written", failure)))
        })
      ),
    compact: (to) => started("the log cannot be compacted", () => log.compact(to)),
    read: (from, to, maxBytes) => started("the log cannot be read", () => log.read(from, to, maxBytes)),
    spaceLeft: started(`the free space of ${directory} cannot be read`, spaceLeft)
  })

const stateStore = (
  state: LmdbState,
  volume: Volume,
  memoryBytes: number,
  sizeUnsafe: () => number
): StateStore["Service"] =>
  StateStore.of({
    recover: started("the state cannot be read", () => state.recover()),
    checkpoint: (checkpoint) => started("the state cannot be written", () => state.checkpoint(checkpoint)),
    getUnsafe: (key) => state.reads.getUnsafe(key),
    metadataUnsafe: (key) => state.reads.metadataUnsafe(key),
    scanUnsafe: (scan) => state.reads.scanUnsafe(scan),
    eventAtUnsafe: (revision, key) => state.reads.eventAtUnsafe(revision, key),
    eventsUnsafe: (place, most, wanted) => state.reads.eventsUnsafe(place, most, wanted),
    sessionsUnsafe: () => state.reads.sessionsUnsafe(),
    installed: Effect.sync(() => state.installed),
    snapshot: (clusterId, content) => state.snapshot(clusterId, content),
    receive: state.receive,
    past: state.past,
    expiry: state.expiry,
    space: attempt("the state cannot be read", () => volume.space),
    discard: (last, rows) => started("the state cannot be discarded", () => state.discard(last, rows)),
    discardedFor: () => state.discardedFor,
    checkpointMemoryBytes: boundCheckpointMemory(memoryBytes),
    diskWaitMs: readDiskWaitMs,
    sizeUnsafe
  })

const attempt = <A>(doing: string, run: () => A): Effect.Effect<A, StorageFailed> =>
  Effect.try({ try: run, catch: (cause) => storageFailed(doing, cause) })
