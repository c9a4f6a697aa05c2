import { type DistKv, Guard, Op } from "@distkv/core"
import { followersOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import type { Job } from "../../src/JobQueueCalls.ts"
import { Shop } from "./Shop.ts"

const sole = { nodes: 1 }

describe("a crash", () => {
  // fails-with: queue-blames-neighbours, queue-suspect-has-company
  it.each([[1, 3], [10, 4]])(
    "blames one job of all queues, which fails after its second loss alone at the latest",
    (attempts, crashes) => {
      const shop = new Shop({ attempts }, sole)
      shop.add(5)
      shop.add(3, 5, "other")
      const findPoison = () => shop.runs.filter(({ data }) => data === 2)
      for (let life = 1; life <= crashes + 1; life++) {
        for (const name of ["q", "other"]) shop.work("n1", () => Effect.sleep(500), { concurrency: 8 }, name)
        if (life > crashes) break
        shop.cluster.until("the poison", () => findPoison().length === life)
        shop.cluster.run(200)
        shop.kill("n1")
      }
      shop.cluster.run(8000)
      assert.sameMembers([...shop.drain()], [0, 1, 3, 4, 5, 6, 7])
      assert.deepStrictEqual(shop.call((queue) => queue.failed()).jobs.map(({ id }) => id), ["2"])
      assert.isEmpty(shop.runs.slice(16).flatMap((run) => shop.findNeighbours(run)))
      assert.isEmpty(shop.runs.filter(({ attempt, data }) => data !== 2 && attempt > 1))
    }
  )

  // fails-with: queue-stalls-behind-suspects
  it.each([300, 3_600_000])("does not stall the queue behind suspects, short or long", (ms) => {
    const shop = new Shop({}, sole)
    shop.add(40)
    for (const runs of [40, 80]) {
      shop.work("n1", () => Effect.never, { concurrency: 40 })
      shop.cluster.until("all claims", () => shop.runs.length === runs)
      shop.kill("n1")
    }
    shop.cluster.run(4000)
    shop.add(60, 100)
    shop.runs.length = 0
    shop.work("n1", ({ data }) => Effect.sleep(data < 100 ? ms : 100), { concurrency: 8 })
    shop.cluster.run(5000)
    assert.isBelow(shop.runs[0]!.data, 100)
    assert.lengthOf(shop.runs.filter(({ data }) => data >= 100), 60)
    shop.cluster.until("the next suspect", () => shop.runs.length > 61, 30_000)
  })
})

describe("a worker", () => {
  // fails-with: queue-never-doubts-lease
  it("keeps a long job, is stopped before another gets it, and outlasts the outage", () => {
    const shop = new Shop()
    const { cluster, runs } = shop
    const [cut, other] = followersOf(cluster)
    shop.add(1)
    shop.work(cut, ({ data }) => data === 0 ? Effect.never : Effect.void)
    cluster.run(1000)
    const second = shop.work(other, () => Effect.void)
    cluster.run(7000)
    assert.deepStrictEqual(runs.map(({ end }) => end), [Infinity])
    assert.hasAllKeys(JSON.parse(new TextDecoder().decode(shop.list("queue/q/claim/")[0]!.value)), [
      "host",
      "pid",
      "start"
    ])
    cluster.isolate(cut)
    shop.drain()
    assert.isBelow(runs[0]!.end, runs[1]!.start)
    cluster.together(() => second.interruptUnsafe())
    cluster.run(20_000)
    cluster.converge()
    shop.add(1, 1)
    assert.deepStrictEqual([shop.drain(), runs[2]?.node], [[0, 1], cut])
  })

  it("is stopped once its claim is gone", () => {
    const shop = new Shop({}, sole)
    shop.add(1)
    shop.work("n1", () => Effect.sleep(1000), { concurrency: 2 })
    shop.cluster.run(500)
    shop.call((_, kv) => kv.deleteRange({ prefix: "queue/q/claim/" }))
    shop.cluster.run(3000)
    assert.deepStrictEqual([shop.drain(), shop.runs.length], [[0], 2])
  })

  it("backs off exponentially, with jitter, up to a limit", () => {
    const shop = new Shop({ attempts: 5, maxBackoff: "5s" }, sole)
    shop.add(8)
    shop.work("n1", () => Effect.fail("no"), { concurrency: 8 })
    assert.isEmpty(shop.drain())
    const lives = [...Map.groupBy(shop.runs, ({ data }) => data).values()]
    for (const [n, ms] of [1000, 2000, 4000, 5000].entries()) {
      const shares = lives.map((runs) => (runs[n + 1]!.start - runs[n]!.end) / ms)
      for (const share of shares) assert.closeTo(share, 0.89, 0.15)
      assert.isAbove(Math.max(...shares) - Math.min(...shares), 0.05)
    }
  })

  // fails-with: queue-commit-harms-neighbours, queue-drops-carried-writes
  it("fails only the job whose commit is refused", () => {
    const shop = new Shop({ attempts: 1 }, sole)
    const large = "x".repeat(900_000)
    const bad: ReadonlyArray<ReadonlyArray<Op>> = [
      [Op.set("a", "", { lease: 7 })],
      [Op.set("a", large + large)],
      ["a", "b", "c"].map((key) => Op.set(key, large)),
      [Op.set("", "")],
      [Op.set("a", null as never)],
      [Op.get("a")],
      [null as never],
      Array.from({ length: 124 }, (_, n) => Op.delete(`a${n}`))
    ]
    const good = (n: number) => n > 80 ? [Op.set("shared", "")] : [Op.delete(`b${n}`)]
    shop.add(100)
    shop.work("n1", ({ commit, data }) => Effect.sync(() => commit(...bad[data / 10] ?? good(data))), {
      concurrency: 8
    })
    assert.deepStrictEqual([shop.drain().length, shop.runs.length, shop.list("shared")[0]?.version], [92, 100, 19])
    const { jobs } = shop.call((queue) => queue.failed())
    assert.sameMembers(jobs.map(({ data }) => data), bad.map((_, n) => 10 * n))
    for (const { cause } of jobs) assert.include(cause, "commit")
  })
})

describe("a backlog", () => {
  // fails-with: queue-settles-apart
  it.each([[1, 300, 1.3], [16, 1600, 0.15]])(
    "is shared by replicas, in few log entries",
    (concurrency, jobs, entriesPerJob) => {
      const shop = new Shop()
      const { cluster } = shop
      shop.add(jobs)
      const countEntries = () => cluster.view.node(cluster.leader()!).log.length
      const before = countEntries()
      for (const id of cluster.ids) shop.work(id, () => Effect.void, { concurrency })
      assert.lengthOf(shop.drain(), jobs)
      const shares = cluster.ids.map((id) => shop.runs.filter(({ node }) => node === id).length / jobs)
      assert.isAbove(Math.min(...shares), 0.25)
      assert.isBelow((countEntries() - before) / jobs, entriesPerJob)
    }
  )

  // fails-with: queue-sum-drops-increments
  it("keeps sharing txns if all jobs commit to one counter, and stores them singly if they set one key", () => {
    const drainWith = (op: Op) => {
      const shop = new Shop({}, sole)
      shop.add(160)
      shop.work("n1", ({ commit }) => Effect.sync(() => commit(op)), { concurrency: 16 })
      assert.deepStrictEqual([shop.drain().length, shop.runs.length], [160, 160])
      return shop.list("sent")[0]!
    }
    const { value, version } = drainWith(Op.increment("sent", { by: 2 }))
    assert.strictEqual(new TextDecoder().decode(value), "320")
    assert.isBelow(version, 20)
    assert.strictEqual(drainWith(Op.set("sent", "")).version, 160)
  })

  it("is not held back by a slow replica", () => {
    const shop = new Shop()
    shop.add(300)
    shop.work("n1", () => Effect.sleep(500))
    shop.work("n2", () => Effect.void, { concurrency: 4 })
    shop.cluster.run(4000)
    assert.lengthOf(shop.runs, 300)
  })

  // fails-with: queue-limit-never-wakes
  it("goes on under maxRunning when the job of a closing worker ends", () => {
    const shop = new Shop()
    shop.add(2)
    const first = shop.work("n1", () => Effect.sleep(2000), { maxRunning: 1 })
    shop.cluster.run(500)
    shop.work("n2", () => Effect.void, { maxRunning: 1 })
    shop.cluster.together(() => first.interruptUnsafe())
    assert.deepStrictEqual([shop.drain(), shop.findNeighbours(shop.runs[0]!)], [[0, 1], []])
  })

  // fails-with: queue-cancel-scans
  it("is not scanned to cancel a job, even after a retry, unless its element names no place", () => {
    const shop = new Shop({ backoff: "1h" }, sole)
    shop.add(2)
    shop.work("n1", () => Effect.fail("no"))
    shop.cluster.run(500)
    shop.adapt = (kv) => ({ ...kv, entries: () => Stream.die("a scan") })
    assert.isTrue(shop.call((queue) => queue.cancel("0")))
    shop.adapt = (kv) => kv
    shop.call((_, kv) => kv.set("queue/q/element/1", '{"id":"1","isCustomId":true,"element":1}'))
    assert.isTrue(shop.call((queue) => queue.cancel("1")))
    assert.deepStrictEqual(shop.list(""), shop.list("queue-activity/"))
  })
})

describe("a full disk", () => {
  const fill = ({ cluster }: Shop): void => {
    for (const node of cluster.nodes.values()) node.disk.spaceLeft = -1
    cluster.run(4000)
    assert.strictEqual(tagOf(cluster.exit("n1", set("k", ""))), "StorageFull")
  }

  // fails-with: full-disk-refuses-claims
  it("lets new workers drain a backlog, with retries and commits, and lets another be dropped", () => {
    const shop = new Shop({ backoff: 10 })
    shop.add(900)
    shop.add(100, 0, "other")
    fill(shop)
    const handle = ({ attempt, data }: Job<number>) =>
      data % 50 === 0 && attempt === 1 ? Effect.fail("no") : Effect.void
    for (const id of shop.cluster.ids) shop.work(id, handle, { concurrency: 16 })
    shop.cluster.until("all runs", () => shop.runs.length >= 918, 5000)
    assert.deepStrictEqual([shop.drain().length, shop.runs.length], [900, 918])
    assert.isTrue(shop.call((queue) => Effect.tap(queue.cancel("7"), queue.clear), "other"))
    assert.isEmpty(shop.list("queue/"))
  })

  // fails-with: full-disk-accepts-claimed-adds, full-disk-forgets-store-claims
  it("refuses an add that carries a claim, and accepts only a fixed amount of claims", () => {
    const shop = new Shop({}, sole)
    shop.add(200)
    const { id: lease } = shop.call((_, kv) => kv.leases.grant({ ttl: "1h" }))
    const then = shop.call((queue) => queue.ops(200))
    fill(shop)
    const usual = { queue: "queue/q", now: 9e14, maxRunning: 0, suspects: "stop", sole: false, after: [] }
    const claim = { ...usual, lease, limit: 20, claimant: "x".repeat(1000) }
    const send = (txn: object) => shop.call((_, kv) => Effect.isSuccess(kv.txn(txn)))
    assert.isFalse(send({ then, claim }))
    assert.lengthOf(Array.from({ length: 10 }, () => send({ claim })).filter(Boolean), 6)
  })

  // fails-with: full-disk-allowance-has-no-limit
  it("accepts only a fixed amount of txns that look like claims", () => {
    const shop = new Shop({}, sole)
    fill(shop)
    const grow = (kv: DistKv["Service"], n: number) =>
      Effect.isSuccess(kv.txn({ if: [Guard.absent("a/claim/b")], then: [Op.set(`k${n}`, "x".repeat(20_000))] }))
    const accepted = shop.call((_, kv) => Effect.forEach(Array(20).keys(), (n) => grow(kv, n), { concurrency: 4 }))
    assert.lengthOf(accepted.filter(Boolean), 6)
  })
})
