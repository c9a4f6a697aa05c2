import * as distkv from "distkv/promises"
import { expect, test, vi } from "vitest"
import { exercise, keepRealTime } from "./exercise.mjs"

test("with real timers", async () => {
  expect(await exercise(distkv, "data/real")).toBe("open, thread and connect work")
}, 60_000)

test("with fake timers", async () => {
  vi.useFakeTimers()
  expect(await keepRealTime(distkv, "data/fake", () => vi.advanceTimersByTime(3_600_000))).toBe("time is real")
}, 60_000)
