/** Keep-alives that wait for a leader that does not answer yet. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Latch } from "effect"
import { TestClock } from "effect/testing"
import { type LeaseId, maxLeasesAtOnce } from "../../src/domain/Lease.ts"
import { LeaseQuestions, maxWaitingLeases, unanswered } from "../../src/recipes/KeepAliveBatch.ts"

const lease = 7 as LeaseId

const answeredAfter = (latch: Latch.Latch) =>
  new LeaseQuestions({ now: () => 0, patience: 1000, ask: (leases) => Effect.as(latch.await, leases.map(() => 3000)) })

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
      const questions = new LeaseQuestions({
        now: () => 0,
        patience: 1000,
        ask: (leases, ms) => ms < 50 ? Effect.fail(unanswered()) : Effect.succeed(leases.map(() => 3000))
      })
      yield* begin(questions.ask(lease, 1))
      const patient = yield* begin(questions.ask(lease, 5000))
      yield* TestClock.adjust(100)
      assert.deepStrictEqual(patient.pollUnsafe(), Exit.succeed(3000))
    }))
})
