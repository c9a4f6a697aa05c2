import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber } from "effect"
import { commandKind } from "../../src/domain/Command.ts"
import type { LogEntry } from "../../src/domain/LogEntry.ts"
import type { LogIndex, Term } from "../../src/domain/Position.ts"
import * as Committer from "../../src/node/Committer.ts"
import { LogStore } from "../../src/ports/LogStore.ts"
import type { Persisted } from "../../src/raft/roles/NodeMessage.ts"

const limit = Duration.seconds(10)
const stepBytes = 2000
const noHardState = { hardState: { term: 1 as Term, votedFor: null }, entries: [] }

const entryOf = (index: number, bytes: number): LogEntry => ({
  term: 1 as Term,
  index: index as LogIndex,
  kind: commandKind.Put,
  record: new Uint8Array(bytes)
})

/** A clock that stands still until it is told, and wakes a sleeper only when its turn comes. */
class HandClock {
  private ms = 0
  private readonly sleepers: Array<() => void> = []

  readonly clock: Clock.Clock = {
    currentTimeMillisUnsafe: () => this.ms,
    currentTimeMillis: Effect.sync(() => this.ms),
    currentTimeNanosUnsafe: () => BigInt(this.ms) * 1_000_000n,
    currentTimeNanos: Effect.sync(() => BigInt(this.ms) * 1_000_000n),
    monotonicTimeNanosUnsafe: () => BigInt(this.ms) * 1_000_000n,
    monotonicTimeNanos: Effect.sync(() => BigInt(this.ms) * 1_000_000n),
    sleep: () => Effect.callback((resume) => void this.sleepers.push(() => resume(Effect.void)))
  }

  /** So much time passes, then everyone who sleeps wakes once, as after the process was stopped. */
  pass(ms: number): Effect.Effect<void> {
    return Effect.andThen(
      Effect.sync(() => {
        this.ms += ms
        for (const wake of this.sleepers.splice(0)) wake()
      }),
      settled
    )
  }
}

/** Every fiber that can go on has done so. */
const settled = Effect.forEach(Array.from({ length: 5 }), () => Effect.yieldNow, { discard: true })

/** A committer whose store finishes a write when told, and not before. */
const make = Effect.gen(function*() {
  const finish: Array<() => void> = []
  const persisted: Array<Persisted> = []
  const store = LogStore.of({
    recover: Effect.die("not asked for"),
    saveIdentity: () => Effect.die("not asked for"),
    write: () => Effect.callback((resume) => void finish.push(() => resume(Effect.void))),
    compact: () => Effect.die("not asked for"),
    read: () => Effect.succeed([]),
    spaceLeft: Effect.succeed(null)
  })
  const hand = new HandClock()
  const committer = yield* Committer.make(limit, { stepBytes, quickMs: 300 }, (one) => persisted.push(one), () => {})
    .pipe(
      Effect.provideService(LogStore, store),
      Effect.provideService(Clock.Clock, hand.clock)
    )
  yield* Effect.forkScoped(committer.run)
  const watch = yield* Effect.forkScoped(Effect.provideService(committer.watch, Clock.Clock, hand.clock))
  // A write cannot be interrupted: what is still under way has to end before the committer can.
  yield* Effect.addFinalizer(() => Effect.sync(() => finish.forEach((end) => end())))
  yield* settled
  return { committer, finish, hand, persisted, watch }
})

describe("Committer", () => {
  it.effect("gives a commit up that was found under way for its whole time", () =>
    Effect.gen(function*() {
      const { committer, hand, watch } = yield* make
      committer.submit(1, noHardState)
      yield* settled
      yield* hand.pass(1000)
      for (let turn = 0; turn < 99; turn++) yield* hand.pass(100)
      assert.isUndefined(watch.pollUnsafe())
      yield* hand.pass(100)
      const error = yield* Effect.flip(Fiber.join(watch))
      assert.match(error.message, /a log commit has taken more than 10000 ms/)
    }))

  it.effect("gives a commit many turns of an event loop that is blocked in each", () =>
    Effect.gen(function*() {
      const { committer, hand, watch } = yield* make
      committer.submit(1, noHardState)
      yield* settled
      for (let turn = 0; turn < 50; turn++) yield* hand.pass(2000)
      assert.isUndefined(watch.pollUnsafe())
    }))

  it.effect("goes on after the process was stopped in the middle of a commit, however long", () =>
    Effect.gen(function*() {
      const { committer, finish, hand, persisted, watch } = yield* make
      committer.submit(1, noHardState)
      yield* settled
      yield* hand.pass(3_600_000)
      assert.isUndefined(watch.pollUnsafe())
      finish[0]?.()
      yield* settled
      assert.deepStrictEqual(persisted, [{
        _tag: "Persisted",
        number: 1,
        hardState: noHardState.hardState,
        last: null
      }])
      for (let look = 0; look < 120; look++) yield* hand.pass(1000)
      assert.isUndefined(watch.pollUnsafe())
    }))

  it.effect("writes what waits at once, up to a bound, and names a write when all of it is durable", () =>
    Effect.gen(function*() {
      const { committer, finish, hand, persisted } = yield* make
      committer.submit(1, noHardState)
      yield* settled
      // While the first is under way: three that fit together, and one that has to be written in three steps.
      committer.submit(2, { hardState: null, entries: [entryOf(1, 700)] })
      committer.submit(3, { hardState: null, entries: [entryOf(2, 700)] })
      committer.submit(4, { hardState: null, entries: [entryOf(3, 600)] })
      const entries = [entryOf(4, 900), entryOf(5, 900), entryOf(6, 3000), entryOf(7, 1)]
      committer.submit(5, { hardState: { term: 2 as Term, votedFor: null }, entries })
      for (let i = 0; i < 5; i++) {
        yield* hand.pass(300)
        finish[i]?.()
        yield* settled
      }
      const seen = persisted.map(({ hardState, last, number }) => [number, last?.index, hardState?.term])
      assert.deepStrictEqual(seen, [
        [1, undefined, 1],
        [4, 3, undefined],
        [4, 5, 2],
        [4, 6, undefined],
        [5, 7, undefined]
      ])
    }))

  it.effect.each([
    { entries: 20, firstMs: 300, ms: 10, ends: [2, 10, 18, 20] },
    { entries: 20, firstMs: 300, ms: 150, ends: [2, 6, 14, 20] },
    { entries: 8, firstMs: 300, ms: 400, ends: [2, 4, 6, 8] },
    { entries: 4, firstMs: 10, ms: 10, ends: [2, 4] }
  ])(
    "writes $entries half steps in commits that end at $ends, if each takes $ms ms",
    ({ ends, entries, firstMs, ms }) =>
      Effect.gen(function*() {
        const { committer, finish, hand, persisted } = yield* make
        committer.submit(1, { hardState: null, entries: [entryOf(0, stepBytes)] })
        yield* settled
        for (let i = 1; i <= entries; i++) committer.submit(i + 1, { hardState: null, entries: [entryOf(i, 1000)] })
        for (let i = 0; i < finish.length; i++) {
          yield* hand.pass(i === 0 ? firstMs : ms)
          finish[i]?.()
          yield* settled
        }
        assert.deepStrictEqual(persisted.map(({ last }) => Number(last?.index)), [0, ...ends])
      })
  )

  it.effect("does not add up commits that follow each other without a pause", () =>
    Effect.gen(function*() {
      const { committer, finish, hand, watch } = yield* make
      committer.submit(1, noHardState)
      for (let number = 2; number < 30; number++) {
        yield* settled
        committer.submit(number, noHardState)
        yield* hand.pass(1000)
        finish[number - 2]?.()
      }
      assert.isUndefined(watch.pollUnsafe())
    }))
})
