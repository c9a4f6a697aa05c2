/** What recipes cost, and what they do when replies, history or the leader are lost. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema, Scope, Stream } from "effect"
import { DistKv, OutcomeUnknown, type ServiceError } from "../../src/index.ts"
import { accessOf, restrict, withRecipes } from "../../src/internal.ts"

type Kv = DistKv["Service"]

const started = () => {
  const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout: 300, heartbeat: 60 } })
  const leader = leaderOf(cluster)
  const [follower] = followersOf(cluster)
  cluster.run(1000)
  const kvOf = (id: string): Kv => cluster.call(id, DistKv.use(Effect.succeed))
  const keys = () => cluster.call(leader, kvOf(leader).list()).entries.map(({ key }) => key)
  return { cluster, leader, follower, keys, atLeader: kvOf(leader), kv: kvOf(follower) }
}

/** Gives the effect a scope that is never closed. */
const kept = <A, E>(effect: Effect.Effect<A, E, Scope.Scope>) => Scope.provide(effect, Scope.makeUnsafe())

/** Recipes that count their reads and writes, and the changes that their watches deliver. */
const counting = (kv: Kv, counts = { lists: 0, changes: 0, writes: 0 }) => {
  const write = <A, E>(call: Effect.Effect<A, E>) => Effect.andThen(Effect.sync(() => counts.writes++), call)
  const counted = withRecipes({
    ...kv,
    txn: (txn, options) => write(kv.txn(txn, options)),
    leases: {
      ...kv.leases,
      grant: (lease, options) => write(kv.leases.grant(lease, options)),
      revoke: (id, options) => write(kv.leases.revoke(id, options))
    },
    list: (options) => Effect.tap(kv.list(options), Effect.sync(() => counts.lists++)),
    watch: (range, options) =>
      Stream.tap(kv.watch(range, options), ({ _tag }) => Effect.sync(() => _tag === "Changes" && counts.changes++))
  })
  return { counts, counted }
}

/** Recipes whose watches stop reading while `gate.isOpen` is false. */
const lagging = (kv: Kv) => {
  const gate = { isOpen: true }
  const pass = Effect.repeat(Effect.sleep(10), { until: () => gate.isOpen })
  return {
    gate,
    slow: withRecipes({ ...kv, watch: (range, options) => Stream.tap(kv.watch(range, options), () => pass) })
  }
}

describe("a lock", () => {
  it.each([1, 3])("with %i permits costs two commits and two calls, however long it is held", (permits) => {
    const { atLeader, cluster, leader } = started()
    const writer = restrict(
      atLeader,
      { name: "w", role: "write", prefixes: ["lock/a/"] },
      accessOf(atLeader)!.ownership("w"),
      100
    )
    for (const kv of [atLeader, writer]) {
      const { counted, counts } = counting(kv)
      const before = cluster.view.committed.length
      cluster.call(leader, counted.withLock("a", { ttl: 3000, permits })(Effect.sleep(7000)))
      assert.deepStrictEqual([cluster.view.committed.length - before, counts], [2, { lists: 0, changes: 0, writes: 2 }])
    }
  })

  it("costs a read and two commits to try, and only the read if it is held", () => {
    const { atLeader, cluster, leader } = started()
    const { counted, counts } = counting(atLeader)
    const before = cluster.view.committed.length
    const tries = cluster.call(leader, Effect.scoped(Effect.all([counted.tryLock("a"), counted.tryLock("a")])))
    assert.deepStrictEqual(tries.map(Option.isSome), [true, false])
    assert.deepStrictEqual([cluster.view.committed.length - before, counts], [2, { lists: 2, changes: 0, writes: 2 }])
  })

  it("costs three commits with a ttl below the minimum", () => {
    const { atLeader, cluster, leader } = started()
    const before = cluster.view.committed.length
    assert.strictEqual(
      cluster.call(leader, atLeader.withLock("a", { ttl: 100 })((_, lock) => Effect.succeed(lock.ttl))),
      450
    )
    assert.strictEqual(cluster.view.committed.length - before, 3)
  })

  it("passes among 64 waiters of one process with two commits each, and only the first one reads", () => {
    const { cluster, follower, kv } = started()
    const { counted, counts } = counting(kv)
    const holder = cluster.call(follower, kept(kv.lock("a")))
    const before = cluster.view.committed.length
    const tokens: Array<number> = []
    const use = counted.withLock("a")((token) => Effect.sync(() => tokens.push(token)))
    for (let i = 0; i < 64; i++) cluster.fork(follower, use)
    cluster.run(1000)
    cluster.call(follower, holder.release)
    cluster.run(3000)
    assert.deepStrictEqual(tokens, Array.from({ length: 64 }, (_, i) => holder.token + 1 + i))
    assert.deepStrictEqual([cluster.view.committed.length - before, counts.lists], [2 * 64 + 1, 1])
  })

  it.each([[1, 20, 1], [3, 1, 0]])(
    "with %i permits wakes one of 20 waiters in %i processes",
    (permits, count, lists) => {
      const { cluster, follower, kv } = started()
      const counts = { lists: 0, changes: 0, writes: 0 }
      const processes = Array.from({ length: count }, () => counting(kv, counts).counted)
      const take = (i: number) => kept(processes[i % count]!.lock("a", { permits }))
      const holders = Array.from({ length: permits }, () => cluster.call(follower, take(0)))
      const waiters = Array.from({ length: 20 }, (_, i) => cluster.fork(follower, take(i)))
      cluster.run(1000)
      Object.assign(counts, { lists: 0, changes: 0, writes: 0 })
      cluster.call(follower, holders[0]!.release)
      cluster.run(12_000)
      assert.deepStrictEqual(counts, { lists, changes: 1, writes: 1 })
      assert.lengthOf(waiters.filter((fiber) => fiber.pollUnsafe() !== undefined), 1)
    }
  )

  it("stops the body of an isolated holder a third of the ttl before the next one starts", () => {
    const { atLeader, cluster, follower, kv, leader } = started()
    let stoppedAt = Infinity
    const body = Effect.onInterrupt(Effect.never, () => Effect.sync(() => stoppedAt = cluster.now))
    const holder = cluster.fork(follower, kv.withLock("a", { ttl: 3000 })(body))
    cluster.run(5000)
    cluster.isolate(follower)
    assert.isAtLeast(cluster.call(leader, atLeader.withLock("a")(Effect.sync(() => cluster.now))) - stoppedAt, 1000)
    cluster.run(1000)
    assert.strictEqual(tagOf(holder.pollUnsafe()!), "LockLost")
  })

  it("is reported as lost if its body ends during a long pause", () => {
    const { cluster, follower, kv } = started()
    const holder = cluster.fork(follower, kv.withLock("a", { ttl: 3000 })(Effect.sleep(200)))
    cluster.run(100)
    cluster.pause(follower)
    cluster.run(5000)
    cluster.resume(follower)
    cluster.run(2000)
    assert.strictEqual(tagOf(holder.pollUnsafe()!), "LockLost")
  })

  it("and its queue outlast the leader", () => {
    const { cluster, follower, kv, leader } = started()
    const users = [1, 2].map(() => cluster.fork(follower, kv.withLock("a", { ttl: 3000 })(Effect.sleep(4000))))
    cluster.run(1000)
    cluster.crash(leader)
    cluster.run(9000)
    assert.deepStrictEqual(users.map((user) => tagOf(user.pollUnsafe()!)), ["success", "success"])
  })

  it("is taken and released although outcomes are unknown", () => {
    const { cluster, follower, keys, kv } = started()
    const unknown = Effect.fail(new OutcomeUnknown({ message: "no reply" }))
    const lose = { replies: 2, revocations: 2 }
    const lossy = withRecipes({
      ...kv,
      txn: (txn, options) => Effect.tap(kv.txn(txn, options), () => lose.replies-- > 0 ? unknown : Effect.void),
      leases: { ...kv.leases, revoke: (id) => lose.revocations-- > 0 ? unknown : kv.leases.revoke(id) }
    })
    const token = lossy.withLock("a")((token) => Effect.succeed<number>(token))
    const { revision } = cluster.call(follower, kv.list())
    // Each of the two lost entries was written and removed.
    assert.deepStrictEqual([cluster.call(follower, token), keys()], [revision + 5, []])
    lose.replies = Infinity
    assert.deepStrictEqual([tagOf(cluster.exit(follower, token)), keys()], ["OutcomeUnknown", []])
  })

  it("refuses an entry that arrives after its caller has given up, or has tried again", () => {
    const { cluster, follower, keys, kv } = started()
    const late: Array<Effect.Effect<unknown, ServiceError>> = []
    let lost = 0
    const delaying = withRecipes({
      ...kv,
      txn: (txn, options) =>
        lost-- > 0 && late.push(kv.txn(txn, options)) > 0
          ? Effect.fail(new OutcomeUnknown({ message: "no reply" }))
          : kv.txn(txn, options)
    })
    for (const [count, end] of [[1, "success"], [Infinity, "OutcomeUnknown"]] as const) {
      lost = count
      assert.strictEqual(tagOf(cluster.exit(follower, delaying.withLock("a", { timeout: 500 })(Effect.void))), end)
    }
    cluster.run(50_000)
    assert.isAbove(late.length, 2)
    for (const txn of late) assert.strictEqual(tagOf(cluster.exit(follower, txn)), "InvalidRequest")
    assert.deepStrictEqual(keys(), [])
  })

  it("leaves no entry or lease behind, whenever its caller is interrupted", () => {
    const { cluster, follower, keys, kv } = started()
    const use = kv.withLock("a")(Effect.sleep(1))
    for (let ms = 0.1, isDone = false; !isDone; ms += 0.2) {
      const both = Effect.all([use, use], { concurrency: 2 })
      isDone = Option.isSome(cluster.call(follower, Effect.timeoutOption(both, ms)))
      cluster.run(50)
      assert.deepStrictEqual([keys(), cluster.call(follower, kv.leases.list())], [[], []], `interrupted after ${ms} ms`)
    }
  })

  it.each([1, 2])("with %i permits reaches a waiter whose history was cut", (permits) => {
    const { atLeader, cluster, follower, kv, leader } = started()
    const { gate, slow } = lagging(kv)
    const holder = cluster.call(leader, kept(atLeader.lock("a")))
    gate.isOpen = false
    const waiter = cluster.fork(follower, kept(slow.lock("a", { permits })))
    cluster.run(1000)
    cluster.call(leader, holder.release)
    cluster.call(leader, atLeader.compact(cluster.call(leader, set("k", "v")).revision))
    cluster.run(1000)
    gate.isOpen = true
    cluster.run(1000)
    assert.strictEqual(tagOf(waiter.pollUnsafe()!), "success")
  })
})

it("whileLeader moves away from an isolated node, comes back, and ends with its node", () => {
  const { atLeader, cluster, follower, kv, leader } = started()
  const events: Array<string> = []
  const note = (event: string) => Effect.sync(() => events.push(event))
  const lead = (store: Kv, name: string, ms: number) =>
    store.whileLeader("e", { ttl: 3000 })(Effect.ensuring(Effect.tap(note(name), Effect.sleep(ms)), note("stop")))
  const first = cluster.fork(leader, lead(kv, "first", Infinity))
  cluster.run(1000)
  cluster.isolate(follower)
  cluster.call(leader, lead(atLeader, "second", 20_000))
  cluster.heal()
  cluster.run(5000)
  cluster.close(follower)
  cluster.run(2000)
  assert.deepStrictEqual(events, ["first", "stop", "second", "stop", "first", "stop"])
  assert.strictEqual(tagOf(first.pollUnsafe()!), "Shutdown")
})

describe("a live map", () => {
  it("says when its node has no leader", () => {
    const { cluster, follower, kv } = started()
    const live = cluster.call(follower, kept(kv.liveMap("", Schema.Int)))
    const seen: Array<boolean> = []
    cluster.fork(follower, Stream.runForEach(live.changes, ({ hasLeader }) => Effect.sync(() => seen.push(hasLeader))))
    cluster.run(10_000)
    cluster.isolate(follower)
    cluster.run(4000)
    assert.deepStrictEqual(seen, [true, false])
    cluster.heal()
    cluster.run(4000)
    assert.deepStrictEqual(seen, [true, false, true])
  })

  it("starts from the newest values in the history that decode, but not from before a delete or a cut", () => {
    const { atLeader, cluster, follower, kv, leader } = started()
    const write = (key: string, ...values: ReadonlyArray<string | null>) => {
      for (const value of values) {
        cluster.call<unknown, unknown>(leader, value === null ? atLeader.delete(key) : set(key, value))
      }
    }
    write("cut", "1", "x")
    write("old", "2")
    cluster.call(leader, atLeader.compact(cluster.call(leader, set("valid", "3")).revision))
    write("old", "x")
    write("spoiled", "4", "5", "x", "y")
    write("deleted", "6", null, "x")
    write("never", "x", "y")
    const { invalid, values } = cluster.call(
      follower,
      Effect.flatMap(kept(kv.liveMap("", Schema.Int)), (it) => it.state)
    )
    assert.deepStrictEqual(Object.fromEntries(values), { old: 2, spoiled: 5, valid: 3 })
    assert.deepStrictEqual([...invalid.keys()], ["cut", "deleted", "never", "old", "spoiled"])
  })

  it("starts over when its history was cut", () => {
    const { atLeader, cluster, follower, kv, leader } = started()
    const { gate, slow } = lagging(kv)
    cluster.call(leader, atLeader.setMany([["gone", "1"], ["spoiled", "2"]]))
    const live = cluster.call(follower, kept(slow.liveMap("", Schema.Int)))
    gate.isOpen = false
    cluster.run(2000)
    cluster.call(leader, atLeader.delete("gone"))
    const { revision } = cluster.call(leader, atLeader.setMany([["new", "3"], ["spoiled", "x"]]))
    cluster.call(leader, atLeader.compact(revision))
    cluster.run(1000)
    gate.isOpen = true
    cluster.run(2000)
    const { invalid, values } = cluster.call(follower, live.state)
    assert.deepStrictEqual([Object.fromEntries(values), [...invalid.keys()]], [{ spoiled: 2, new: 3 }, ["spoiled"]])
  })
})
