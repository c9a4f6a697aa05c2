/** I226: transactions that compete take turns. */
import { DistKv, Transaction } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { ticketsPrefix } from "../../src/recipes/Tickets.ts"
import { accessOf } from "../../src/service/access/Access.ts"
import { restrict } from "../../src/service/access/Restricted.ts"
import { addOne, type Call, readNumber } from "./Bank.ts"

const both = ["bank/a", "bank/b"]

const start = (linkMs = 2): readonly [SimCluster, leader: string, follower: string] => {
  const cluster = SimCluster.make({ settings: { electionTimeout: 1000 } })
  cluster.start()
  Object.assign(cluster.network.faults, { minDelayMs: linkMs, meanDelayMs: 0.1 })
  return [cluster, cluster.leader()!, cluster.ids.find((id) => id !== cluster.leader())!]
}

const withPrefixToken = (call: Call): Call =>
  Effect.updateService(
    call,
    DistKv,
    (kv) => restrict(kv, { name: "app", role: "write", prefixes: ["bank/"] }, accessOf(kv)!.ownership("app"), 100)
  )

const countTickets = DistKv.use((kv) => Effect.map(kv.list({ prefix: ticketsPrefix }), ({ entries }) => entries.length))

it.each([[2, 1, false], [2, 8, false], [2, 1, true], [35, 1, false]])(
  "over links of %i ms, with %i callers each, every replica makes a tenth of the commits (a token: %s)",
  (linkMs, callers, hasToken) => {
    const [cluster] = start(linkMs)
    const commits = [0, 0, 0]
    const loops = cluster.ids.map((id, i) => {
      const loop = Effect.forever(Effect.map(addOne(i === 1 ? both.toReversed() : both), () => commits[i]!++))
      const all = Effect.all(Effect.replicate(loop, callers), { concurrency: "unbounded" })
      return cluster.fork(id, hasToken ? withPrefixToken(all) : all)
    })
    cluster.run(5000 + 500 * linkMs)
    for (const loop of loops) assert.isUndefined(loop.pollUnsafe())
    assert.isAbove(Math.min(...commits), commits.reduce((sum, one) => sum + one) / 10, commits.join())
  }
)

const slowly = Effect.sleep(500)
const audit: Call = Transaction.run((tx) => Effect.all([tx.list({ prefix: "bank/" }), slowly, tx.set("sum", "1")]))

it.each<[string, Call, ReadonlyArray<Call>]>([
  ["transactions on its keys", addOne(both, slowly), [addOne(both)]],
  ["another transaction on each key", addOne(both, slowly), both.map((key) => addOne([key]))],
  ["transactions within its range", audit, both.map((key) => addOne([key]))],
  ["modify", addOne(both, slowly), [DistKv.use((kv) => kv.modify("bank/b", () => [null, { value: "1" }]))]]
])("a slow function gets its turn against %s", (_, slow, rivals) => {
  const [cluster, leader, follower] = start()
  const loops = rivals.map((rival) => cluster.fork(leader, Effect.forever(rival)))
  for (const id of [follower, leader]) cluster.call(id, slow)
  for (const loop of loops) assert.isUndefined(loop.pollUnsafe())
  for (const loop of loops) loop.interruptUnsafe()
  cluster.run(200)
  assert.strictEqual(cluster.call(leader, countTickets), 0)
})

it("the ticket of a crashed process holds its rivals up for a few attempts only", () => {
  const [cluster, leader, follower] = start()
  const overwrite = Transaction.outside(DistKv.use((kv) => kv.set("bank/a", "0")))
  cluster.fork(follower, addOne(both, Effect.delay(overwrite, 50)))
  cluster.run(300)
  cluster.crash(follower)
  assert.strictEqual(cluster.call(leader, countTickets), 1)
  const began = cluster.now
  cluster.call(leader, addOne(both))
  assert.isBelow(cluster.now - began, 1000)
  assert.strictEqual(cluster.call(leader, countTickets), 0)
})

it("rivals in one process run twice at most", () => {
  const [cluster, leader] = start()
  let runs = 0
  const calls = Effect.replicate(addOne(both, Effect.sync(() => runs++)), 200)
  cluster.call(leader, Effect.all(calls, { concurrency: "unbounded" }))
  assert.strictEqual(cluster.call(leader, Transaction.run((tx) => readNumber(tx, "bank/b"))), 200)
  assert.isAtMost(runs, 400)
})

it("a function that waits for a rival in its own process does not hold that up for good", () => {
  const [cluster, leader] = start()
  let runs = 0
  cluster.call(leader, addOne(both, Effect.suspend(() => ++runs < 3 ? Transaction.outside(addOne(both)) : Effect.void)))
  assert.strictEqual(cluster.call(leader, Transaction.run((tx) => readNumber(tx, "bank/b"))), 3)
})
