import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Duration, Effect, Result, Schema } from "effect"
import { checkSettings, defaultSettings, type SettingsInput } from "../../src/index.ts"
import { limitSettings, nodeSettings, readSettings, Setting } from "../../src/internal.ts"

describe("a setting", () => {
  const table = {
    pause: Setting.duration({ minimum: "1 second", maximum: "1 minute", default: "2 seconds", flag: "How long" }),
    cacheBytes: Setting.bytes(1024, { minimum: 16, name: "cache" })
  }

  it("has a default, bounds and a help line from its definition", () => {
    assert.deepStrictEqual(Setting.resolve(table, {}), Result.succeed(Setting.defaultsOf(table)))
    assert.deepStrictEqual(Setting.resolve(table, undefined), Result.succeed(Setting.defaultsOf(table)))
    const resolved = Result.getOrThrow(Setting.resolve(table, { pause: 3000, cacheBytes: 16 }))
    assert.deepStrictEqual(Setting.inMilliseconds(resolved), { pauseMs: 3000, cacheBytes: 16 })
    assert.strictEqual(table.pause.flag, "How long (default: 2s)")
  })

  it("refuses other values by its name", () => {
    const flawOf = (inputs: Setting.Inputs<typeof table>) => Result.getFailure(Setting.resolve(table, inputs, "x."))
    for (const pause of [999, "61 seconds", Duration.infinity, Number.NaN, "soon" as Duration.Input] as const) {
      assert.include(JSON.stringify(flawOf({ pause })), "x.pause must be a duration from 1s to 60s, not ")
    }
    for (const cacheBytes of [15, 16.5, Number.NaN]) {
      assert.include(JSON.stringify(flawOf({ cacheBytes })), "x.cacheBytes must be a whole number of at least 16, not ")
    }
  })

  it.effect("is read from the environment under its name as text", () =>
    Effect.gen(function*() {
      const env = { DISTKV_PAUSE: "5s", DISTKV_CACHE: "1KiB", DISTKV_CACHE_BYTES: "1" }
      const found = yield* Effect.provideService(
        readSettings(table),
        ConfigProvider.ConfigProvider,
        ConfigProvider.fromEnv({ env })
      )
      assert.deepStrictEqual(found, { pause: Duration.seconds(5), cacheBytes: 1024 })
    }))
})

describe("the settings of a node", () => {
  it("have defaults within their bounds", () => {
    for (const [name, { default: value, value: schema }] of Object.entries({ ...nodeSettings, ...limitSettings })) {
      assert.isTrue(Schema.is(schema)(value), name)
    }
  })

  it.effect("are checked one by one and together", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* checkSettings({}), defaultSettings)
      const refused: ReadonlyArray<readonly [SettingsInput, string]> = [
        [{ nodeId: "a b" }, "nodeId must be a name of 1 to 64 letters"],
        [{ start: { join: ["nowhere"] } }, "start must be "],
        [{ advertise: "nowhere" }, "advertise must be HOST:PORT"],
        [{ clockDrift: 11 }, "clockDrift must be a number from 0 to 10, not 11"],
        [{ limits: { valueBytes: 0 } }, "limits.valueBytes must be a whole number of at least 1, not 0"],
        [{ heartbeat: 400 }, "electionTimeout is 1s, but must be at least three times heartbeat, 1200ms"]
      ]
      for (const [input, reason] of refused) {
        assert.include((yield* Effect.flip(checkSettings(input))).message, `invalid settings: ${reason}`)
      }
    }))

  it.effect("advertise the transport's own address if the port is 0", () =>
    Effect.gen(function*() {
      assert.isNull((yield* checkSettings({ advertise: "node-1:0" })).advertise)
      assert.strictEqual((yield* checkSettings({ advertise: "node-1:1" })).advertise, "node-1:1")
    }))
})
