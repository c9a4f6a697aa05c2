/** What a waiter in a long queue costs, and how long it waits. */
import { DistKv, Overloaded } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Random } from "effect"
import { findLocks } from "../../../src/recipes/LockList.ts"
import { locksOver } from "../../../src/recipes/Locks.ts"
import { Queues } from "../../../src/recipes/Queues.ts"
import { LocalWaiters } from "../../../src/recipes/waiting/LocalWaiters.ts"
import { drawJitterMs } from "../../../src/recipes/waiting/WaitJitter.ts"
import { TimeSkips } from "../../../src/TimeSkips.ts"
import { Load } from "./Load.ts"

it("a semaphore's queue is not read for a waiter that is behind enough others of its process", () => {
  const { cluster, nodes } = new Load(1, 1)
  const kv = cluster.call(nodes[0]!, DistKv.use(Effect.succeed))
  let [lists, holders] = [0, 0]
  const list = ((options) => Effect.tap(kv.list(options), Effect.sync(() => lists++))) as typeof kv.list
  const { withLock } = locksOver(new Queues({ ...kv, list }))
  const enter = (): number => {
    const before = lists
    cluster.fork(nodes[0]!, withLock("shop", { permits: 5 })(Effect.delay(Effect.sync(() => holders++), 1000)))
    cluster.run(30)
    return lists - before
  }
  cluster.run(500)
  assert.strictEqual(Array.from({ length: 14 }, enter).join(""), "00001111110000")
  cluster.until("all turns", () => holders === 14)
})

it("a burst of waiters succeeds although a node that is short of CPU time refuses their first attempts", () => {
  const { cluster, nodes: [id] } = new Load(1, 1)
  const kv = cluster.call(id!, DistKv.use(Effect.succeed))
  const refusesUntil = cluster.now + 1000
  const refusal = Effect.fail(new Overloaded({ message: "earlier writes were slow", retryAfterMs: 1700 }))
  const txn = ((body, options) => cluster.now < refusesUntil ? refusal : kv.txn(body, options)) as typeof kv.txn
  const { withLock } = locksOver(new Queues({ ...kv, txn }))
  const holds = Effect.replicateEffect(Effect.isSuccess(withLock("shop")(Effect.void)), 12, { concurrency: 12 })
  assert.deepStrictEqual(new Set(cluster.call(id!, holds)), new Set([true]))
})

// fails-with: doomed-waiters-all-enter, only-semaphores-hold-waiters-back
it.each([1, 2])("with %i permits, waiters queue in their process once many have given up, in order", (permits) => {
  const { cluster, nodes: [id] } = new Load(20, 1)
  const kv = cluster.call(id!, DistKv.use(Effect.succeed))
  const withPermit = (wait?: number) => kv.withLock("shop", { wait, permits })
  const countEntries = (): number => findLocks(cluster.call(id!, kv.list()).entries)[0]?.waiters.length ?? 0
  const order: Array<number> = []
  const queue = (n: number, wait?: number) => {
    const fiber = cluster.fork(id!, withPermit(wait)(Effect.sync(() => order.push(n))))
    cluster.run(20)
    return fiber
  }
  const holders = Array.from({ length: permits }, () => cluster.fork(id!, withPermit()(Effect.never)))
  cluster.run(500)
  queue(0)
  for (let i = 0; i < 32; i++) queue(-1, 100)
  cluster.run(500)
  const waiters = [1, 2, 3, 4, 5, 6].map((n) => queue(n, n % 2 === 0 ? 60_000 : undefined))
  assert.strictEqual(countEntries(), 2)
  const began = cluster.now
  assert.strictEqual(cluster.call(id!, Effect.flip(withPermit(300)(Effect.void)))._tag, "LockTimeout")
  assert.isAtLeast(cluster.now - began, 300)
  cluster.call(id!, Fiber.interruptAll([waiters[3]!, holders[0]!]))
  cluster.run(2000)
  assert.deepStrictEqual([order, countEntries()], [[0, 1, 2, 3, 5, 6], 0])
})

// fails-with: fast-nodes-hold-waiters-back
it.each([
  ["writes stay slow", 50, 50, 0, 14],
  ["writes are fast", 5, 5, 0, 0],
  ["writes become fast", 50, 5, 0, 6],
  ["timeouts become rare", 50, 50, 11_000, 0]
])("the number of waiters that are held back if %s", (...[_, beforeMs, afterMs, now, stillHeld]) => {
  const waiters = new LocalWaiters()
  const join = () => waiters.join("p", 1, 0)
  const places = [join()]
  waiters.noteEntry("p", beforeMs)
  for (let i = 0; i < 32; i++) waiters.leave("p", join(), "timeout", 0)
  places.push(...Array.from({ length: 23 }, join))
  for (const place of places.slice(0, 8)) {
    waiters.noteEntry("p", afterMs)
    waiters.leave("p", place, "granted", now)
  }
  assert.strictEqual(places[0]!.line.held.size, stillHeld)
})

// fails-with: wasted-entries-keep-their-room
it("fewer waiters enter once those in the store give up, although its writes are fast", () => {
  const waiters = new LocalWaiters()
  const join = () => waiters.join("p", 2, 0)
  const first = join()
  waiters.noteEntry("p", 50)
  for (let i = 0; i < 32; i++) waiters.leave("p", join(), "timeout", 0)
  const places = Array.from({ length: 100 }, join)
  for (let i = 0; i < 32; i++) waiters.noteEntry("p", 5)
  waiters.leave("p", first, "granted", 0)
  assert.strictEqual(first.line.inStore, 34)
  for (const place of places.slice(0, 34)) waiters.leave("p", place, "timeout", 0)
  assert.strictEqual(first.line.inStore, 2)
})

it.effect.each([
  { writeMs: 2, wait: 60_000, longestMs: 24 },
  { writeMs: 500, wait: 100, longestMs: 50 },
  { writeMs: 500, wait: 60_000, longestMs: 1000 },
  { writeMs: 500, wait: 0, longestMs: 0 }
])(
  "with writes of $writeMs ms, a wait of $wait grows by up to $longestMs",
  ({ longestMs, wait, writeMs }) =>
    Effect.gen(function*() {
      const drawn = yield* Effect.all(Effect.replicate(drawJitterMs(writeMs, { wait, timeout: 5000 }), 500))
      assert.isAtLeast(Math.min(...drawn), 0)
      assert.closeTo(Math.max(...drawn), 0.9 * longestMs, 0.1 * longestMs)
    }).pipe(Random.withSeed(1))
)

it.effect("a wait is exact where a test advances the time", () =>
  Effect.gen(function*() {
    const skips: TimeSkips = { steady: yield* Clock.Clock, kept: new Set(), alarms: new Set(), node: null }
    const draw = drawJitterMs(5, { wait: 1000, timeout: 5000 })
    assert.strictEqual(yield* Effect.provideService(draw, TimeSkips, skips), 0)
  }))
