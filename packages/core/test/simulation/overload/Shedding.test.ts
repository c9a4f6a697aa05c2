/** A node that gets more calls than it can serve. Each row that it reads takes some of its time. */
import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { leaderOf, tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Duration, Effect, Fiber } from "effect"
import { followUnshed } from "../../../src/service/backend/Backend.ts"
import { batchKeys, nameKey, setBatch, startStore } from "../memory/LargeStore.ts"

type Service = DistKv["Service"]

const batches = 20

/** The cache holds a fifth of the rows. So each call misses it, but a list of several turns finds its own rows. */
const startSlow = (rowMs = 10) => {
  const cluster = startStore(1, () => undefined)
  const id = cluster.leader()!
  for (let batch = 0; batch < batches; batch++) cluster.call(id, setBatch(batch))
  cluster.run(12_000)
  cluster.crash(id)
  Object.assign(cluster.node(id).disk.memory, { missMs: rowMs, cachedRows: 200 })
  cluster.restart(id)
  cluster.converge()
  return { cluster, id, kv: cluster.call(id, Effect.service(DistKv)) }
}

/** Each takes about five rows. The keys of writes are unique. */
const calls: Record<string, (kv: Service, n: number) => Effect.Effect<unknown, unknown>> = {
  lists: (kv, n) => kv.list({ from: nameKey(5 * n % (batches * batchKeys)), limit: 4 }),
  writes: (kv, n) => kv.setMany(Arr.makeBy(5, (i) => [`new/${n}/${i}`, "v"] as const))
}

/** At 3 ms for a row, a list fits into one turn. */
const loads = Object.keys(calls).flatMap((name) => [3, 10].map((rowMs) => [name, rowMs] as const))

// fails-with: node-sheds-nothing, begun-reads-queue-again
it.each(loads)("an excess is refused without an effect, and the rest keeps its rate: %s, %i ms", (name, rowMs) => {
  const { cluster, id, kv } = startSlow(rowMs)
  const began = cluster.now
  const ends: Array<{ readonly n: number; readonly tag: string; readonly at: number }> = []
  let started = 0
  const offer = Effect.gen(function*() {
    for (; cluster.now < began + 20_000; yield* Effect.sleep(1)) {
      while (started < 3 * (cluster.now - began) / (5 * rowMs)) {
        const n = started++
        const call = yield* Effect.forkDetach(calls[name]!(kv, n), { startImmediately: true })
        call.addObserver((exit) => ends.push({ n, tag: tagOf(exit), at: cluster.now - began }))
      }
    }
  })
  cluster.fork(id, offer)
  cluster.run(27_000)
  assert.strictEqual(ends.length, started)
  const { DeadlineExceeded = [], Overloaded = [], success = [], ...others } = Object.groupBy(ends, ({ tag }) => tag)
  assert.deepStrictEqual(Object.keys(others), [])
  assert.isAbove(success.filter(({ at }) => at > 10_000 && at <= 20_000).length, 0.8 * 10_000 / (5 * rowMs))
  assert.isNotEmpty(Overloaded)
  // Only reads that were admitted before the overload was known may run out of time.
  assert.isEmpty(DeadlineExceeded.filter(({ at }) => at > 10_000))
  const keys = batches * batchKeys + (name === "writes" ? 5 * success.length : 0)
  assert.strictEqual(cluster.call(id, kv.list({ limit: 1, count: true })).count, keys)
})

it("an excess of locks is refused by its deadline and counted, and a held lock stays", () => {
  const { cluster, id, kv } = startSlow()
  const held = cluster.fork(id, kv.withLock("held", { ttl: "10s" })(Effect.never))
  const began = cluster.now
  const ends: Array<string> = []
  let started = 0
  let longestMs = 0
  const take = (n: number) =>
    Effect.map(Effect.timed(Effect.result(kv.withLock(`order-${n}`, { wait: "2s" })(Effect.void))), ([took, end]) => {
      ends.push(
        end._tag === "Success" ? "success" : end.failure._tag === "Overloaded" ? end.failure.reason! : end.failure._tag
      )
      if (end._tag === "Failure") longestMs = Math.max(longestMs, Duration.toMillis(took))
    })
  const offer = Effect.gen(function*() {
    for (; cluster.now < began + 16_000; yield* Effect.sleep(1)) {
      while (started < (cluster.now - began) / 6) yield* Effect.forkDetach(take(started++))
    }
  })
  cluster.fork(id, offer)
  cluster.run(12_000)
  ends.length = longestMs = 0
  cluster.run(8000)
  assert.sameMembers([...new Set(ends)], ["success", "load"])
  assert.isAtMost(longestMs, 5000)
  assert.isAtLeast(cluster.call(id, kv.metrics).overloadedBy!.load, ends.filter((end) => end === "load").length)
  assert.isUndefined(held.pollUnsafe())
  ends.length = 0
  cluster.call(id, Effect.all(Arr.makeBy(30, take), { concurrency: "unbounded" }))
  assert.deepStrictEqual(ends, Arr.replicate("success", 30))
})

// fails-with: missed-turns-start-no-shedding
it("lists are shed although each takes too long for the queue's growth to show", () => {
  const { cluster, id, kv } = startSlow(240)
  const tags: Array<string> = []
  let n = 0
  const list = Effect.map(Effect.exit(Effect.suspend(() => calls["lists"]!(kv, n++))), (exit) => tags.push(tagOf(exit)))
  cluster.fork(id, Effect.forever(Effect.delay(Effect.replicateEffect(Effect.forkDetach(list), 5), 100)))
  cluster.run(15_000)
  tags.length = 0
  cluster.run(15_000)
  const { DeadlineExceeded = [], Overloaded = [], success = [] } = Object.groupBy(tags, (tag) => tag)
  assert.isBelow(DeadlineExceeded.length, Overloaded.length / 10)
  assert.isNotEmpty(success)
})

// fails-with: redis-shares-the-backlogs
it("calls with backlogs of their own, like those of Redis' journal, are served amid the application's excess", () => {
  const { cluster, id, kv } = startSlow(3)
  const own = followUnshed(kv, Effect.runFork)().kv
  const tags = new Map([kv, own].map((one) => [one, new Set<string>()]))
  let n = 0
  const write = (one: Service) =>
    Effect.suspend(() => calls["writes"]!(one, n++)).pipe(
      Effect.exit,
      Effect.map((exit) => tags.get(one)!.add(tagOf(exit)))
    )
  const some = Effect.replicateEffect(Effect.forkDetach(write(kv), { startImmediately: true }), 10)
  cluster.fork(id, Effect.forever(Effect.delay(some, 20)))
  cluster.fork(id, Effect.forever(write(own)))
  cluster.run(12_000)
  assert.include([...tags.get(kv)!], "Overloaded")
  assert.notInclude([...tags.get(own)!], "Overloaded")
})

// fails-with: reads-pages-for-nobody
it("lists whose callers have gone are not read", () => {
  const { cluster, id, kv } = startSlow()
  const began = cluster.now
  const lists = Arr.makeBy(60, (n) => Effect.forkDetach(calls["lists"]!(kv, n), { startImmediately: true }))
  cluster.call(id, Effect.andThen(Effect.flatMap(Effect.all(lists), Fiber.interruptAll), kv.get(nameKey(0))))
  assert.isBelow(cluster.now - began, 500)
})

// fails-with: revocations-have-no-reserve
it("a lease is renewed and revoked while the queue of writes is full, behind the earlier writes", () => {
  const cluster = SimCluster.make({ settings: { limits: { pendingWrites: 8 } } })
  const id = leaderOf(cluster)
  const kv = cluster.call(id, Effect.service(DistKv))
  const { id: lease } = cluster.call(id, kv.leases.grant({ ttl: "1m" }))
  const other = cluster.call(id, kv.leases.grant({ ttl: "1m" }))
  const writes = Arr.makeBy(9, (n) => cluster.fork(id, kv.set(`k${n}`, "v", { lease })))
  const renewal = cluster.fork(id, kv.leases.keepAlive(other.id))
  assert.strictEqual(cluster.call(id, kv.leases.revoke(lease)).deleted, 8)
  cluster.run(100)
  assert.strictEqual(tagOf(writes[8]!.pollUnsafe()!), "Overloaded")
  assert.strictEqual(tagOf(renewal.pollUnsafe()!), "success")
})
