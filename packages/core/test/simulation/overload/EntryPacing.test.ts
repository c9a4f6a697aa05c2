/** A flood of locks in one process. The store refuses each for good, so that nothing is left to release. */
import { StorageFull } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Latch, Logger } from "effect"
import { locksOver } from "../../../src/recipes/Locks.ts"
import { Queues } from "../../../src/recipes/Queues.ts"
import type { Store } from "../../../src/recipes/Store.ts"

type Kind = "withLock" | "tryLock"

/** Each lock takes `workMs` of the process's time as it begins. The store answers only when a latch opens. */
const makeProcess = Effect.fnUntraced(function*(kind: Kind, workMs: number = 1) {
  const [firstAnswer, answers] = [Latch.makeUnsafe(), Latch.makeUnsafe()]
  yield* Effect.addFinalizer(() => Effect.andThen(firstAnswer.open, answers.open))
  const began: Array<{ readonly name: number; readonly deadline: number }> = []
  const calledAt: Array<number> = []
  let at = 0
  const clock = { ...yield* Clock.Clock, monotonicTimeNanosUnsafe: (): bigint => BigInt(at * 1e6) }
  const serve = (request: unknown, timeout: number) =>
    Effect.suspend(() => {
      const count = began.push({
        name: Number(/lock\/(\d+)/.exec(JSON.stringify(request))![1]),
        deadline: at + timeout
      })
      at += workMs
      return Effect.andThen((count === 1 ? firstAnswer : answers).await, new StorageFull({ message: "full" }))
    })
  const txn = (body: unknown, { timeout }: { readonly timeout: number }) => serve(body, timeout)
  const list = (range: { readonly timeout: number }) => serve(range, range.timeout)
  const locks = locksOver(new Queues({ txn, list, stopped: Effect.never } as unknown as Store))
  const start = (timeout: number) => {
    const name = String(calledAt.push(at) - 1)
    const call: Effect.Effect<unknown, { readonly _tag: string }> = kind === "withLock"
      ? locks.withLock(name, { timeout })(Effect.void)
      : Effect.scoped(locks.tryLock(name, { timeout }))
    return Effect.map(Effect.flip(call), ({ _tag }) => ({ tag: _tag, at })).pipe(
      Effect.provideService(Clock.Clock, clock),
      Effect.forkChild({ startImmediately: true })
    )
  }
  const flood = (length: number, timeout: number = 5000) => Effect.forEach(Array.from({ length }), () => start(timeout))
  /** Returns how many locks began in each turn. */
  const runTurns = (length: number) =>
    Effect.forEach(Array.from({ length }), () => {
      const before = began.length
      return Effect.map(Effect.yieldNow, () => began.length - before)
    })
  const answerLate = Effect.andThen(Effect.sync(() => at += 500), Effect.andThen(firstAnswer.open, runTurns(2)))
  return { answerLate, answers, began, calledAt, flood, runTurns }
})

// fails-with: flood-of-locks-begins-in-one-turn, new-lock-passes-the-paced, burst-of-locks-is-paced
it.effect.each(["withLock", "tryLock"] as const)(
  "%s begins a burst at once, and after a late answer further locks in portions and in order",
  (kind) =>
    Effect.gen(function*() {
      const { answerLate, answers, began, flood, runTurns } = yield* makeProcess(kind)
      const calls = yield* flood(3000)
      assert.lengthOf(began, 3000)
      yield* answerLate
      calls.push(...yield* flood(300))
      assert.deepStrictEqual(yield* runTurns(2), [64, 64])
      answers.openUnsafe()
      yield* Fiber.await(calls[2999]!)
      assert.isBelow(began.length, 3300)
      calls.push(...yield* flood(1))
      yield* Fiber.joinAll(calls)
      assert.deepStrictEqual(began.map(({ name }) => name), calls.map((_, i) => i))
      // The flood is over, so nothing waits any more.
      yield* flood(1)
      assert.lengthOf(began, 3302)
    })
)

// fails-with: late-answers-are-never-forgotten
it.effect("a burst is not paced once all late locks have ended", () =>
  Effect.gen(function*() {
    const { answerLate, answers, began, flood } = yield* makeProcess("withLock")
    const calls = yield* flood(1001)
    yield* Effect.andThen(answerLate, answers.open)
    yield* Effect.andThen(Fiber.joinAll(calls), answers.close)
    const before = began.length
    yield* flood(3000)
    assert.strictEqual(began.length - before, 3000)
  }))

// fails-with: fast-process-begins-few-locks
it.effect("a fast process begins more locks in a turn", () =>
  Effect.gen(function*() {
    const { answerLate, flood, runTurns } = yield* makeProcess("withLock", 0.125)
    yield* Effect.andThen(flood(1001), answerLate)
    yield* flood(450)
    assert.strictEqual(Math.max(...yield* runTurns(3)), 200)
  }))

// fails-with: paced-locks-never-fail, pacing-prolongs-the-timeout
it.effect("paced locks keep their deadlines, also behind others with more time, and interrupted ones leave", () =>
  Effect.gen(function*() {
    const { answerLate, began, calledAt, flood, runTurns } = yield* makeProcess("withLock")
    yield* Effect.andThen(flood(1001), answerLate)
    yield* flood(2000, 60_000)
    const [interrupted, hurried] = [yield* flood(1), yield* flood(1, 1000)]
    yield* Fiber.interruptAll(interrupted)
    yield* runTurns(40)
    assert.lengthOf(began, 3001)
    const { at, tag } = yield* Fiber.join(hurried[0]!)
    assert.strictEqual(tag, "Overloaded")
    assert.isAtMost(at, calledAt.at(-1)! + 1000)
    assert.strictEqual(began.at(-1)!.deadline, calledAt[3000]! + 60_000)
  }))

// fails-with: throwing-caller-ends-the-pacing
it.effect("a caller whose callback throws is logged, and holds up no other lock", () => {
  const logs: Array<unknown> = []
  return Effect.gen(function*() {
    const { answerLate, began, flood, runTurns } = yield* makeProcess("withLock")
    yield* Effect.andThen(flood(1001), answerLate)
    yield* flood(70)
    const [hurried] = yield* flood(1, 1)
    hurried!.addObserver(() => {
      throw new Error("a bug")
    })
    yield* flood(70)
    yield* runTurns(10)
    assert.deepStrictEqual([began.length, logs], [1141, [["the caller of a lock has thrown"]]])
  }).pipe(Effect.provideService(Logger.CurrentLoggers, new Set([Logger.make(({ message }) => logs.push(message))])))
})
