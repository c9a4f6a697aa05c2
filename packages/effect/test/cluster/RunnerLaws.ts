/** The laws of `RunnerStorage`. Effect's memory Layer grants everything, so they do not run on it. */
import { type DistKv, LeaseId, LeaseNotFound, OutcomeUnknown } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { deepStrictEqual } from "@effect/vitest/utils"
import { Array as Arr, Effect, Fiber, Latch, Stream } from "effect"
import { TestClock } from "effect/testing"
import { freshPrefix, type Store } from "../Stores.ts"
import { keysUnder, processOn, shard } from "./Fixtures.ts"

const lockDeleted = (kv: DistKv["Service"], prefix: string, sinceRevision: number) =>
  kv.watch({ prefix: `${prefix}lock/` }, { sinceRevision }).pipe(
    Stream.filter((message) => message._tag === "Changes" && message.events[0]?._tag === "Delete"),
    Stream.runHead
  )

export const runnerLaws = (store: Store): void => {
  const two = Effect.fnUntraced(function*(wrap?: Parameters<typeof processOn>[3]) {
    const prefix = freshPrefix()
    return { prefix, a: yield* processOn(store.layer, prefix, 1, wrap), b: yield* processOn(store.other, prefix, 2) }
  })

  it.live("lists runners with their health, until they leave or their lease ends", () =>
    Effect.gen(function*() {
      const { a, b, prefix } = yield* two()
      yield* b.runners.setRunnerHealth(a.address, false)
      deepStrictEqual(yield* a.listed, [[1, false], [2, true]])
      yield* b.expire("runner/")
      yield* b.runners.setRunnerHealth(a.address, true)
      deepStrictEqual(yield* a.listed, [[2, true]])
      yield* b.runners.unregister(b.address)
      deepStrictEqual(yield* a.listed, [])
      deepStrictEqual(yield* keysUnder(a.kv, `${prefix}machine/`), ["1"])
    }))

  it.live("gives the next free machine id, and keeps it while the lease lasts", () =>
    Effect.gen(function*() {
      const { a, b, prefix } = yield* two()
      deepStrictEqual([a.machineId, b.machineId, yield* a.register], [0, 1, 0])
      yield* b.expire("runner/")
      deepStrictEqual(yield* a.register, 2)
      yield* a.kv.set(`${prefix}last-machine`, "1022")
      const more = yield* Effect.forEach([3, 4, 5], (port) => processOn(store.layer, prefix, port), { concurrency: 3 })
      assert.sameMembers(more.map(({ machineId }) => machineId), [1023, 0, 3])
    }))

  it.live("gives each shard to one runner", () =>
    Effect.gen(function*() {
      const { a, b } = yield* two()
      const all = Arr.range(1, 140)
      const [ofA, ofB] = yield* Effect.all([a.acquire(...all), b.acquire(...all.toReversed())], { concurrency: 2 })
      assert.sameMembers([...ofA, ...ofB], all)
      deepStrictEqual(yield* a.refresh(...all), ofA)
      deepStrictEqual(yield* a.acquire(...all), ofA)
    }))

  it.live("releases only the runner's own locks, and keeps it registered", () =>
    Effect.gen(function*() {
      const { a, b } = yield* two()
      yield* a.acquire(1, 2, 3)
      yield* a.runners.release(a.address, shard(1))
      yield* b.runners.release(b.address, shard(2))
      deepStrictEqual(yield* b.acquire(1, 2, 3), [1])
      yield* a.runners.releaseAll(a.address)
      deepStrictEqual(yield* b.acquire(2), [2])
      deepStrictEqual(yield* a.acquire(1, 2, 3), [3])
      assert.lengthOf(yield* b.listed, 2)
    }))

  it.live("never takes a lost shard back in a refresh, nor releases the next owner's", () =>
    Effect.gen(function*() {
      const { a, b, prefix } = yield* two()
      yield* a.acquire(1, 2)
      yield* b.expire("lock/")
      yield* b.acquire(1)
      yield* a.runners.release(a.address, shard(1))
      deepStrictEqual(yield* a.refresh(1, 2), [])
      deepStrictEqual(yield* a.acquire(1, 2), [2])
      yield* a.kv.deleteRange({ prefix: `${prefix}lock/` })
      deepStrictEqual(yield* a.refresh(1, 2), [])
    }))

  it.live("lets a restarted runner take over at once, and fences its predecessor", () =>
    Effect.gen(function*() {
      const { a, prefix } = yield* two()
      yield* a.runners.releaseAll(a.address)
      yield* a.acquire(1, 2)
      const restarted = yield* processOn(store.other, prefix, 1)
      deepStrictEqual(yield* restarted.acquire(1), [1])
      deepStrictEqual(yield* a.refresh(1, 2), [])
      deepStrictEqual(yield* a.acquire(2), [])
      yield* a.runners.unregister(a.address)
      assert.lengthOf(yield* restarted.listed, 2)
    }))

  it.live("knows its own entry after a stall, while its ended lease still holds that entry", () =>
    Effect.gen(function*() {
      const { a } = yield* two(({ leases }) => ({
        leases: { ...leases, keepAlive: (lease) => Effect.fail(new LeaseNotFound({ lease: LeaseId.make(lease) })) }
      }))
      yield* a.refresh()
      deepStrictEqual(yield* a.acquire(1), [1])
      yield* a.runners.unregister(a.address)
      deepStrictEqual(yield* a.listed, [[2, true]])
    }))

  it.live("deletes the locks of an interrupted acquire", () =>
    Effect.gen(function*() {
      const [sending, send] = [Latch.makeUnsafe(), Latch.makeUnsafe()]
      const { a, b, prefix } = yield* two((kv) => ({
        set: (key, value, options) => Effect.andThen(sending.open, send.whenOpen(kv.set(key, value, options)))
      }))
      const { revision } = yield* b.kv.status
      const acquiring = yield* Effect.forkChild(a.acquire(1))
      yield* sending.whenOpen(Fiber.interrupt(acquiring))
      yield* send.open
      yield* lockDeleted(b.kv, prefix, revision)
      deepStrictEqual(yield* b.acquire(1), [1])
    }))

  it.live("deletes a lock that is written after its acquire has failed", () =>
    Effect.gen(function*() {
      const late: Array<Effect.Effect<{ readonly revision: number }>> = []
      const { a, b, prefix } = yield* two((kv) => ({
        set: (key, value, options) => {
          late.push(Effect.orDie(kv.set(key, value, options)))
          return Effect.fail(new OutcomeUnknown({ message: "no reply" }))
        }
      }))
      assert.instanceOf((yield* Effect.flip(a.acquire(1))).cause, OutcomeUnknown)
      yield* a.refresh()
      const { revision } = yield* late[0]!
      deepStrictEqual(yield* a.refresh(1, 2), [])
      yield* lockDeleted(b.kv, prefix, revision)
    }))

  it.effect("keeps both leases alive in refresh only, also with no shard or one", () =>
    Effect.gen(function*() {
      let kept = 0
      const { a } = yield* two(({ leases }) => ({
        leases: { ...leases, keepAlive: (id) => Effect.tap(leases.keepAlive(id), Effect.sync(() => kept++)) }
      }))
      yield* a.acquire(1)
      yield* TestClock.adjust("50 minutes")
      deepStrictEqual(kept, 0)
      deepStrictEqual([yield* a.refresh(), kept], [[], 2])
      deepStrictEqual([yield* a.refresh(1), kept], [[1], 2])
      yield* TestClock.adjust("10 seconds")
      deepStrictEqual([yield* a.refresh(1), kept], [[1], 4])
    }))

  it.effect("fails within the refresh interval if the store does not answer", () =>
    Effect.gen(function*() {
      const { a } = yield* two(({ leases }) => ({ leases: { ...leases, keepAlive: () => Effect.never } }))
      const refreshing = yield* Effect.forkChild(Effect.flip(a.refresh()), { startImmediately: true })
      yield* TestClock.adjust("10 seconds")
      deepStrictEqual((yield* Fiber.join(refreshing))._tag, "PersistenceError")
    }))
}
