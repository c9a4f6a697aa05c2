const distkv = require("distkv/promises")
const { exercise, keepRealTime } = require("./exercise.cjs")

test("with real timers", async () => {
  expect(await exercise(distkv, "data/real")).toBe("open, thread and connect work")
}, 60_000)

test("with fake timers", async () => {
  jest.useFakeTimers()
  expect(await keepRealTime(distkv, "data/fake", () => jest.advanceTimersByTime(3_600_000))).toBe("time is real")
}, 60_000)
