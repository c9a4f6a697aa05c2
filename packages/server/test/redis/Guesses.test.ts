import { expect, it } from "vitest"
import { Guesses, nameSource } from "../../src/redis/Guesses.ts"

const guess = (guesses: Guesses, source: string, times: number, nowMs = 0): Array<number> =>
  Array.from({ length: times }, () => guesses.count(source, true, nowMs))

it("a few mistakes cost nothing, and guesses at once wait longer and longer, up to a limit", () => {
  const waits = guess(new Guesses(), "a", 1000)
  expect([waits[10], waits[11], waits[20], waits[999]]).toEqual([0, 100, 1000, 5000])
})

it("a source that waits for each answer gets ten in a second", () => {
  const guesses = new Guesses()
  let now = 0
  for (let i = 0; i < 1011; i++) now += guesses.count("a", true, now)
  expect(now).toBe(100_000)
})

it("the right password waits as long as a wrong one, adds no debt, and pays none", () => {
  const guesses = new Guesses()
  guess(guesses, "a", 30)
  expect([false, false, true, false].map((isWrong) => guesses.count("a", isWrong, 0))).toEqual([2000, 2000, 2000, 2100])
})

it("other sources do not wait, and time pays the debt", () => {
  const guesses = new Guesses()
  guess(guesses, "a", 1000)
  expect([guesses.count("b", false, 0), guesses.count("a", false, 5000)]).toEqual([0, 0])
})

it("sources beyond the table share one debt, until the others are forgotten", () => {
  const guesses = new Guesses()
  for (let i = 0; i < 10_100; i++) guesses.count(`source ${i}`, true, 0)
  expect([guesses.count("new", false, 0), guesses.count("new", false, 200)]).toEqual([5000, 0])
})

it.for([
  ["10.0.0.1", "10.0.0.1"],
  ["::ffff:10.0.0.1", "10.0.0.1"],
  ["2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"],
  ["2001:db8::4:5:6:7:8", "2001:db8:0:4::/64"],
  ["fe80::1%eth0", "fe80:0:0:0::/64"]
])("%s counts as %s", ([address, source]) => expect(nameSource(address!)).toBe(source))
