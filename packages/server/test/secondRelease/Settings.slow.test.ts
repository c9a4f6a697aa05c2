/** A program of the second release that defines settings of its own, and checks the arguments of calls. */
import * as Core from "@distkv/core"
import { lmdbSettings } from "@distkv/storage-lmdb/settings"
import { sshSettings } from "@distkv/transport-ssh/settings"
import { assert, expect, it } from "@effect/vitest"
import { ConfigProvider, Duration, Effect, Result, Schema } from "effect"

const { Requests, Setting, SettingText } = Core

const table = {
  colour: Setting.define({ value: Schema.String, default: "red", text: SettingText.text, flag: "The colour" }),
  pause: Setting.duration({ minimum: "1 millis", maximum: "1 minute", default: "1 second" }),
  workers: Setting.count(4, { minimum: 2 }),
  bufferBytes: Setting.bytes(1024, { name: "buffer" })
}

it.effect("a table of settings has defaults, checks and variables", () =>
  Effect.gen(function*() {
    const defaults: Core.Setting.Values<typeof table> = Setting.defaultsOf(table)
    assert.isTrue(Schema.is(Schema.Struct(Setting.fieldsOf(table)))(defaults))
    const env = { DISTKV_APP_PAUSE: "300ms", DISTKV_APP_BUFFER: "2KiB" }
    const read: Core.Setting.Inputs<typeof table> = yield* Core.readSettings(table, "app").pipe(
      Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env }))
    )
    assert.deepStrictEqual(
      Setting.inMilliseconds(Result.getOrThrow(Setting.resolve(table, read))),
      { colour: "red", pauseMs: 300, workers: 4, bufferBytes: 2048 }
    )
    assert.isTrue(Result.isFailure(Setting.resolve(table, { workers: 1 }, "app.")))
    assert.deepStrictEqual([Core.environmentName("dataDir"), Core.defaultDataDir], ["DISTKV_DATA_DIR", "./raft"])
  }))

it("the tables of distkv have their defaults", () => {
  const tables = { ...Core.nodeSettings, ...Core.limitSettings, ...lmdbSettings, ...sshSettings }
  const defaults = { start: "await", valueBytes: 2 ** 20, markFile: null, reserveBytes: 2 ** 28, trust: "file" }
  expect(Setting.defaultsOf(tables)).toMatchObject({ ...defaults, maxClients: 256 })
  assert.isUndefined(Core.flawOfTiming({}))
  assert.include(Core.flawOfTiming({ heartbeat: 900 }, { electionTimeout: "E", heartbeat: "H" }), "H")
})

it("notations read the same texts", () => {
  const second = Duration.seconds(1)
  const samples: ReadonlyArray<readonly [Core.SettingText.Notation<unknown>, string, unknown, wrong: string]> = [
    [SettingText.duration, "1s", second, "soon"],
    [SettingText.durationBetween(second), "1s", second, "5ms"],
    [SettingText.number, "0.5", 0.5, "half"],
    [SettingText.whole, "-5", -5, "0.5"],
    [SettingText.wholeFrom(2), "2", 2, "1"],
    [SettingText.restricted(SettingText.whole, "even", (value) => value % 2 === 0), "2", 2, "1"],
    [SettingText.bytes, "1KiB", 1024, "-1"],
    [SettingText.toggle, "on", true, "maybe"],
    [SettingText.oneOf("a", "b"), "B", "b", "c"],
    [SettingText.text, "a", "a", ""],
    [SettingText.file, "a", "a", ""],
    [SettingText.directory, "a", "a", ""],
    [SettingText.nodeId, "ada", "ada", "a b"],
    [SettingText.hostPort, "a:1", { host: "a", port: 1 }, "a"],
    [SettingText.ownAddress, "a:0", "a:0", "a"],
    [SettingText.address, "a:1", "a:1", "a:0"],
    [SettingText.httpAddress, "a:1", "http://a:1", "a"],
    [SettingText.listOf(SettingText.whole), "1,2", [1, 2], "1,a"],
    [SettingText.start, "a:1", { join: ["a:1"] }, "now"]
  ]
  for (const [{ parse }, text, value, wrong] of samples) expect([parse(text), parse(wrong)]).toEqual([value, undefined])
  assert.strictEqual(SettingText.durationText(second), "1s")
})

it("the arguments of calls are checked", () => {
  const idempotencyKey = { session: "12", sequence: 3 }
  const txn = { if: [Core.Guard.absent("a")], then: [Core.Op.set("a", "1")] }
  const samples: ReadonlyArray<readonly [checked: unknown, expected: unknown, refused: unknown]> = [
    [Requests.keyOf("a"), "a", Requests.keyOf("")],
    [Requests.keysOf(["a"]), ["a"], Requests.keysOf([])],
    [Requests.leaseOf(7), 7, Requests.leaseOf(0)],
    [Requests.ttlOf("1 second"), 1000, Requests.ttlOf(0)],
    [Requests.grantOf({ ttl: 5 }), { id: null, ttl: 5 }, Requests.grantOf({ ttl: 5, id: 0 })],
    [Requests.atOf({ atRevision: 2 }), 2, Requests.atOf({ atRevision: -1 })],
    [Requests.deadlineOf("read", { timeout: 70 }), 70, Requests.deadlineOf("read", { timeout: "2 minutes" })],
    [Requests.demandOf({ consistency: "stale" }), { consistency: "stale" }, Requests.demandOf({ minRevision: -1 })],
    [Requests.pageOf({ limit: 5 }), { limit: 5 }, Requests.pageOf({ limit: 0 })],
    [Requests.keyPlaceOf(idempotencyKey), { session: 12 }, Requests.keyPlaceOf({ session: "a", sequence: 1 })],
    [
      Requests.placeOf({ idempotencyKey }),
      { sequence: 3 },
      Requests.placeOf({ idempotencyKey: { session: "12", sequence: 0 } })
    ],
    [Requests.watchOf({ key: "a" }, { initial: true }), { initial: true }, Requests.watchOf({ key: "a", prefix: "b" })],
    [Requests.setCommand("a", "1", {}, 1), { _tag: "Put", key: "a" }, Requests.setCommand("a", "12", {}, 1)],
    [Requests.setManyCommand([["a", "1"]], 1), { _tag: "Txn" }, Requests.setManyCommand([], 1)],
    [Requests.deleteCommand("a", {}), { _tag: "Delete", key: "a" }, Requests.deleteCommand("a", { ifRevision: 0 })],
    [Requests.deleteRangeCommand({ all: true }), { _tag: "DeleteRange" }, Requests.deleteRangeCommand({})],
    [Requests.compactCommand(2), { _tag: "Compact", revision: 2 }, Requests.compactCommand(-1)],
    [Core.txnCommand(txn, 1), { _tag: "GuardedTxn" }, Core.txnCommand(txn, 0)]
  ]
  for (const [checked, expected, refused] of samples) {
    expect({ checked }).toMatchObject({ checked: expected })
    assert.instanceOf(refused, Core.InvalidRequest)
  }
  assert.deepStrictEqual([Requests.isAttaching({}), Requests.isAttaching({ ttl: 5 })], [false, true])
})
