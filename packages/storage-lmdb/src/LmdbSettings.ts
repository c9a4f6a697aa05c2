/** The settings of the stores of one node. */
import { InvalidRequest } from "@distkv/core"
import { defaultDataDir, maxTimerMs, readSettings, Setting, SettingText } from "@distkv/core/internal"
import { type Config, Effect, Schema } from "effect"
import { join, resolve } from "node:path"
import type { DirectoryLock } from "./directory/DirectoryLock.ts"

const MiB = 1024 * 1024

/** An emptied state may still hold half as much: the events just below a cut of the history (`Links.ts`). */
const leastQuotaBytes = 32 * MiB

/** A smaller number probably lacks its unit, since platforms count this limit in MiB. */
const leastContainerBytes = 64 * MiB
const containerExpected = "a size of at least 64MiB, such as 512MiB"
const containerText: SettingText.Notation<number | string> = SettingText.restricted(
  SettingText.bytes,
  containerExpected,
  (value) => value >= leastContainerBytes
)

/** Settings that `distkv start` has too, as flags and as environment variables. */
export const lmdbSettings = {
  /**
   * The path of the mark file, which records the node's term, vote and log position. Default: `mark` in the data
   * directory. On another volume it also detects that the whole directory was replaced by an older copy.
   */
  markFile: Setting.define({
    value: Schema.NullOr(Schema.String),
    default: null,
    text: SettingText.file,
    flag: "The mark file, which detects outdated data (default: mark in the data directory). On another volume, it " +
      "also detects that the whole directory was replaced by an older copy"
  }),
  /** Free space to keep on the volume, in bytes. Default: 256 MiB; smaller values than 64 MiB are raised to 64 MiB. */
  reserveBytes: Setting.bytes(256 * MiB, {
    minimum: 0,
    name: "diskReserve",
    flag: "Accept only deletes when less disk space than this is free (default: 256MiB)"
  }),
  /**
   * Accept only deletes while entries and history take more than this on disk, in bytes; at least 32 MiB. Free pages
   * and the log do not count. Default: no quota.
   */
  quotaBytes: Setting.define({
    value: Schema.NullOr(Schema.Int.check(Schema.isGreaterThanOrEqualTo(leastQuotaBytes))),
    default: null,
    text: SettingText.restricted(SettingText.bytes, "a size of at least 32MiB", (bytes) => bytes >= leastQuotaBytes),
    expected: `a whole number of at least ${leastQuotaBytes}`,
    name: "diskQuota",
    flag: "Accept only deletes when the data takes more disk space than this (default: no quota)"
  }),
  /** The container's memory limit, in bytes or as "1GiB", if the platform hides it. Default: that of the cgroup. */
  containerMemory: Setting.define({
    value: Schema.UndefinedOr(
      Schema.Int.check(Schema.isGreaterThanOrEqualTo(leastContainerBytes, { expected: containerExpected }))
    ),
    default: undefined,
    text: containerText,
    convert: (input) => typeof input === "string" ? SettingText.bytes.parse(input) ?? input : input,
    flag: "The container's memory limit, if the platform hides it (default: that of the cgroup)"
  })
}

/** Settings for code only. */
const codeSettings = {
  /**
   * How the log of a new directory is stored: in append-only segment files (the default), or in LMDB. An existing
   * directory keeps its format.
   */
  log: Setting.define({
    value: Schema.NullOr(Schema.Literals(["segments", "lmdb"])),
    default: null,
    text: SettingText.oneOf("segments", "lmdb")
  }),
  /** The size of a segment file in bytes, from 64 KiB to 1 GiB. The first few are smaller. Default: 16 MiB. */
  segmentBytes: Setting.define({
    value: Schema.Int.check(Schema.isBetween({ minimum: MiB / 16, maximum: 1024 * MiB })),
    default: 16 * MiB,
    text: SettingText.bytes,
    expected: "a whole number from 65536 to 2^30"
  }),
  /**
   * The node stops if a commit takes longer; large commits of the state get proportionally more time. Default: 5 min.
   */
  commitTimeout: Setting.duration({ minimum: 1, maximum: maxTimerMs, default: "5 minutes" })
}

/** The default of `commitTimeout`. Platforms do not wait that long for a closing node, so it then shrinks. */
export const defaultCommitTimeoutMs = 300_000

const settingsTable = { ...lmdbSettings, ...codeSettings }

/** The options of `LmdbStorage.layer`. */
export interface LmdbSettings extends Setting.Inputs<typeof settingsTable> {
  /** The data directory. It is created if it does not exist, readable by its owner only. */
  readonly directory: string
  /** Fail if the directory does not exist, instead of creating it. Default: false. */
  readonly existing?: boolean | undefined
  /** The lock on the directory, if the caller already holds it. */
  readonly lock?: DirectoryLock | undefined
}

/** The settings that are configured, under the names that `distkv start` uses. */
export const settingsConfig: Effect.Effect<LmdbSettings, Config.ConfigError> = Effect.gen(function*() {
  const { commitTimeout } = codeSettings
  const { dataDir = defaultDataDir, ...settings } = yield* readSettings({
    ...lmdbSettings,
    commitTimeout,
    dataDir: { text: SettingText.directory }
  })
  return { ...settings, directory: dataDir }
})

/** The settings with their defaults, in the units in which they are used. */
export interface Resolved extends Setting.InMilliseconds<Setting.Values<typeof settingsTable>> {
  /** Absolute. */
  readonly directory: string
  readonly existing: boolean
  readonly lock: DirectoryLock | undefined
  /** Absolute. */
  readonly markFile: string
}

/** Checkpoints and the log need this much once new writes are refused. With less, the node could fill the disk. */
export const leastReserveBytes: number = 64 * MiB

export const resolveSettings = Effect.fnUntraced(
  function*(given: LmdbSettings): Effect.fn.Return<Resolved, InvalidRequest> {
    if (given.directory === "") return yield* new InvalidRequest({ message: "the path of the data directory is empty" })
    const settings = yield* Effect.mapError(
      Effect.fromResult(Setting.resolve(settingsTable, given)),
      (message) => new InvalidRequest({ message })
    )
    const { markFile, reserveBytes } = settings
    if (reserveBytes < leastReserveBytes) {
      yield* Effect.logWarning(
        `a disk reserve of ${reserveBytes} bytes is too small for checkpoints: ${leastReserveBytes} bytes are ` +
          "reserved instead"
      )
    }
    const directory = resolve(given.directory)
    return {
      ...Setting.inMilliseconds(settings),
      directory,
      existing: given.existing ?? false,
      lock: given.lock,
      markFile: markFile === null ? join(directory, "mark") : resolve(markFile),
      reserveBytes: Math.max(reserveBytes, leastReserveBytes)
    }
  }
)

export const lmdbOptionNames: Readonly<Record<keyof LmdbSettings, unknown>> = {
  ...lmdbSettings,
  log: true,
  segmentBytes: true,
  commitTimeout: true,
  directory: true,
  existing: true,
  lock: true
}
