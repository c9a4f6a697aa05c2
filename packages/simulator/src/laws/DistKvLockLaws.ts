/** The laws of the `DistKv` service for locks and semaphores. */
import { type DistKv, LockHolder, type LockOptions, Op } from "@distkv/core"
import { Deferred, Effect, Fiber, Option, type Scope } from "effect"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { hour, keysOf, tagOf } from "./DistKvLeaseLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

type Store = DistKv["Service"]

export const scopedLaw = (
  name: string,
  check: (kv: Store, start: number) => Effect.fn.Return<void, unknown, Scope.Scope>
): DistKvLaw => law(name, (kv, start) => Effect.scoped(Effect.gen(() => check(kv, start))))

/** Starts a call, and returns its fiber once its entry is in the queue. */
export const queued = Effect.fnUntraced(function*<A, E, R>(kv: Store, call: Effect.Effect<A, E, R>) {
  const { revision } = yield* kv.list({ limit: 1 })
  const fiber = yield* Effect.forkScoped(call)
  yield* kv.list({ limit: 1, minRevision: revision + 1, timeout: "1 minute" })
  return fiber
})

const isFree = (kv: Store, name: string, permits = 1) =>
  Effect.scoped(Effect.map(kv.tryLock(name, { permits }), Option.isSome))

export const distKvLockLaws: ReadonlyArray<DistKvLaw> = [
  scopedLaw("a lock is an entry with a lease of its own, and its token fences writes", function*(kv, start) {
    const lock = yield* kv.lock("a")
    const { createRevision, leaseId } = yield* kv.get(`lock/a/${lock.lease.toString(16)}`)
    yield* expectEqual("the entry", [createRevision, leaseId, lock.ttl], [lock.token, lock.lease, 30_000])
    const fenced = Effect.map(kv.txn({ if: [lock.guard], then: [Op.get("x")] }), ({ succeeded }) => succeeded)
    yield* expectEqual("while held", [yield* fenced, yield* isFree(kv, "a")], [true, false])
    yield* lock.release
    yield* lock.lost
    yield* expectEqual("released", [yield* fenced, yield* tagOf(kv.leases.get(lock.lease))], [false, "LeaseNotFound"])
    yield* expectEqual("the next token", yield* kv.withLock("a")((token) => Effect.succeed(token)), start + 3)
    yield* expectEqual("a body's error", yield* Effect.flip(kv.withLock("a")(Effect.fail("own"))), "own")
    yield* expectEqual("the keys left", yield* keysOf(kv), [])
  }),

  scopedLaw("a lock names its holder, and a semaphore has only its permits as its value", function*(kv) {
    const take = (name: string, permits: number) =>
      Effect.provideService(kv.lock(name, { permits }), LockHolder, { host: "web-1", pid: 7 })
    const valueAt = (key: string) =>
      Effect.map(kv.get(key), ({ value }) => text(value).replace(/\d{4}-\d\d-\d\dT[\d:.]{12}Z/, "T"))
    const described = '{"host":"web-1","pid":7,"requestedAt":"T"}'
    const [lock, permit] = [yield* take("a", 1), yield* take("x".repeat(1000), 2)]
    const values = yield* Effect.forEach([lock.key, permit.key, `${permit.key}.who`], valueAt)
    yield* expectEqual("the values", values, [described, '{"permits":2}', described])
    yield* kv.set("attached", "", { lease: lock.lease })
    yield* Effect.all([lock.release, permit.release])
    yield* expectEqual("the keys left", yield* keysOf(kv), [])
  }),

  scopedLaw("a lock serves its waiters in order, also if one of them leaves", function*(kv) {
    const first = yield* kv.lock("a")
    const order: Array<number> = []
    const waiters = yield* Effect.forEach(
      [0, 1, 2, 3, 4],
      (i) => queued(kv, kv.withLock("a")(Effect.sync(() => order.push(i))))
    )
    yield* Fiber.interrupt(waiters[1]!)
    yield* expectEqual("a limited wait", yield* tagOf(kv.lock("a", { wait: 50 })), "LockTimeout")
    yield* expectEqual("while it is held", [order, (yield* keysOf(kv)).length], [[], 5])
    yield* first.release
    yield* Fiber.join(waiters[4]!)
    yield* expectEqual("the order", order, [0, 2, 3, 4])
    yield* expectEqual("no wait for a free lock", yield* tagOf(kv.lock("a", { wait: 0 })), "done")
  }),

  scopedLaw("one of several simultaneous tries gets a lock", function*(kv) {
    const tries = yield* Effect.all(Array.from({ length: 6 }, () => kv.tryLock("a")), { concurrency: "unbounded" })
    yield* expectEqual("holders and entries", [tries.filter(Option.isSome).length, (yield* keysOf(kv)).length], [1, 1])
  }),

  scopedLaw("only entries that follow the convention compete for a lock", function*(kv) {
    const { id } = yield* kv.lease({ ttl: hour })
    for (const name of ["a/b", "ab", "a/", `a/${id.toString(16)}`]) yield* kv.lock(name, { wait: 0 })
    yield* kv.set("lock/a/ff", "", { lease: id })
    // These come first, and fill more than a page.
    for (let batch = 0; batch < 8; batch++) {
      yield* kv.setMany(Array.from({ length: 128 }, (_, i) => [`lock/a/0/${batch}/${i}`, ""] as const))
    }
    yield* expectEqual("beside other entries", yield* isFree(kv, "a"), true)
    yield* kv.set(`lock/a/${id.toString(16)}`, "another client", { lease: id })
    yield* expectEqual("behind another client", yield* tagOf(kv.lock("a", { wait: 0 })), "LockTimeout")
  }),

  scopedLaw("a dead waiter leaves the queue of a lock with its lease", function*(kv) {
    const first = yield* kv.lock("a")
    const { id } = yield* kv.leases.grant({ ttl: hour })
    yield* kv.set(`lock/a/${id.toString(16)}`, "", { lease: id })
    const waiter = yield* queued(kv, kv.lock("a"))
    yield* first.release
    yield* kv.leases.revoke(id)
    const { key } = yield* Fiber.join(waiter)
    yield* expectEqual("the keys left", yield* keysOf(kv), [key])
  }),

  scopedLaw("a lock whose entries are deleted interrupts its body and fails its waiter", function*(kv) {
    const [started, stopped] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
    const body = Effect.andThen(Deferred.succeed(started, undefined), Effect.never).pipe(
      Effect.onInterrupt(() => Deferred.succeed(stopped, undefined))
    )
    const holder = yield* Effect.forkScoped(tagOf(kv.withLock("a", { ttl: hour })(body)))
    yield* Deferred.await(started)
    const waiter = yield* queued(kv, tagOf(kv.lock("a", { ttl: hour })))
    yield* kv.deleteRange({ prefix: "lock/" })
    yield* expectEqual("both", [yield* Fiber.join(holder), yield* Fiber.join(waiter)], ["LockLost", "LockLost"])
    yield* expectEqual("the body has stopped", yield* Deferred.isDone(stopped), true)
  }),

  scopedLaw("a lock with permits admits the next waiter when any holder leaves", function*(kv) {
    const take = kv.lock("a", { permits: 3 })
    const holders = yield* Effect.all([take, take, take])
    const waiters = yield* Effect.forEach([take, take, take], (call) => queued(kv, call))
    for (const [turn, leaving] of [1, 0, 2].entries()) {
      yield* expectEqual("full", yield* isFree(kv, "a", 3), false)
      yield* expectEqual("admitted", waiters.filter((fiber) => fiber.pollUnsafe() !== undefined).length, turn)
      yield* holders[leaving]!.release
      yield* Fiber.join(waiters[turn]!)
    }
  }),

  scopedLaw("callers that disagree on the permits of a lock exceed no holder's limit", function*(kv) {
    yield* kv.lock("a", { permits: 2 })
    yield* expectEqual("beside one", [yield* isFree(kv, "a"), yield* isFree(kv, "a", 5)], [false, true])
    yield* kv.lock("a", { permits: 5 })
    yield* expectEqual("beside two", yield* tagOf(kv.lock("a", { permits: 5, wait: 0 })), "LockTimeout")
  }),

  scopedLaw("a lock refuses bad names and options", function*(kv, start) {
    const options = [{ permits: 0 }, { permits: 1.5 }, { ttl: 0 }, { wait: -1 }, { wait: "soon" }, { other: 1 }, null]
    const calls = [
      ...["", "\ud800", "x".repeat(1001)].map((name) => kv.lock(name)),
      ...options.map((given) => kv.lock("a", given as LockOptions))
    ]
    yield* expectEqual("the errors", yield* Effect.forEach(calls, tagOf), calls.map(() => "InvalidRequest"))
    yield* expectEqual("the longest name", (yield* kv.election("x".repeat(1000)).campaign("")).token, start + 1)
  })
]
