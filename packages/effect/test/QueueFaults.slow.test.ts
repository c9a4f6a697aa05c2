import { InvalidRequest, NoLeader, OutcomeUnknown, Shutdown, type Txn, type WriteError } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Duration, Effect, Fiber, Latch, Schedule, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { TestClock } from "effect/testing"
import { DistKvPersistedQueue } from "../src/index.ts"
import { connect, keysBelow, type Kv, over, start, until, withGap } from "./Processes.ts"
import { queueOf } from "./Queues.ts"
import { freshPrefix, stores } from "./Stores.ts"

const [memory] = stores()
const atOnce = { concurrency: "unbounded" } as const

const setUp = Effect.gen(function*() {
  const [kv] = yield* connect(memory)
  const prefix = freshPrefix()
  const process = (view: Kv, options?: Parameters<typeof queueOf>[1] & DistKvPersistedQueue.Options) =>
    Effect.gen(function*() {
      const layer = over(view, DistKvPersistedQueue.layerStore({ prefix, ...options }))
      const [store, stop] = yield* start(PersistedQueue.PersistedQueueStore, layer)
      return { ...(yield* queueOf(store, options)), stop }
    })
  const claims = Effect.map(kv.list({ prefix: `${prefix}q/claim/` }), ({ entries }) => entries)
  const loseLease = Effect.flatMap(claims, ([claim]) => kv.leases.revoke(claim!.leaseId!))
  return { kv, prefix, process, claims, loseLease, keys: keysBelow(kv, prefix) }
})

const isClaim = (txn: Txn): boolean => "claim" in txn
const isDelete = ({ then = [] }: Txn): boolean => then.some((op) => "delete" in op)

/** A store that runs the first matching txn through `fault`. */
const faulty = (
  kv: Kv,
  matches: (txn: Txn) => boolean,
  fault: <A, E>(call: Effect.Effect<A, E>) => Effect.Effect<A, E | WriteError>
): Kv => {
  let matched = 0
  return {
    ...kv,
    txn: (txn) => Effect.suspend(() => matches(txn) && matched++ === 0 ? fault(kv.txn(txn)) : kv.txn(txn))
  }
}

const unknown = Effect.fail(new OutcomeUnknown({ message: "no reply" }))

describe("a queue whose worker is lost", () => {
  it.live("delivers the element again, and ignores the first worker's late answer", () =>
    Effect.gen(function*() {
      const { kv, loseLease, process } = yield* setUp
      const [a, b] = [yield* process(kv), yield* process(kv)]
      yield* a.offer("job")
      const first = yield* a.hold
      yield* Effect.forkChild(loseLease)
      const second = yield* b.hold
      yield* Effect.all([first.complete, second.interrupt])
      assert.deepStrictEqual([second.label, yield* a.drain], ["job#2", ["job#2"]])
    }))

  it.live("keeps the element as failed if that was its last attempt", () =>
    Effect.gen(function*() {
      const { kv, loseLease, prefix, process } = yield* setUp
      const { drain, hold, offer } = yield* process(kv, { maxAttempts: 1 })
      yield* Effect.all([offer("job"), hold, loseLease])
      assert.deepStrictEqual(yield* drain, [])
      const { entries } = yield* kv.list({ prefix: `${prefix}q/settled/failed/` })
      assert.deepStrictEqual(entries.map(({ value }) => JSON.parse(new TextDecoder().decode(value)).element), ["job"])
    }))

  it.live("wakes a waiting taker when the lease expires", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const frozen = yield* process({ ...kv, leases: { ...kv.leases, keepAlive: () => Effect.never } }, {
        leaseTtl: 500
      })
      yield* Effect.all([frozen.offer("job"), frozen.hold])
      assert.deepStrictEqual(yield* Effect.timeout((yield* process(kv)).next, "50 seconds"), "job#2")
    }))
})

describe("a queue during faults", () => {
  const faults = [isClaim, isDelete].flatMap((matches) =>
    [true, false].map((isApplied) => ({ step: matches === isClaim ? "claim" : "settlement", matches, isApplied }))
  )
  it.live.each(faults)(
    "recovers from a $step without reply (applied: $isApplied)",
    ({ isApplied, matches }) =>
      Effect.gen(function*() {
        const { keys, kv, process } = yield* setUp
        const queue = yield* process(faulty(kv, matches, (call) => isApplied ? Effect.andThen(call, unknown) : unknown))
        yield* queue.offer("job")
        assert.deepStrictEqual(yield* queue.drain, ["job#1"])
        yield* until(keys, (keys) => keys.length === 0)
      })
  )

  it.live("uses up no attempt if the process shuts down during a claim", () =>
    Effect.gen(function*() {
      const { claims, kv, process } = yield* setUp
      const reply = yield* Latch.make()
      const leaving = yield* process(faulty(kv, isClaim, (call) => Effect.tap(call, reply.await)))
      yield* leaving.offer("job")
      const taker = yield* Effect.forkChild(leaving.next)
      const [claim] = yield* until(claims, (claims) => claims.length === 1)
      yield* Fiber.interrupt(taker)
      yield* Effect.all([leaving.stop, reply.open], atOnce)
      assert.deepStrictEqual((yield* Effect.flip(kv.leases.get(claim!.leaseId!)))._tag, "LeaseNotFound")
      assert.deepStrictEqual(yield* (yield* process(kv)).next, "job#1")
    }))

  it.live("finds an element that its watch has missed", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const gap = withGap(kv)
      const { drain, next, offer } = yield* process(gap.kv)
      yield* drain
      const taker = yield* Effect.forkChild(next)
      yield* gap.miss(Effect.andThen(Effect.replicateEffect(kv.set("unrelated", ""), 3), offer("job")))
      assert.deepStrictEqual(yield* Effect.timeout(Fiber.join(taker), "50 seconds"), "job#1")
    }))

  it.live("does not clean up an id that is offered again meanwhile", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const { drain, next, offer } = yield* process(kv)
      const again = Effect.orDie(offer("job", { id: "id", deduplicate: "untilExecuted" }))
      yield* Effect.all([again, next])
      const { store } = yield* process(faulty(kv, isDelete, (call) => Effect.andThen(again, call)))
      yield* store.cleanup({ timeToLive: Duration.zero, failedTimeToLive: undefined })
      assert.deepStrictEqual(yield* drain, ["job#1"])
    }))

  it.live("goes on past damaged entries and a retry schedule that throws", () =>
    Effect.gen(function*() {
      const { kv, prefix, process } = yield* setUp
      const retrySchedule = Schedule.modifyDelay(Schedule.forever, () => Effect.die("bug"))
      const { drain, fail, offer } = yield* process(kv, { retrySchedule })
      for (const id of ["damaged", "deleted", "good"]) yield* offer(id, { id })
      yield* kv.setMany([[`${prefix}q/element/damaged`, "{"], [`${prefix}q/ready/0`, "foreign"]])
      yield* Effect.all([kv.delete(`${prefix}q/element/deleted`), Effect.exit(fail)])
      assert.deepStrictEqual(yield* drain, ["good#2"])
    }))

  it.live("fails a taker that comes after the store has stopped", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const stop = yield* Latch.make()
      const refusal = Effect.andThen(stop.await, Effect.fail(new Shutdown({ detail: "it has stopped" })))
      const { drain, next } = yield* process({
        ...kv,
        stopped: stop.await,
        txn: (txn) => stop.isOpen() ? refusal : kv.txn(txn),
        watch: (range) => Stream.merge(kv.watch(range), Stream.fromEffect(refusal))
      })
      yield* Effect.all([drain, drain, stop.open])
      for (const error of yield* Effect.replicateEffect(Effect.flip(Effect.timeout(next, "30 seconds")), 2)) {
        assert.include(error.message, "it has stopped")
      }
    }))

  it.live("fails with the store's error if waiting cannot help, and never repeats an offer", () =>
    Effect.gen(function*() {
      const { keys, kv, process } = yield* setUp
      const { next, offer } = yield* process(faulty(kv, () => true, () => unknown), { leaseTtl: 0 })
      assert.instanceOf((yield* Effect.flip(offer("job"))).cause, OutcomeUnknown)
      assert.instanceOf((yield* Effect.flip(offer("x".repeat(2 ** 20)))).cause, InvalidRequest)
      assert.deepStrictEqual(yield* keys, [])
      yield* offer("job")
      assert.include((yield* Effect.flip(next)).message, "ttl must be")
    }))
})

describe("a queue's resources", () => {
  it.live("claims for many takers in few commits, and finds an element behind more than a page of claims", () =>
    Effect.gen(function*() {
      const { claims, kv, process } = yield* setUp
      const { offer, store } = yield* process(kv)
      yield* Effect.replicateEffect(offer("job"), 1010, { concurrency: 100 })
      const take = store.take({ name: "q", maxAttempts: 1, retryDelay: () => Effect.succeed(Duration.zero) })
      yield* Effect.replicateEffect(take, 1010, atOnce)
      assert.isBelow(new Set((yield* claims).map(({ modRevision }) => modRevision)).size, 30)
      assert.deepStrictEqual(yield* (yield* process(kv)).drain, [])
    }))

  it.live("shares commits between offers and between settlements, and none suffers from another's refusal", () =>
    Effect.gen(function*() {
      const { keys, kv, prefix, process } = yield* setUp
      const { drain, hold, offer } = yield* process(kv)
      const countCommits = <A, E>(calls: ReadonlyArray<Effect.Effect<A, E>>) =>
        Effect.map(Effect.all([kv.status, Effect.all(calls, atOnce), kv.status]), ([a, , b]) => b.revision - a.revision)
      assert.strictEqual(yield* countCommits(Arr.makeBy(20, (n) => offer(`${n}`, { id: `${n}` }))), 1)
      const held = yield* Effect.replicateEffect(hold, 20)
      assert.strictEqual(yield* countCommits(held.slice(2).map(({ complete }) => complete)), 1)
      const ready = (yield* kv.list({ prefix: `${prefix}q/ready/` })).entries[0]!
      yield* Effect.all([kv.delete(`${prefix}q/claim/0`), kv.set(ready.key, ready.value)])
      yield* Effect.all(held.slice(0, 2).map(({ complete }) => complete), atOnce)
      yield* Effect.all([offer("known", { id: "5" }), offer("a")], atOnce)
      yield* Effect.all(
        [offer("b", { id: "b" }), offer("b", { id: "b" }), Effect.flip(offer("x".repeat(2 ** 20)))],
        atOnce
      )
      assert.deepStrictEqual(yield* drain, ["0#2", "a#1", "b#1"])
      assert.isEmpty((yield* keys).filter((key) => /claim|ready/.test(key)))
    }))

  it.live("passes over many claims once, and goes back to an element that is released, lost or offered late", () =>
    Effect.gen(function*() {
      const { claims, kv, process } = yield* setUp
      let listed = 0
      const count = (page: unknown) => listed += (page as { entries?: Array<unknown> } | null)?.entries?.length ?? 0
      const worker = yield* process({
        ...kv,
        list: (options) => Effect.tap(kv.list(options), (page) => Effect.sync(() => count(page))),
        txn: (txn) => Effect.tap(kv.txn(txn), ({ responses }) => Effect.sync(() => [...responses].forEach(count)))
      })
      const other = yield* process(kv)
      const [released, completed] = yield* Effect.forEach(
        ["released", "completed", "lost"],
        (id) => Effect.andThen(other.offer(id, { id }), other.hold)
      )
      const take = other.store.take({ name: "q", maxAttempts: 1, retryDelay: () => Effect.succeed(Duration.zero) })
      yield* Effect.replicateEffect(Effect.andThen(other.offer("job"), take), 200, atOnce)
      yield* Effect.all([worker.drain, worker.drain, completed!.complete])
      listed = 0
      yield* Effect.andThen(other.offer("new"), worker.next)
      assert.isBelow(listed, 30)
      yield* released!.interrupt
      assert.strictEqual(yield* Effect.timeout(worker.next, "30 seconds"), "released#1")
      yield* kv.delete((yield* claims).find(({ key }) => key.endsWith("/lost"))!.key)
      assert.strictEqual(yield* worker.next, "lost#2")
      yield* Effect.provide(other.offer("late"), TestClock.layer())
      assert.strictEqual(yield* worker.next, "late#1")
    }))

  it.live("hands out more bytes at once than one txn returns", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const { offer, take } = yield* process(kv)
      yield* Effect.replicateEffect(offer("x".repeat(1e6)), 19)
      assert.deepStrictEqual(
        yield* Effect.replicateEffect(take(({ length }) => Effect.succeed(length)), 19, atOnce),
        Array(19).fill(1e6)
      )
    }))

  it.live("cleans up all queues, from a process that has used none", () =>
    Effect.gen(function*() {
      const { keys, kv, prefix, process } = yield* setUp
      for (const name of ["", "a", "a-b", "a0"]) {
        const { next, offer } = yield* process(kv, { name })
        yield* Effect.all(Arr.makeBy(70, (n) => Effect.andThen(offer("job", { id: `${n}` }), next)), atOnce)
      }
      yield* kv.set(`${prefix}a`, "foreign")
      yield* (yield* process(kv)).store.cleanup({ timeToLive: Duration.zero, failedTimeToLive: undefined })
      assert.deepStrictEqual(yield* keys, ["a"])
    }))

  it.effect("renews its lease through an outage, and ends the watch of an unused queue", () =>
    Effect.gen(function*() {
      const { kv, process } = yield* setUp
      const counts = { renewals: 0, endedWatches: 0 }
      const keepAlive = (id: number) =>
        Effect.suspend(() =>
          counts.renewals++ < 2 ? Effect.fail(new NoLeader({ message: "no leader" })) : kv.leases.keepAlive(id)
        )
      const watch: Kv["watch"] = (range) => Stream.ensuring(kv.watch(range), Effect.sync(() => counts.endedWatches++))
      const { drain, next, offer } = yield* process({ ...kv, watch, leases: { ...kv.leases, keepAlive } })
      yield* Effect.all([offer("job"), next])
      while (counts.renewals < 5 || counts.endedWatches < 1) yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(yield* drain, [])
    }))
})
