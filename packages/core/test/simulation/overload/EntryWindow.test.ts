/** Contenders that enter their queues in a process with little CPU time. Each entry stands for a txn and its answer. */
import { SimCluster } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Effect, type Fiber } from "effect"
import { Overloaded } from "../../../src/DistKvError.ts"
import { now } from "../../../src/recipes/Store.ts"
import { LockShedding } from "../../../src/recipes/waiting/LockShedding.ts"

const timeoutMs = 5000

/** An answer takes `answerMs` for each of its `steps`, and then `workMs` of the process's time. */
const startProcess = (
  costs: { readonly workMs: number; answerMs: number; readonly steps?: number },
  timeout = timeoutMs,
  wait = 0
) => {
  const { world } = SimCluster.make({ nodes: 1, seed: 1 })
  const host = world.host("service")
  const shedding = new LockShedding()
  const seen = { entered: [] as Array<number>, refused: 0, underWay: 0, mostUnderWay: 0, longestWaitMs: 0, extraMs: 0 }
  const calls: Array<Fiber.Fiber<unknown>> = []
  const contend = Effect.fnUntraced(function*(n: number) {
    const since = yield* now
    const enter = Effect.gen(function*() {
      seen.entered.push(n)
      seen.longestWaitMs = Math.max(seen.longestWaitMs, (yield* now) - since)
      seen.mostUnderWay = Math.max(seen.mostUnderWay, ++seen.underWay)
      for (let i = 0; i < (costs.steps ?? 1); i++) yield* Effect.sleep(costs.answerMs)
      host.work(costs.workMs)
      seen.underWay--
    })
    const admitted = shedding.admit({ timeout, wait }, true, (ms) => {
      seen.extraMs = ms
      return enter
    })
    yield* Effect.catch(admitted, () => Effect.sync(() => seen.refused++))
  })
  const start = (count: number): void => {
    for (let i = 0; i < count; i++) calls.push(host.fork(contend(calls.length)))
  }
  /** Starts so many contenders every 20 ms, or as soon after that as the process has time. */
  const offer = (count: number, ms: number): void => {
    for (let at = 0; at < ms; at += 20) host.after(at, () => start(count))
    world.run(ms)
  }
  /** Keeps the process busy with other work, in turns of this length. */
  const occupy = (ms = 100) => host.fork(Effect.forever(Effect.delay(Effect.sync(() => host.work(ms)), 1)))
  offer(1, 1000)
  world.run(2000)
  return { calls, host, occupy, offer, seen, shedding, start, world }
}

/** From now on, the store answers one contender every 10 ms. */
const slowDown = (costs: object, world: { readonly now: number }): void => {
  let freeAt = 0
  Object.defineProperty(costs, "answerMs", { get: () => (freeAt = Math.max(freeAt, world.now) + 10) - world.now })
}

// fails-with: flood-of-locks-enters-at-once, new-lock-passes-the-window
it("a flood starts only about a second of work, in the order of its calls, and keeps the process at work", () => {
  const { calls, offer, seen, world } = startProcess({ workMs: 5, answerMs: 10 })
  offer(40, 10_000)
  world.run(timeoutMs)
  assert.isBelow(5 * seen.mostUnderWay, 1500)
  assert.isAbove(5 * seen.entered.length, 0.8 * 10_000)
  assert.deepStrictEqual(seen.entered, seen.entered.toSorted((a, b) => a - b))
  assert.strictEqual(seen.entered.length + seen.refused, calls.length)
})

// fails-with: flood-without-wait-is-never-shed
it("a flood without a limit on its wait is shed too, and each call ends within three timeouts", () => {
  const { calls, offer, seen, world } = startProcess({ workMs: 5, answerMs: 10 }, timeoutMs, Infinity)
  offer(20, 20_000)
  const [enteredBefore, open] = [seen.entered.length, calls.length - seen.entered.length - seen.refused]
  world.run(3 * timeoutMs)
  assert.isBelow(open, 3000)
  assert.isBelow(5 * seen.mostUnderWay, 1500)
  assert.isAbove(5 * enteredBefore, 0.8 * 20_000)
  assert.strictEqual(seen.entered.length + seen.refused, calls.length)
})

// fails-with: flood-with-a-short-timeout-is-never-shed
it.each([[500, Infinity], [1000, 500], [1000, Infinity]])(
  "a busy process sheds a flood with timeout %d and wait %d",
  (timeout, wait) => {
    const costs = { workMs: 0, answerMs: 10 }
    const { occupy, offer, seen, world } = startProcess(costs, timeout, wait)
    slowDown(costs, world)
    occupy(70)
    offer(6, 4000)
    assert.isBelow(seen.mostUnderWay, 200)
  }
)

// fails-with: open-window-passes-for-a-burst
it.each([0, Infinity])("a process that is busy now and then leaves no longer queue in a slow store (%d)", (wait) => {
  const measure = (pauseMs: number): number => {
    const costs = { workMs: 0, answerMs: 10 }
    const { host, offer, seen, world } = startProcess(costs, timeoutMs, wait)
    slowDown(costs, world)
    for (let at = 0; at < 8000; at += 2500) host.after(at + 300, () => host.work(pauseMs))
    offer(6, 8000)
    return seen.mostUnderWay
  }
  assert.isAtMost(measure(80), 1.1 * measure(0))
})

// fails-with: outage-passes-for-a-burst
it("a busy process sheds a flood without a limit on its wait if the store refuses everything", () => {
  const { host, occupy, shedding, world } = startProcess({ workMs: 0, answerMs: 10 })
  const refusal = new Overloaded({ message: "refused", retryAfterMs: 2000 })
  let admitted = 0
  const enter = Effect.gen(function*() {
    admitted++
    for (let attempt = 0; attempt < 7; attempt++) {
      shedding.noteFailure(refusal)
      yield* Effect.sleep(refusal.retryAfterMs)
    }
    return yield* refusal
  })
  const contend = Effect.ignore(shedding.admit({ timeout: timeoutMs, wait: Infinity }, true, () => enter))
  occupy(70)
  for (let at = 0; at < 10_000; at += 5) host.after(at, () => host.fork(contend))
  world.run(10_000)
  assert.isBelow(admitted, 1000)
})

// fails-with: one-refusal-sheds-a-burst-of-locks
it("one refusal by the store does not turn a busy process's burst into a flood", () => {
  const { calls, offer, seen, shedding, world } = startProcess({ workMs: 8, answerMs: 10 }, timeoutMs, Infinity)
  offer(5, 2500)
  shedding.noteFailure(new Overloaded({ message: "refused", retryAfterMs: 2000 }))
  offer(5, 1500)
  world.run(3 * timeoutMs)
  assert.strictEqual(seen.entered.length, calls.length)
})

// fails-with: short-wait-gets-no-patience
it.each([0, 2000])("a burst of eight seconds' work enters although its wait is %d ms", (wait) => {
  const { calls, offer, seen, world } = startProcess({ workMs: 8, answerMs: 10 }, timeoutMs, wait)
  offer(7, 3000)
  world.run(2 * timeoutMs)
  assert.strictEqual(seen.entered.length, calls.length)
  assert.isAtLeast(seen.extraMs, 0.8 * timeoutMs)
})

// fails-with: short-wait-doubles-the-timeout
it("the deadline of a contender that is not held back moves only by its wait", () => {
  const { host, seen, start, world } = startProcess({ workMs: 0, answerMs: 300 }, timeoutMs, 100)
  start(40)
  host.after(50, () => host.work(100))
  host.after(500, () => start(1))
  world.run(1000)
  assert.strictEqual(seen.extraMs, 100)
})

// fails-with: long-turn-ends-the-patience
it("a contender may use its wait only in a busy process, also after a turn of over a second", () => {
  const { host, seen, start, world } = startProcess({ workMs: 0, answerMs: 3000 }, timeoutMs, Infinity)
  start(40)
  world.run(100)
  assert.strictEqual(seen.extraMs, 0)
  host.after(0, () => host.work(100))
  host.after(203, () => host.work(1500))
  host.after(204, () => start(1))
  world.run(2000)
  assert.strictEqual(seen.extraMs, 2 * timeoutMs)
})

// fails-with: slow-disk-closes-the-entry-window
it("no contender waits behind a disk that has become slow", () => {
  const costs = { workMs: 0, answerMs: 10 }
  const { offer, seen } = startProcess(costs)
  costs.answerMs = 1500
  offer(10, 10_000)
  assert.deepStrictEqual([seen.longestWaitMs, seen.refused], [0, 0])
})

// fails-with: entry-window-never-grows
it("a process that is busy with other work still takes all its locks", () => {
  const { calls, occupy, offer, seen, world } = startProcess({ workMs: 0, answerMs: 150 })
  occupy()
  offer(20, 10_000)
  world.run(1000)
  assert.strictEqual(seen.entered.length, calls.length)
})

// fails-with: blocked-loop-closes-the-entry-window
it.each([250, 400])("a burst over several turns enters although other work blocks each turn for %d ms", (ms) => {
  const { calls, occupy, offer, seen, world } = startProcess({ workMs: 0.3, answerMs: 2, steps: 5 })
  occupy(ms)
  offer(8, 5 * ms)
  world.run(timeoutMs)
  assert.strictEqual(seen.entered.length, calls.length)
  assert.isBelow(seen.longestWaitMs, timeoutMs - 6 * ms)
})

// fails-with: outage-closes-the-entry-window
it("in an outage, a busy process lets all contenders try", () => {
  const costs = { workMs: 0, answerMs: 10 }
  const { calls, occupy, offer, seen, world } = startProcess(costs)
  costs.answerMs = 4500
  occupy()
  offer(2, 3000)
  world.run(500)
  assert.strictEqual(seen.entered.length, calls.length)
})

// fails-with: one-pause-closes-the-entry-window
it.each([0, Infinity])("one pause of the process holds back no contender with a short timeout (wait %d)", (wait) => {
  const { host, offer, seen } = startProcess({ workMs: 0, answerMs: 300 }, 1000, wait)
  host.after(200, () => host.work(100))
  offer(5, 1000)
  assert.strictEqual(seen.longestWaitMs, 0)
})

// fails-with: entry-window-refuses-all-at-once, interrupted-lock-keeps-its-room
it("behind rare answers, waiting contenders are refused in portions and in time, and interrupted ones leave", () => {
  const costs = { workMs: 0, answerMs: 10 }
  const { calls, occupy, seen, start, world } = startProcess(costs)
  costs.answerMs = 2000
  occupy()
  start(32)
  world.run(500)
  start(500)
  for (let at = 0; at < 2 * timeoutMs; at += 10) {
    const before = seen.refused
    world.run(10)
    assert.isAtMost(seen.refused - before, 64)
  }
  assert.isAbove(seen.refused, 300)
  assert.strictEqual(seen.entered.length + seen.refused, calls.length)
  world.run(5000)
  start(32)
  world.run(500)
  start(100)
  for (const call of calls) call.interruptUnsafe()
  world.run(500)
  seen.entered.length = 0
  start(32)
  assert.lengthOf(seen.entered, 32)
})

// fails-with: election-lets-the-flood-enter, early-election-lets-the-flood-enter
it.each([4000, 6000])("an outage after %d ms of a flood does not let the flood enter", (ms) => {
  const costs = { workMs: 5, answerMs: 10 }
  const { occupy, offer, seen } = startProcess(costs)
  offer(20, ms)
  costs.answerMs = 60_000
  occupy()
  offer(20, 2000)
  const before = seen.underWay
  offer(20, 8000)
  assert.strictEqual(seen.underWay, before)
})

// fails-with: busy-process-refuses-each-second
it("a busy process delays thousands of refusals for half of their timeout, so that retries leave it time", () => {
  const { calls, occupy, offer, start, world } = startProcess({ workMs: 5, answerMs: 10 })
  offer(20, 4000)
  occupy()
  offer(20, 1000)
  start(3000)
  const countOpen = (): number => calls.slice(-2000).filter((call) => call.pollUnsafe() === undefined).length
  world.run(2000)
  assert.strictEqual(countOpen(), 2000)
  world.run(1000)
  assert.strictEqual(countOpen(), 0)
})
