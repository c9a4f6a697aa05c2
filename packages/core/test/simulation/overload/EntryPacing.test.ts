/** A flood of locks in one process. The store refuses each for good, so that nothing is left to release. */
import { StorageFull } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Latch } from "effect"
import { TestClock } from "effect/testing"
import { locksOver } from "../../../src/recipes/Locks.ts"
import { Queues } from "../../../src/recipes/Queues.ts"
import { now, type Store } from "../../../src/recipes/Store.ts"

/** The store answers no txn until `answers` opens. Each lock takes `workMs` of the process's time as it begins. */
const makeProcess = Effect.fnUntraced(function*(workMs: number = 0) {
  const answers = Latch.makeUnsafe()
  yield* Effect.addFinalizer(() => answers.open)
  const began: Array<{ readonly name: number; readonly deadline: number }> = []
  const clock = yield* TestClock.testClockWith(Effect.succeed)
  let workedMs = 0
  const monotonicTimeNanosUnsafe = (): bigint => BigInt(workedMs) * 1_000_000n
  const txn = (body: unknown, { timeout }: { readonly timeout: number }) =>
    Effect.flatMap(now, (at) => {
      began.push({ name: Number(/lock\/(\d+)/.exec(JSON.stringify(body))![1]), deadline: at + timeout })
      workedMs += workMs
      return Effect.andThen(answers.await, new StorageFull({ message: "full" }))
    })
  const list = () => Effect.succeed({ entries: [], revision: 1, more: false })
  const locks = locksOver(new Queues({ txn, list, stopped: Effect.never } as unknown as Store))
  const calledAt: Array<number> = []
  const start = (kind: "withLock" | "tryLock", timeout: number) => {
    const name = String(calledAt.push(workedMs) - 1)
    const call: Effect.Effect<unknown, { readonly _tag: string }> = kind === "withLock"
      ? locks.withLock(name, { timeout })(Effect.void)
      : Effect.scoped(locks.tryLock(name, { timeout }))
    return Effect.zipWith(Effect.flip(call), now, ({ _tag }, at) => ({ tag: _tag, at })).pipe(
      Effect.provideService(Clock.Clock, { ...clock, monotonicTimeNanosUnsafe }),
      Effect.forkChild({ startImmediately: true })
    )
  }
  const flood = (length: number, timeout: number = 5000, kind: "withLock" | "tryLock" = "withLock") =>
    Effect.forEach(Array.from({ length }), () => start(kind, timeout))
  /** Returns how many locks began in each turn. */
  const runTurns = (length: number) =>
    Effect.forEach(Array.from({ length }), () => {
      const before = began.length
      return Effect.map(Effect.yieldNow, () => began.length - before)
    })
  return { answers, began, calledAt, flood, runTurns }
})

// fails-with: flood-of-locks-begins-in-one-turn, new-lock-passes-the-paced
it.effect.each(["withLock", "tryLock"] as const)(
  "%s begins a burst at once, and a flood in portions and in order, although the store does not answer",
  (kind) =>
    Effect.gen(function*() {
      const { answers, began, flood, runTurns } = yield* makeProcess()
      const calls = yield* flood(1200, 5000, kind)
      assert.lengthOf(began, 1000)
      assert.deepStrictEqual(yield* runTurns(2), [64, 64])
      answers.openUnsafe()
      yield* Fiber.await(calls[1127]!)
      calls.push(...yield* flood(1, 5000, kind))
      yield* Fiber.joinAll(calls)
      assert.deepStrictEqual(began.map(({ name }) => name), calls.map((_, i) => i))
      // The flood is over, so nothing waits any more.
      yield* flood(1, 5000, kind)
      assert.lengthOf(began, 1202)
    })
)

// fails-with: paced-locks-never-fail, pacing-prolongs-the-timeout
it.effect("paced locks keep their deadlines, also behind others with more time, and interrupted ones leave", () =>
  Effect.gen(function*() {
    const { answers, began, calledAt, flood, runTurns } = yield* makeProcess(1)
    const burst = yield* flood(1000)
    const [patient, interrupted, hurried] = [yield* flood(2000, 60_000), yield* flood(1), yield* flood(1, 1000)]
    yield* Fiber.interruptAll(interrupted)
    yield* runTurns(40)
    const { at, tag } = yield* Fiber.join(hurried[0]!)
    assert.strictEqual(tag, "DeadlineExceeded")
    assert.isAtMost(at, calledAt.at(-1)! + 1000)
    assert.lengthOf(began, 3000)
    assert.strictEqual(began.at(-1)!.deadline, calledAt[2999]! + 60_000)
    answers.openUnsafe()
    yield* Fiber.joinAll([...burst, ...patient])
  }))
