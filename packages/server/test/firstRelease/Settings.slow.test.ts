/** A program of the first release that makes settings and handles errors of `@distkv/core`. */
import * as Core from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Config, ConfigProvider, Duration, Effect, Schema } from "effect"
import { ada, revision, row } from "./Samples.ts"

const limits: Core.Limits = {
  pendingWrites: 1,
  pendingBytes: 2,
  pendingReads: 3,
  uncommittedBytes: 4,
  inflightBytes: 5,
  logWindowBytes: 6,
  historyRevisions: 7,
  historyBytes: 8,
  logEntries: 9,
  logBytes: 10,
  snapshotBytesPerSecond: 11,
  valueBytes: 12
}

const input: Core.SettingsInput = {
  nodeId: "ada",
  start: { join: ["127.0.0.1:12000"] },
  advertise: "example.org:12000",
  http: "http://127.0.0.1:11000",
  electionTimeout: "2 seconds",
  heartbeat: 200,
  clockDrift: 0.01,
  checkpointInterval: Duration.millis(500),
  checkpointBytes: 1000,
  commitTimeout: "5 seconds",
  limits
}

const checked: Core.Settings = {
  nodeId: ada,
  start: { join: ["127.0.0.1:12000" as Core.Address] },
  advertise: "example.org:12000" as Core.Address,
  http: "http://127.0.0.1:11000",
  electionTimeout: Duration.seconds(2),
  heartbeat: Duration.millis(200),
  clockDrift: 0.01,
  checkpointInterval: Duration.millis(500),
  checkpointBytes: 1000,
  commitTimeout: Duration.seconds(5),
  limits
}

/** With durations as numbers, so that equal ones are equal. */
const plain = (settings: Core.Settings) => ({
  ...settings,
  electionTimeout: Duration.toMillis(settings.electionTimeout),
  heartbeat: Duration.toMillis(settings.heartbeat),
  checkpointInterval: Duration.toMillis(settings.checkpointInterval),
  commitTimeout: Duration.toMillis(settings.commitTimeout)
})

const environment = {
  DISTKV_NODE_ID: "ada",
  DISTKV_START: "127.0.0.1:12000",
  DISTKV_ADVERTISE: "example.org:12000",
  DISTKV_HTTP: "http://127.0.0.1:11000",
  DISTKV_ELECTION_TIMEOUT: "2 seconds",
  DISTKV_HEARTBEAT: "200 millis",
  DISTKV_CLOCK_DRIFT: "0.01",
  DISTKV_CHECKPOINT_INTERVAL: "500 millis",
  DISTKV_CHECKPOINT_BYTES: "1000",
  DISTKV_COMMIT_TIMEOUT: "5 seconds",
  DISTKV_LIMITS_PENDING_WRITES: "1",
  DISTKV_LIMITS_PENDING_BYTES: "2",
  DISTKV_LIMITS_PENDING_READS: "3",
  DISTKV_LIMITS_UNCOMMITTED_BYTES: "4",
  DISTKV_LIMITS_INFLIGHT_BYTES: "5",
  DISTKV_LIMITS_LOG_WINDOW_BYTES: "6",
  DISTKV_LIMITS_HISTORY_REVISIONS: "7",
  DISTKV_LIMITS_HISTORY_BYTES: "8",
  DISTKV_LIMITS_LOG_ENTRIES: "9",
  DISTKV_LIMITS_LOG_BYTES: "10",
  DISTKV_LIMITS_SNAPSHOT_BYTES_PER_SECOND: "11",
  DISTKV_LIMITS_VALUE_BYTES: "12"
}

describe("settings", () => {
  it.effect("have the same defaults and the same checks", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(plain(yield* Core.checkSettings(input)), plain(checked))
      assert.deepStrictEqual(plain(yield* Core.checkSettings({})), plain(Core.defaultSettings))
      assert.deepStrictEqual(plain(Core.defaultSettings), {
        nodeId: null,
        start: "await",
        advertise: null,
        http: null,
        electionTimeout: 1000,
        heartbeat: 100,
        clockDrift: null,
        checkpointInterval: 1000,
        checkpointBytes: 8_388_608,
        commitTimeout: 10_000,
        limits: Core.defaultLimits
      })
      assert.deepStrictEqual(Object.values(Core.defaultLimits), [
        16_384,
        67_108_864,
        65_536,
        67_108_864,
        4_194_304,
        16_777_216,
        1_000_000,
        268_435_456,
        100_000,
        67_108_864,
        // The speed of a snapshot was 32 MiB/s until 0.3.0.
        268_435_456,
        1_048_576
      ])
      const wrong: ReadonlyArray<Core.SettingsInput> = [
        { nodeId: "a b" },
        { start: { join: ["nowhere"] } },
        { electionTimeout: 200, heartbeat: 100 },
        { electionTimeout: 49, heartbeat: 5 },
        { clockDrift: 11 },
        { limits: { valueBytes: 0 } }
      ]
      for (const settings of wrong) {
        assert.strictEqual((yield* Effect.flip(Core.checkSettings(settings)))._tag, "InvalidRequest")
      }
    }))

  it.effect("are read from the same names", () =>
    Effect.gen(function*() {
      const file = {
        distkv: { ...input, start: "127.0.0.1:12000", checkpointInterval: "500 millis", heartbeat: "200 millis" }
      }
      for (const provider of [ConfigProvider.fromEnv({ env: environment }), ConfigProvider.fromUnknown(file)]) {
        const read = yield* Core.settingsConfig.pipe(Effect.provideService(ConfigProvider.ConfigProvider, provider))
        assert.deepStrictEqual(plain(yield* Core.checkSettings(read)), plain(checked))
      }
      const wrong = ConfigProvider.fromEnv({ env: { DISTKV_CHECKPOINT_BYTES: "many" } })
      const error = yield* Effect.flip(
        Core.settingsConfig.pipe(Effect.provideService(ConfigProvider.ConfigProvider, wrong))
      )
      assert.instanceOf(error, Config.ConfigError)
    }))
})

const message = "why"

const json = Schema.fromJsonString(Schema.toCodecJson(Core.DistKvError))

/** One error of every class, with what it says about the call. */
const errors: ReadonlyArray<readonly [Core.DistKvError, Core.Applied]> = [
  [new Core.KeyNotFound({ key: "a", revision: revision(1), consistency: "stale" }), null],
  [new Core.InvalidRequest({ message, tooLarge: true, reused: true }), "no"],
  [new Core.CompareFailed({ current: row, revision: revision(2) }), "no"],
  [new Core.NoLeader({ message }), "no"],
  [new Core.DeadlineExceeded({ message }), "no"],
  [new Core.Overloaded({ message, retryAfterMs: 5 }), "no"],
  [new Core.StorageFull({ message }), "no"],
  [new Core.OutcomeUnknown({ message, session: "1", sequence: "2" }), "unknown"],
  [new Core.SessionExpired({ message, session: "1", sequence: "2" }), "unknown"],
  [new Core.StorageFailed({ message, cause: new Error("disk") }), "unknown"],
  [new Core.MembershipRejected({ reason: message, final: true }), "no"],
  [new Core.Forbidden({ message }), "no"],
  [new Core.NotFound({ message }), "no"],
  [new Core.Shutdown(), "no"],
  [new Core.AlreadyOpened({ directory: "/data" }), "no"]
]

/** A match of every tag, as a program writes it; without a case for one it does not compile. */
const matched = (error: Core.DistKvError): string => {
  switch (error._tag) {
    case "KeyNotFound":
      return `${error.key} ${error.revision} ${error.consistency}`
    case "InvalidRequest":
      return `${error.tooLarge} ${error.reused}`
    case "CompareFailed":
      return `${error.current?.modRevision} ${error.revision}`
    case "Overloaded":
      return `${Duration.toMillis(error.retryAfter)} ${error.retryAfterMs}`
    case "OutcomeUnknown":
    case "SessionExpired":
      return `${error.session} ${error.sequence}`
    case "MembershipRejected":
      return `${error.reason} ${error.final}`
    case "AlreadyOpened":
      return error.directory
    case "Shutdown":
      return ""
    case "StorageFailed":
      return `${error.message} ${Core.isToBeReplaced(error)}`
    case "NoLeader":
    case "DeadlineExceeded":
    case "StorageFull":
    case "Forbidden":
    case "NotFound":
      return error.message
  }
}

describe("errors", () => {
  it("are made, matched and sent as they were", () => {
    for (const [error, applied] of errors) {
      assert.strictEqual(error.applied, applied)
      assert.isNotEmpty(error.message)
      assert.strictEqual(matched(Schema.decodeSync(json)(Schema.encodeSync(json)(error))), matched(error))
    }
    assert.deepStrictEqual(errors.map(([error]) => matched(error)), [
      "a 1 stale",
      "true true",
      "2 2",
      "why",
      "why",
      "5 5",
      "why",
      "1 2",
      "1 2",
      "why false",
      "why true",
      "why",
      "why",
      "",
      "/data"
    ])
    assert.isTrue(Core.isToBeReplaced(new Core.StorageFailed({ message: `damaged. ${Core.howToReplace}` })))
  })

  it.effect("are caught by their tags", () =>
    Effect.gen(function*() {
      const read: Effect.Effect<string, Core.KeyNotFound | Core.ReadError> = Effect.fail(
        new Core.KeyNotFound({ key: "a", revision: revision(1) })
      )
      assert.strictEqual(yield* read.pipe(Effect.catchTag("KeyNotFound", ({ key }) => Effect.succeed(key))), "a")
    }))
})
