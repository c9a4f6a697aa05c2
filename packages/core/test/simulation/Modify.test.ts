/** Calls of `modify` on several nodes, which change the same key. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, get, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { type CallOptions, DistKv, type EntryChange } from "../../src/DistKv.ts"
import type { Entry } from "../../src/domain/Entry.ts"
import { modifyOver } from "../../src/recipes/Modify.ts"
import { idDigits, linePrefix, ticketsPrefix } from "../../src/recipes/Tickets.ts"
import { accessOf } from "../../src/service/access/Access.ts"
import { restrict } from "../../src/service/access/Restricted.ts"

type Kv = DistKv["Service"]

const countOf = (entry: Entry | null): number => entry === null ? 0 : Number(Buffer.from(entry.value).toString())

const modify = <A>(f: (entry: Entry | null) => readonly [A, EntryChange], options?: CallOptions) =>
  Effect.flatMap(DistKv, (kv) => Effect.map(kv.modify("count", f, options), ({ result }) => result))

const add = (entry: Entry | null) => [countOf(entry) + 1, { value: `${countOf(entry) + 1}` }] as const

const increment = (options?: CallOptions) => modify(add, options)

const withoutTurns = (kv: Kv) => modifyOver({ get: kv.get, set: kv.set, delete: kv.delete }, 100)

const restricted = (kv: Kv): Kv =>
  restrict(kv, { name: "app", role: "write", prefixes: ["count"] }, accessOf(kv)!.ownership("app"), 100)

const look = (options?: CallOptions) => modify((entry) => [countOf(entry), null], options)

const together = (count: number, options?: CallOptions) =>
  Effect.all(Array.from({ length: count }, () => Effect.exit(increment(options))), { concurrency: "unbounded" })

describe("modify", () => {
  it("counts the increments of all nodes, with few commits", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const { revision: start } = cluster.call(leader, set("other", "1"))
    const calls = cluster.ids.map((id) => cluster.fork(id, together(100)))
    cluster.until("all answers", () => calls.every((call) => call.pollUnsafe() !== undefined))
    const results = calls.flatMap((call) => {
      const exit = call.pollUnsafe()
      return exit !== undefined && Exit.isSuccess(exit) ? exit.value : []
    }).map((exit) => Exit.isSuccess(exit) ? exit.value : 0)
    assert.deepStrictEqual(results.toSorted((a, b) => a - b), Array.from({ length: 300 }, (_, i) => i + 1))
    assert.isBelow(cluster.call(leader, set("other", "2")).revision - start, 30)
    cluster.converge()
  })

  it("confirms that there is nothing to do if its node was cut off", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    leaderOf(cluster)
    const [follower] = followersOf(cluster)
    cluster.call(follower, set("count", "1"))
    cluster.isolate(follower)
    const present = cluster.ids.find((id) => id !== follower)!
    cluster.call(present, set("count", "2"))
    assert.strictEqual(cluster.call(follower, get("count", { consistency: "stale" })), "1")
    const call = cluster.fork(follower, look())
    cluster.run(100)
    assert.isUndefined(call.pollUnsafe())
    cluster.heal()
    cluster.until("the answer", () => call.pollUnsafe() !== undefined)
    assert.deepStrictEqual(call.pollUnsafe(), Exit.succeed(2))
  })

  it("leaves other nodes a chance, although the leader changes the key all the time", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    for (let i = 0; i < 10; i++) cluster.fork(leader, Effect.forever(increment()))
    for (let i = 0; i < 10; i++) assert.strictEqual(tagOf(cluster.exit(follower, increment())), "success")
  })

  it("tells all calls of a lost write that its outcome is unknown, and counts none twice", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.call(leader, set("count", "0"))
    cluster.isolate(leader)
    const exits = cluster.call(leader, together(10, { timeout: 500 }))
    assert.deepStrictEqual(exits.map(tagOf), Array.from({ length: 10 }, () => "OutcomeUnknown"))
    cluster.converge()
    const count = cluster.call(leader, look())
    assert.include([0, 10], count)
    assert.strictEqual(cluster.call(leader, increment()), count + 1)
  })
})

describe("processes that modify one key", () => {
  /** A cluster whose leader changes the key all the time. */
  const withBusyLeader = (apartMs: number, key = "count", as = (kv: Kv) => kv) => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const [follower] = followersOf(cluster)
    const [near, far] = [leader, follower].map((id) => as(cluster.call(id, DistKv.use(Effect.succeed)))) as [Kv, Kv]
    cluster.network.faults.minDelayMs = apartMs
    const busy = cluster.fork(leader, Effect.forever(near.modify(key, add)))
    cluster.run(5 * apartMs)
    return { busy, cluster, far, follower, leader, near }
  }

  it.each(["count", "€".repeat(341), `a${"😀".repeat(255)}`])("take turns, with a key of any length (%#)", (key) => {
    const { busy, cluster, far, follower } = withBusyLeader(35, key)
    for (let i = 0; i < 5; i++) cluster.call(follower, far.modify(key, add, { timeout: 1200 }))
    assert.isUndefined(busy.pollUnsafe())
  })

  it("take turns with rights on that key only", () => {
    const { cluster, far, follower } = withBusyLeader(35, "count", restricted)
    for (let i = 0; i < 5; i++) cluster.call(follower, far.modify("count", add, { timeout: 1200 }))
    const others = [far.set(`${linePrefix("other")}0`, ""), far.list({ prefix: ticketsPrefix })]
    for (const call of others) {
      assert.strictEqual(tagOf(cluster.exit<unknown, unknown>(follower, call)), "InvalidRequest")
    }
  })

  it("leave a gap for a nearby process of an older version", () => {
    const { cluster, far, follower } = withBusyLeader(0.2)
    const older = withoutTurns(far)
    for (let i = 0; i < 10; i++) assert.strictEqual(tagOf(cluster.exit(follower, older("count", add))), "success")
  })

  it("wait for a process that has died in its turn only for a few of its writes", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    const ticket = `${linePrefix("count")}${"0".repeat(idDigits)}`
    cluster.call(leader, set(ticket, "100"))
    const began = cluster.now
    cluster.call(leader, increment())
    assert.approximately(cluster.now - began, 620, 30)
    assert.strictEqual(tagOf(cluster.exit(leader, get(ticket))), "KeyNotFound")
  })

  it("write out of turn rather than miss their deadline", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.call(leader, set(`${linePrefix("count")}${"0".repeat(idDigits)}`, "60000"))
    assert.strictEqual(cluster.call(leader, increment({ timeout: 400 })), 1)
  })

  it("cost no other commit if there is only one", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.network.faults.minDelayMs = 60
    const { revision } = cluster.call(leader, set("other", "1"))
    const began = cluster.now
    cluster.call(leader, Effect.replicateEffect(increment(), 3))
    assert.isBelow(cluster.now - began, 3 * 130)
    assert.strictEqual(cluster.call(leader, set("other", "2")).revision, revision + 4)
  })
})
