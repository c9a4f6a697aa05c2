/** Keep-alives that wait for a leader that does not answer yet. */
import { SimWorld } from "@distkv/simulator/internal"
import { tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Latch, Scheduler } from "effect"
import { TestClock } from "effect/testing"
import { NoLeader } from "../../src/DistKvError.ts"
import { type LeaseId, maxLeasesAtOnce } from "../../src/domain/Lease.ts"
import { KeepAliveBatch, maxWaitingLeases, unanswered } from "../../src/recipes/leases/KeepAliveBatch.ts"

const lease = 7 as LeaseId

const answeredAfter = (latch: Latch.Latch) =>
  new KeepAliveBatch({ now: () => 0, patience: 1000, ask: (leases) => Effect.as(latch.await, leases.map(() => 3000)) })

const begin = <A, E>(call: Effect.Effect<A, E>) => Effect.forkChild(call, { startImmediately: true })

describe("waiting keep-alives", () => {
  it.effect("are limited, and make room once they are answered", () =>
    Effect.gen(function*() {
      const leader = yield* Latch.make()
      const questions = answeredAfter(leader)
      const call = begin(questions.askAll(Array.from({ length: maxLeasesAtOnce }, () => lease), 5000))
      const waiting = yield* Effect.replicateEffect(call, maxWaitingLeases / maxLeasesAtOnce)
      assert.strictEqual((yield* Effect.flip(questions.ask(lease, 5000)))._tag, "Overloaded")
      yield* leader.open
      yield* Fiber.joinAll(waiting)
      assert.strictEqual(yield* questions.ask(lease, 5000), 3000)
    }))

  it.effect("keep a short deadline behind a call with a long one", () =>
    Effect.gen(function*() {
      const leader = yield* Latch.make()
      const questions = answeredAfter(leader)
      const patient = yield* begin(questions.ask(lease, 5000))
      yield* TestClock.adjust(10)
      const hasty = yield* begin(Effect.map(Effect.flip(questions.ask(lease, 100)), ({ _tag }) => _tag))
      yield* TestClock.adjust(99)
      assert.isUndefined(hasty.pollUnsafe())
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(hasty.pollUnsafe(), Exit.succeed("DeadlineExceeded"))
      yield* leader.open
      assert.strictEqual(yield* Fiber.join(patient), 3000)
    }))

  it.effect("are answered beside a call whose deadline is too short for any answer", () =>
    Effect.gen(function*() {
      const questions = new KeepAliveBatch({
        now: () => 0,
        patience: 1000,
        ask: (leases, ms) => ms < 50 ? Effect.fail(unanswered()) : Effect.succeed(leases.map(() => 3000))
      })
      yield* begin(questions.ask(lease, 1))
      const patient = yield* begin(questions.ask(lease, 5000))
      yield* TestClock.adjust(100)
      assert.deepStrictEqual(patient.pollUnsafe(), Exit.succeed(3000))
    }))

  it.effect("are answered after a caller was interrupted at any step", () =>
    Effect.gen(function*() {
      const batch = answeredAfter(yield* Latch.make(true))
      for (let steps = 0; steps < 20; steps++) {
        const caller = Effect.andThen(Effect.replicateEffect(Effect.sync(() => 0), steps), batch.ask(lease, 5000))
        for (let budget = 5; budget < 30; budget++) {
          yield* Fiber.interrupt(yield* Effect.provideService(begin(caller), Scheduler.MaxOpsBeforeYield, budget))
          const next = yield* begin(batch.ask(lease, 5000))
          for (let i = 0; i < 50 && next.pollUnsafe() === undefined; i++) yield* TestClock.adjust(1)
          assert.deepStrictEqual(next.pollUnsafe(), Exit.succeed(3000))
        }
      }
    }))
})

// fails-with: keep-alive-worker-awaits-a-turn, keep-alive-attempt-awaits-a-turn
it.effect("the first keep-alive is sent in the turn of its call, and those beside it share the next attempt", () =>
  Effect.gen(function*() {
    const leader = yield* Latch.make()
    const sizes: Array<number> = []
    const batch = new KeepAliveBatch({
      now: () => 0,
      patience: 1000,
      ask: (leases) => {
        sizes.push(leases.length)
        return Effect.as(leader.await, leases.map(() => 3000))
      }
    })
    const first = yield* begin(batch.ask(lease, 5000))
    assert.deepStrictEqual(sizes, [1])
    const others = yield* Effect.replicateEffect(begin(batch.ask(lease, 5000)), 99)
    yield* leader.open
    yield* Fiber.joinAll([first, ...others])
    assert.deepStrictEqual(sizes, [1, 99])
  }))

describe("an attempt", () => {
  /** Each attempt is answered after the time that `answerMs` gives for its number, unless its timeout is shorter. */
  const withAnswers = (answerMs: (attempt: number) => number) => {
    const world = new SimWorld({ seed: 1 })
    const counts = { attempts: 0, running: 0, mostRunning: 0 }
    const batch = new KeepAliveBatch({
      now: () => world.now,
      patience: 1000,
      ask: (leases, timeout) => {
        const ms = answerMs(counts.attempts++)
        counts.mostRunning = Math.max(counts.mostRunning, ++counts.running)
        const answer = ms <= timeout
          ? Effect.succeed(leases.map(() => 3000))
          : Effect.fail(new NoLeader({ message: "" }))
        return Effect.ensuring(Effect.delay(answer, Math.min(ms, timeout)), Effect.sync(() => counts.running--))
      }
    })
    /** The fiber returns the outcome and its time. */
    const start = (timeout: number) =>
      world.root.fork(
        Effect.map(Effect.exit(batch.ask(lease, timeout)), (exit) => [tagOf(exit), Math.round(world.now)])
      )
    return { counts, start, world }
  }

  it.each([[1700, 2000], [45_000, 60_000]])("may take %i ms of its caller's %i", (ms, timeout) => {
    const { counts, start, world } = withAnswers(() => ms)
    const call = start(timeout)
    world.run(ms + 1000)
    assert.deepStrictEqual([call.pollUnsafe(), counts.running], [Exit.succeed(["success", ms]), 0])
  })

  it.each([[10_000, 1005], [400, 105]])(
    "that is lost is repeated: within %i ms, the answer comes at %i",
    (timeout, at) => {
      const { start, world } = withAnswers((attempt) => attempt === 0 ? Infinity : 5)
      const call = start(timeout)
      world.run(2000)
      assert.deepStrictEqual(call.pollUnsafe(), Exit.succeed(["success", at]))
    }
  )

  it("overlaps only a few others, and each call ends at its own deadline", () => {
    const { counts, start, world } = withAnswers(() => Infinity)
    const calls = [start(60_000), start(1800)]
    world.run(61_000)
    const ends = [Exit.succeed(["NoLeader", 60_000]), Exit.succeed(["NoLeader", 1800])]
    assert.deepStrictEqual([calls.map((call) => call.pollUnsafe()), counts.mostRunning], [ends, 33])
  })

  it("ends with its last caller", () => {
    const { counts, start, world } = withAnswers(() => Infinity)
    const call = start(30_000)
    world.run(10)
    call.interruptUnsafe()
    world.run(100)
    assert.deepStrictEqual([counts.attempts, counts.running], [1, 0])
  })

  it("that dies fails its own calls only", () => {
    const { start, world } = withAnswers((attempt) => attempt === 0 ? assert.fail("broken") : 5)
    const first = start(5000)
    world.run(10)
    const second = start(5000)
    world.run(10)
    assert.deepStrictEqual(first.pollUnsafe(), Exit.succeed(["AssertionError: broken", 0]))
    assert.deepStrictEqual(second.pollUnsafe(), Exit.succeed(["success", 15]))
  })
})
