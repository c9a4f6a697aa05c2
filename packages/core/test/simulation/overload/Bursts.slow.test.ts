/** A burst whose calls can all be served in time is no overload: none of them is refused. */
import { DistKv, Transaction } from "@distkv/core"
import { set } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Call, calls, Load } from "./Load.ts"

const burst = <A>(count: number, call: (i: number) => Effect.Effect<A, unknown, DistKv>) =>
  Effect.all(Array.from({ length: count }, (_, i) => call(i)), { concurrency: "unbounded" })

it.each(["transaction", "update", "lock"] as const)(
  "%s: a burst that needs nine tenths of its time succeeds, and so do the calls behind it",
  (kind) => {
    const load = new Load(1, 1)
    const { cluster, nodes } = load
    const began = cluster.now
    cluster.call(nodes[0]!, burst(40, () => calls[kind](50, 60_000)))
    const limitMs = Math.ceil((cluster.now - began) / 0.9)
    const call = calls[kind](50, limitMs)
    const all = cluster.fork(nodes[0]!, burst(40, () => call))
    cluster.run(100)
    const later = load.offer(call, 10 / limitMs, limitMs)
    assert.strictEqual(all.pollUnsafe()?._tag, "Success")
    assert.deepStrictEqual(new Set(later.map(({ tag }) => tag)), new Set(["success"]))
  }
)

it("200 transactions that list a range and insert into it all commit, and run twice at most", () => {
  const { cluster, nodes } = new Load(1, 1)
  let runs = 0
  const book = (guest: number): Call =>
    Transaction.run(Effect.fnUntraced(function*(tx) {
      assert.isAtMost(++runs, 400)
      const { entries } = yield* tx.list({ prefix: "seats/", keysOnly: true })
      yield* tx.set(`seats/${guest}`, "")
      return entries.length
    }))
  assert.strictEqual(new Set(cluster.call(nodes[0]!, burst(200, book))).size, 200)
})

it("transactions on different pages of one prefix do not wait for each other", () => {
  const { cluster, nodes } = new Load(1, 1)
  cluster.call(nodes[0]!, burst(5, (i) => set(`pages/${i}a`, "")))
  let runs = 0
  const migrate = (page: number): Call =>
    Transaction.run(Effect.fnUntraced(function*(tx) {
      runs++
      const { entries } = yield* tx.list({ prefix: "pages/", after: `pages/${page}`, limit: 1 })
      yield* tx.set(entries[0]!.key, "new")
    }))
  cluster.call(nodes[0]!, burst(5, migrate))
  assert.strictEqual(runs, 5)
})

it("10,000 sets at once succeed, and then 200 lists of 1,000 entries", () => {
  const { cluster, nodes } = new Load(1, 1)
  const written = cluster.call(nodes[0]!, burst(10_000, (i) => set(`k/${i % 1000}`, "")))
  assert.strictEqual(new Set(written.map(({ revision }) => revision)).size, 10_000)
  const list = DistKv.use((kv) => Effect.map(kv.list({ prefix: "k/", limit: 1000 }), ({ entries }) => entries.length))
  assert.deepStrictEqual(new Set(cluster.call(nodes[0]!, burst(200, () => list))), new Set([1000]))
})

it("1,000 waiters without wait all get the lock, in the order of their tokens", () => {
  const { cluster, nodes } = new Load(1, 1)
  const tokens: Array<number> = []
  const hold = DistKv.use((kv) => kv.withLock("shop")((token) => Effect.sync(() => tokens.push(token))))
  cluster.call(nodes[0]!, burst(1000, () => hold))
  assert.strictEqual(new Set(tokens).size, 1000)
  assert.deepStrictEqual(tokens, tokens.toSorted((a, b) => a - b))
})

it.each([10_000, 60_000])(
  "1,000 locks in ten turns are all taken, in 8 s of CPU time and with a timeout of %d",
  (ms) => {
    const { cluster, nodes } = new Load(1, 1)
    const node = nodes[0]!
    const work = Effect.sync(() => cluster.node(node).host!.work(8))
    const ends: Array<string> = []
    const hold = (name: string) =>
      DistKv.use((kv) => kv.withLock(name, { timeout: ms })(() => work)).pipe(
        Effect.match({ onSuccess: () => ends.push("taken"), onFailure: ({ message }) => ends.push(message) })
      )
    for (let turn = 0; turn < 10; turn++) {
      cluster.fork(node, burst(100, (i) => hold(`${turn}/${i}`)))
      cluster.run(100)
    }
    cluster.run(15_000)
    assert.deepStrictEqual([new Set(ends), ends.length], [new Set(["taken"]), 1000])
  }
)
