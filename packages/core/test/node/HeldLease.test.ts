/** The scoped lease, when its calls are slow, fail or are interrupted. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import type { GrantOptions, Leases } from "../../src/DistKv.ts"
import { LeaseNotFound, NoLeader, OutcomeUnknown, Shutdown, type WriteError } from "../../src/DistKvError.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import type { Revision } from "../../src/domain/Position.ts"
import { leaseOver } from "../../src/recipes/leases/HeldLease.ts"

const lease = { id: 7 as LeaseId, ttl: 3000 }

const store = (grantMs: number, renewal: ReturnType<Leases["keepAlive"]> = Effect.succeed(lease)) => {
  const revoked: Array<number> = []
  const hold = leaseOver({
    grant: () => Effect.as(Effect.sleep(grantMs), lease),
    keepAlive: () => renewal,
    revoke: (id) => Effect.sync(() => ({ revision: revoked.push(id) as Revision, deleted: 0 }))
  })
  return { hold, revoked }
}

/** True if the effect has ended, and its scope is closed, after ten seconds. */
const ends = Effect.fnUntraced(function*<A, E, R>(effect: Effect.Effect<A, E, R>) {
  const fiber = yield* Effect.forkChild(Effect.scoped(effect))
  yield* TestClock.adjust(10_000)
  if (fiber.pollUnsafe() === undefined) return false
  return yield* Effect.as(Fiber.join(fiber), true)
})

describe("a held lease", () => {
  it.effect("is kept alive at once after a slow grant", () =>
    Effect.gen(function*() {
      assert.isFalse(yield* ends(Effect.flatMap(store(2500).hold(lease), ({ lost }) => lost)))
    }))

  it.effect("counts its time from when a keep-alive was sent", () =>
    Effect.gen(function*() {
      const replies = [Effect.as(Effect.sleep(400), lease)]
      const { hold } = store(1, Effect.suspend(() => replies.pop() ?? Effect.never))
      const holder = yield* Effect.forkChild(Effect.flatMap(hold(lease), ({ lost }) => lost))
      yield* TestClock.adjust(3900)
      assert.isUndefined(holder.pollUnsafe())
      yield* TestClock.adjust(200)
      assert.isDefined(holder.pollUnsafe())
    }))

  it.effect("is lost when its scope closes", () =>
    Effect.gen(function*() {
      assert.isTrue(yield* ends(Effect.flatMap(Effect.scoped(store(1).hold(lease)), ({ lost }) => lost)))
    }))

  it.effect("is revoked if its grant is interrupted, but does not wait long for that", () =>
    Effect.gen(function*() {
      for (const [grantMs, expected] of [[500, [7]], [60_000, []]] as const) {
        const { hold, revoked } = store(grantMs)
        assert.isTrue(yield* ends(Effect.timeoutOption(hold(lease), 100)))
        assert.deepStrictEqual(revoked, [...expected])
      }
    }))

  it.effect("is revoked after a grant that takes longer than the wait for it", () =>
    Effect.gen(function*() {
      const { hold, revoked } = store(4000)
      assert.isTrue(yield* ends(Effect.timeoutOption(hold({ ttl: 30_000 }), 100)))
      assert.deepStrictEqual(revoked, [7])
    }))

  it.effect("is revoked again after a failure, unless its id was chosen and may be another's by now", () =>
    Effect.gen(function*() {
      const [unknown, noLeader] = [new OutcomeUnknown({ message: "" }), new NoLeader({ message: "" })]
      const attemptsOf = Effect.fnUntraced(function*(options: GrantOptions, errors: ReadonlyArray<WriteError>) {
        let attempts = 0
        const hold = leaseOver({
          grant: () => Effect.succeed(lease),
          keepAlive: () => Effect.succeed(lease),
          revoke: () => Effect.suspend(() => Effect.fail(errors[attempts++] ?? new LeaseNotFound({ lease: lease.id })))
        })
        assert.isTrue(yield* ends(hold(options)))
        return attempts
      })
      const outage = Array.from({ length: 9 }, () => noLeader)
      assert.strictEqual(yield* attemptsOf({ ttl: 3000 }, [unknown, ...outage]), 11)
      assert.strictEqual(yield* attemptsOf({ ttl: 3000 }, [noLeader, new Shutdown()]), 2)
      assert.strictEqual(yield* attemptsOf(lease, [noLeader, unknown]), 2)
      assert.strictEqual(yield* attemptsOf(lease, outage), 6)
    }))

  it.effect("is not revoked once it is lost, if its id was chosen and may be another's by now", () =>
    Effect.gen(function*() {
      for (const renewal of [Effect.never, Effect.fail(new LeaseNotFound({ lease: lease.id }))]) {
        const { hold, revoked } = store(1, renewal)
        assert.isTrue(yield* ends(Effect.flatMap(hold(lease), ({ lost }) => lost)))
        assert.deepStrictEqual(revoked, [])
        yield* ends(Effect.flatMap(hold({ ttl: lease.ttl }), ({ lost }) => lost))
        assert.deepStrictEqual(revoked, [7])
      }
    }))
})
