/** The spellings of a duration. The laws of the service try them in each option of each call. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { expectTypeOf } from "vitest"
import { millisOf } from "../../src/domain/Milliseconds.ts"
import { checkSettings, type DurationInput, type SetOptions } from "../../src/index.ts"

it("the command line's spelling is read exactly, beside those of Effect", () => {
  const given: Array<DurationInput> = [
    "500ms",
    "1.1s",
    "2m",
    "1h",
    "0s",
    "7d",
    "5 millis",
    { seconds: 2 },
    Duration.hours(1)
  ]
  assert.deepStrictEqual(given.map(millisOf), [500, 1100, 120_000, 3_600_000, 0, 604_800_000, 5, 2000, 3_600_000])
})

it("nothing else is taken for a duration, also not for zero", () => {
  const others = ["30", "", "s", "30S", "1h30m", "-1s", Number.NaN, [Number.NaN, 0], new Date(), { second: 5 }, null]
  for (const other of others) assert.isNaN(millisOf(other as DurationInput), JSON.stringify(other))
})

it("programs that read an option as a Duration.Input still compile", () => {
  expectTypeOf<NonNullable<SetOptions["ttl"]>>().toExtend<Duration.Input>()
  expectTypeOf<"30s">().toExtend<DurationInput>()
  expectTypeOf<"30x">().not.toExtend<DurationInput>()
  expectTypeOf<string>().not.toExtend<DurationInput>()
})

it.effect("settings take it too", () =>
  Effect.gen(function*() {
    const { electionTimeout } = yield* checkSettings({ electionTimeout: "2s", heartbeat: "250ms" })
    assert.strictEqual(Duration.toMillis(electionTimeout), 2000)
    const { message } = yield* Effect.flip(checkSettings({ electionTimeout: "1s", heartbeat: "500ms" }))
    assert.include(message, "at least three times")
  }))
