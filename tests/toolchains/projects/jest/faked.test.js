jest.useFakeTimers()
const distkv = require("distkv/promises")
const { exercise, keepRealTime } = require("./exercise.cjs")

test("with timers that were faked before distkv was loaded", async () => {
  expect(await exercise(distkv, "data/early")).toBe("open, thread and connect work")
  expect(await keepRealTime(distkv, "data/early-time", () => jest.advanceTimersByTime(3_600_000))).toBe("time is real")
}, 60_000)
