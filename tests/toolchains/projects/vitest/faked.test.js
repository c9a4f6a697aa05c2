import { expect, test, vi } from "vitest"
import { exercise, keepRealTime } from "./exercise.mjs"

vi.useFakeTimers()
const distkv = await import("distkv/promises")

test("with timers that were faked before distkv was loaded", async () => {
  expect(await exercise(distkv, "data/early")).toBe("open, thread and connect work")
  expect(await keepRealTime(distkv, "data/early-time", () => vi.advanceTimersByTime(3_600_000))).toBe("time is real")
}, 60_000)
