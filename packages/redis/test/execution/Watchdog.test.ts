/** The clocks of the thread of the commands, and the watchdog of the node. */
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { readFileSync } from "node:fs"
import { assert, it } from "vitest"
import { makeProcessClock, makeThreadClock, parseThreadStat, withSignsOfLife } from "../../src/execution/CpuClock.ts"
import { Watchdog } from "../../src/execution/Watchdog.ts"

/** The seconds after which a silent thread is stopped, if the process gets this share of a core. */
const findPatience = (timeLimitMs: number, share: number, signsUntil = 0): Promise<number> =>
  Effect.gen(function*() {
    let [seconds, isStopped] = [0, false]
    const watchdog = new Watchdog(timeLimitMs, () => seconds * 1000 * share)
    yield* Effect.forkChild(watchdog.watch(() => true, () => isStopped = true), { startImmediately: true })
    while (seconds < 2000) {
      if (seconds <= signsUntil) watchdog.restart()
      seconds += 10
      yield* TestClock.adjust(10_000)
      if (isStopped) break
    }
    return seconds
  }).pipe(Effect.provide(TestClock.layer()), Effect.runPromise)

it("the watchdog follows the limit of scripts, but waits at least a minute", async () => {
  assert.deepStrictEqual(await Promise.all([100, 5000, 30_000].map((ms) => findPatience(ms, 1))), [70, 70, 370])
})

it("the watchdog waits longer for a throttled process, and not for ever", async () => {
  assert.deepStrictEqual(await Promise.all([0.1, 0].map((share) => findPatience(5000, share))), [610, 1210])
})

it("a thread that gives signs of life is not stopped", async () => {
  assert.equal(await findPatience(5000, 1, 500), 570)
  let [ms, signs] = [0, 0]
  const clock = withSignsOfLife(() => ms, () => signs++)
  for (; ms < 3500; ms += 10) assert.equal(clock(), ms)
  assert.equal(signs, 3)
})

it("the first clock that works is taken, and a later failure repeats its last time", () => {
  const times = [5, 6, 7, NaN, 9]
  const clock = makeThreadClock([() => assert.fail(), () => NaN, () => times.shift()!])
  assert.deepStrictEqual([clock(), clock(), clock()], [7, 7, 9])
  assert.isAtLeast(makeThreadClock([])(), 0)
})

it("the process's clock counts neither waiting nor several cores", () => {
  let [wall, used] = [0, 0]
  const clock = makeProcessClock(() => wall, () => used)
  const advance = (wallMs: number, usedMs: number): number => {
    wall += wallMs
    used += usedMs
    return clock()
  }
  assert.deepStrictEqual([advance(100, 10), advance(100, 400)], [10, 110])
})

it("Linux' line of a thread gives its time", () => {
  assert.equal(parseThreadStat("7 (a) b c) R 1 7 7 0 -1 4194304 90 0 0 0 123 45 6 7 20 0 1"), 1680)
  if (process.platform === "linux") assert.isAbove(parseThreadStat(readFileSync("/proc/thread-self/stat", "latin1")), 0)
})
