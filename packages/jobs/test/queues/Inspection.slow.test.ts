/** Inspection of entries that only crashes, long queues and races leave, and waits through outages. */
import { InvalidRequest, Op } from "@distkv/core"
import { type Ready, readyKey, readyValue } from "@distkv/core/internal/simulator"
import { assert, expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { summarizeQueue } from "../../src/inspection/Counting.ts"
import { queueAt, wallTime } from "../../src/Layout.ts"
import { Shop } from "./Shop.ts"

type Stored = Partial<Ready> & { readonly id: string; readonly start?: number }

/** Stores jobs without a place, as `PersistedQueue` does. Times count from now, and a job with `start` is claimed. */
const store = (shop: Shop, jobs: ReadonlyArray<Stored>): void =>
  shop.call(Effect.fnUntraced(function*(_, kv) {
    const [queue, now] = [queueAt(kv, "queue/q"), yield* wallTime]
    const ops = jobs.flatMap(({ id, start, visibleAt = 0, ...rest }, turn) => {
      const ready = { id, priority: 3, turn, attempts: 0, bytes: 50, visibleAt: now + visibleAt, ...rest }
      return [
        Op.set(queue.element + id, JSON.stringify({ id, isCustomId: false, element: turn })),
        Op.set(readyKey(queue, ready), readyValue(ready)),
        ...start === undefined ? [] : [Op.set(queue.claim + id, JSON.stringify({ start: now + start }))]
      ]
    })
    while (ops.length > 0) yield* kv.txn({ then: ops.splice(0, 128) })
  }))

const makeMany = (count: number, fields: Partial<Stored> = {}): ReadonlyArray<Stored> =>
  Array.from({ length: count }, (_, n) => ({ id: String(n), ...fields }))

it("counts the attempt of a job that is being stopped, and not that of a job that was lost", () => {
  const shop = new Shop()
  store(shop, [{ id: "stopping", attempts: 1, start: 0 }, { id: "lost", attempts: 2, claimed: true }])
  expect(shop.call((queue) => Effect.forEach(["stopping", "lost"], queue.get)))
    .toMatchObject([{ state: "running", attempts: 2 }, { state: "waiting", attempts: 1 }])
  assert.deepStrictEqual(shop.call((queue) => Effect.forEach(["stopping", "lost"], queue.cancel)), [false, true])
})

// fails-with: summary-misses-retries-behind-a-backlog
it("a summary finds the oldest jobs of any priority, and retries behind a backlog", () => {
  const shop = new Shop()
  shop.cluster.run(30_000)
  store(shop, [
    ...makeMany(600),
    { id: "behind", cause: "typo" },
    { id: "later", cause: "typo", priority: 1, visibleAt: 60_000 },
    { id: "never", visibleAt: Infinity },
    { id: "running", priority: 5, visibleAt: -30_000, start: -10_000 },
    { id: "oldest", priority: 5, visibleAt: -20_000 }
  ])
  const summary = shop.call((_, kv) => summarizeQueue(queueAt(kv, "queue/q")))
  assert.include(summary, { waiting: 602, delayed: 2, running: 1, retrying: 2 })
  assert.closeTo(summary.oldestDueMs!, 20_000, 2000)
  assert.closeTo(summary.oldestRunningMs!, 10_000, 2000)
  assert.isTrue(shop.call((queue) => queue.runNow("never")))
  expect(shop.call((queue) => queue.list({ state: "delayed" })).jobs).toMatchObject([{ id: "later" }])
})

it("a page passes over a bounded number of running jobs", () => {
  const shop = new Shop()
  store(shop, [...makeMany(4100, { start: 0 }), { id: "last" }])
  const { jobs, next } = shop.call((queue) => queue.list({ state: "waiting", limit: 100 }))
  assert.isEmpty(jobs)
  expect(shop.call((queue) => queue.list({ state: "waiting", after: next! })))
    .toMatchObject({ jobs: [{ id: "last" }], next: null })
})

// fails-with: run-now-revives-a-cancelled-job
it("runNow does not bring back a job that is cancelled meanwhile", () => {
  const shop = new Shop()
  shop.call((queue) => queue.add(1, { id: "a", delay: "1h" }))
  const cancel = shop.call((queue) => Effect.succeed(Effect.orDie(queue.cancel("a"))))
  shop.adapt = (kv) => ({ ...kv, txn: (txn) => Effect.andThen(cancel, kv.txn(txn)) })
  assert.isFalse(shop.call((queue) => queue.runNow("a")))
  assert.isEmpty(shop.list("queue/"))
})

// fails-with: result-misses-what-precedes-its-watch
it("result notices a completion that precedes the start of its watch", () => {
  const shop = new Shop({ keepCompleted: "1h" })
  shop.add(1)
  shop.work("n1", () => Effect.as(Effect.sleep(500), "done"))
  shop.adapt = (kv) => ({ ...kv, watch: (range) => Stream.unwrap(Effect.as(Effect.sleep(2000), kv.watch(range))) })
  assert.strictEqual(shop.call((queue) => queue.result("0")), "done")
})

// fails-with: result-lost-to-a-later-job
it("result gives the value of its own job, although the id is used again before the watch reports", () => {
  const shop = new Shop({ keepCompleted: "1h" })
  shop.add(1)
  shop.work("n1", ({ data }) => Effect.as(Effect.sleep(500), data))
  shop.adapt = (kv) => ({ ...kv, watch: (range) => Stream.tap(kv.watch(range), () => Effect.sleep(2000)) })
  const results = shop.call((queue) =>
    Effect.all([queue.result("0"), Effect.delay(queue.add(7, { id: "0" }), 1000)], { concurrency: 2 })
  )
  assert.deepStrictEqual(results, [0, { id: "0", duplicate: false }])
})

it("result fails if its watch is refused", () => {
  const shop = new Shop({ keepCompleted: "1h" })
  shop.add(1)
  const refusal = new InvalidRequest({ message: "no right", denied: "Forbidden" })
  shop.adapt = (kv) => ({ ...kv, watch: () => Stream.fail(refusal) })
  assert.strictEqual(shop.call((queue) => Effect.flip(queue.result("0"))), refusal)
})

it("result waits through the loss of a quorum", () => {
  const shop = new Shop({ keepCompleted: "1h" })
  const results: Array<unknown> = []
  shop.add(1)
  for (const node of ["n2", "n3"]) shop.cluster.crash(node)
  shop.cluster.fork("n1", shop.use((queue) => Effect.map(queue.result("0"), (value) => results.push(value))))
  shop.cluster.run(20_000)
  shop.cluster.restart("n2")
  shop.work("n1", () => Effect.succeed("done"))
  shop.cluster.until("the result", () => results.length > 0)
  assert.deepStrictEqual(results, ["done"])
})
