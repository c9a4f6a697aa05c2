/** The life of an index in a simulated cluster: declarations, the filling, drops, upgrades and tokens. */
import { SimCluster } from "@distkv/simulator"
import { sampleToken } from "@distkv/simulator/internal"
import { followersOf, leaderOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Schema } from "effect"
import { TestClock } from "effect/testing"
import { findIndexStatuses } from "../../src/domain/indexes/IndexRequest.ts"
import { Collection, DistKv, DistKvLayer, Op, Transaction, type Txn } from "../../src/index.ts"
import { accessOf } from "../../src/service/access/Access.ts"
import { restrict } from "../../src/service/access/Restricted.ts"

const User = Schema.Struct({ mail: Schema.String })
const makeUsers = Collection.make("users/", User, { indexes: { byMail: { on: ["mail"], unique: true } } })
const makePlain = Collection.make("users/", User, { indexes: { byMail: { on: ["mail"] } } })

const request = (index: object) =>
  DistKv.use((kv) => Effect.map(kv.txn({ index } as Txn), (result) => findIndexStatuses(result)!))
const inspect = request({ action: "inspect", prefix: "" })
const dropFirst = Effect.flatMap(
  inspect,
  ([index]) => request({ action: "drop", prefix: index!.prefix, id: index!.id })
)

const store = (count: number) =>
  DistKv.use((kv) => kv.setMany(Array.from({ length: count }, (_, n) => [`users/${n}`, `{"mail":"m${n}"}`])))

/** With such short turns, a step takes one record. */
const withOlderRecords = (count: number) => {
  const cluster = SimCluster.make({ turnWork: 2000 })
  const leader = leaderOf(cluster)
  cluster.call(leader, store(count))
  return { cluster, leader, follower: followersOf(cluster)[0] }
}

const failure = (call: Effect.Effect<unknown, { readonly _tag: string; readonly message: string }, DistKv>) =>
  Effect.map(Effect.flip(call), ({ _tag, message }) => `${_tag}: ${message}`)

describe("a declaration", () => {
  it("is made once for all collections of a store, at the first call, and a small one is ready with it", () => {
    const cluster = SimCluster.make()
    const leader = leaderOf(cluster)
    cluster.call(leader, store(3))
    const all = cluster.call(leader, Effect.replicateEffect(makeUsers, 20))
    cluster.run(500)
    assert.isEmpty(cluster.call(leader, inspect))
    cluster.call(leader, Effect.forEach(all, (users) => users.get("0"), { concurrency: "unbounded" }))
    cluster.run(500)
    cluster.call(followersOf(cluster)[0], Effect.flatMap(makeUsers, (users) => users.index.byMail.ready()))
    const tags = cluster.view.applied.commands.map(({ command }) => command._tag).filter((tag) => tag.endsWith("Index"))
    assert.deepStrictEqual([tags, cluster.call(leader, inspect)[0]?.state], [["DeclareIndex"], "ready"])
  })

  it("needs no quorum to make the collection, and succeeds once there is one", () => {
    const { cluster, follower } = withOlderRecords(1)
    cluster.isolate(follower)
    const users = cluster.call(follower, makeUsers)
    assert.match(cluster.call(follower, failure(users.set("a", { mail: "a" }))), /^(NoLeader|DeadlineExceeded)/)
    cluster.world.after(20_000, () => cluster.heal())
    cluster.call(follower, users.index.byMail.ready())
  })
})

describe("during the filling", () => {
  // fails-with: write-passes-the-filling
  it("lookups and the writes of a unique index wait, and say how far it is; other calls do not", () => {
    const { cluster, follower } = withOlderRecords(300)
    const [users, plain] = cluster.call(follower, Effect.all([makeUsers, makePlain]))
    const [twin, timeout] = [{ mail: "m99" }, 30]
    const waiting = [
      users.index.byMail.get(["m1"], { timeout }),
      users.index.byMail.ready({ timeout }),
      users.set("twin", twin, { timeout }),
      users.update("1", () => twin, { timeout }),
      Transaction.run((tx) => tx.collection(users).set("twin", twin), { timeout })
    ]
    for (const call of waiting) {
      assert.match(cluster.call(follower, failure(call)), /^DeadlineExceeded: .* has indexed \d+ of the older records/)
    }
    cluster.call(
      follower,
      Effect.all([users.get("1"), users.list(), users.delete("2"), plain.set("new", { mail: "n" })])
    )
    assert.strictEqual(cluster.call(follower, inspect)[0]?.state, "filling")
    assert.match(cluster.call(follower, failure(users.set("twin", twin, { timeout: "60s" }))), /same value/)
  })

  // fails-with: delete-overtakes-a-waiting-write
  it("callers that do not wait keep the order of their writes, also through a collection each", () => {
    const { cluster, follower } = withOlderRecords(60)
    const revisions: Array<number> = []
    for (const [n, users] of cluster.call(follower, Effect.replicateEffect(makeUsers, 200)).entries()) {
      const write = n % 7 === 6 ? users.delete("a") : users.set("a", { mail: `a${n}` })
      cluster.fork(
        follower,
        Effect.map<{ readonly revision: number }, unknown, never, void>(
          write,
          ({ revision }) => void (revisions[n] = revision)
        )
      )
      cluster.run(n % 3 === 0 ? 0 : 5)
    }
    cluster.run(2000)
    assert.deepStrictEqual([Object.keys(revisions).length, revisions], [200, revisions.toSorted((a, b) => a - b)])
  })

  // fails-with: leader-leaves-indexes-unfinished
  it("I303: a successor continues where the leader was", () => {
    const { cluster, follower, leader } = withOlderRecords(300)
    cluster.call(follower, Effect.flatMap(makePlain, (users) => users.get("0")))
    cluster.run(100)
    assert.include(cluster.call(follower, inspect)[0], { state: "filling" })
    cluster.crash(leader)
    cluster.run(10_000)
    assert.include(cluster.call(follower, inspect)[0], { state: "ready", filled: 300 })
  })

  it.live("older duplicates and overlong records get a warning each, and get names the duplicates", () => {
    const warnings: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) => void (logLevel === "Warn" && warnings.push(String(message))))
    return Effect.gen(function*() {
      const [kv, users] = [yield* DistKv, yield* makeUsers]
      yield* kv.setMany(["a", "a", "x".repeat(1024)].map((mail, n) => [`users/${n}`, JSON.stringify({ mail })]))
      // A collection would refuse the overlong record, unless that is written while it declares the index.
      yield* request({ action: "declare", prefix: "users/", on: ["mail"], unique: true })
      assert.match(yield* failure(users.index.byMail.get(["a"])), /share this value: "users\/0", "users\/1"\. Change/)
      assert.lengthOf((yield* users.index.byMail.list()).entries, 2)
      assert.match(warnings.join("\n"), /^.* but 1 of its older records repeat.*\n.* leaves out 1 of its older.*$/)
    }).pipe(Effect.provide(DistKvLayer.memory), Effect.provide(Logger.layer([logger])))
  })
})

describe("a restore", () => {
  /** A service whose store is replaced by that of another cluster. */
  const withTwoStores = Effect.gen(function*() {
    const open = Effect.map(Layer.build(Layer.fresh(DistKvLayer.memory)), Context.get(DistKv))
    const [first, second] = [yield* open, yield* open]
    let current = first
    const forward = <Name extends "txn" | "list" | "getMany" | "set">(name: Name) =>
      ((...args: never) => (current[name] as (...args: never) => unknown)(...args)) as typeof first[Name]
    const status = Effect.suspend(() =>
      Effect.map(current.status, (own) => ({ ...own, clusterId: (current === first ? "a" : "b") as never }))
    )
    const kv = {
      ...first,
      txn: forward("txn"),
      list: forward("list"),
      getMany: forward("getMany"),
      set: forward("set"),
      status
    }
    return { second, kv, restore: () => void (current = second) }
  })

  // fails-with: ready-is-trusted-for-ever, restore-counts-as-a-drop
  it.effect("makes a process declare its indexes again, before its next write", () =>
    Effect.gen(function*() {
      const { kv, restore, second } = yield* withTwoStores
      const [users, plain] = yield* Effect.provideService(Effect.all([makeUsers, makePlain]), DistKv, kv)
      yield* Effect.all([
        users.set("a", { mail: "a" }),
        plain.index.byMail.ready(),
        second.set("users/b", '{"mail":"b"}')
      ])
      restore()
      yield* TestClock.adjust(2000)
      assert.match(yield* Effect.provideService(failure(users.set("twin", { mail: "b" })), DistKv, kv), /same value/)
      assert.deepStrictEqual((yield* plain.index.byMail.list()).entries.map(({ key }) => key), ["b"])
    }).pipe(Effect.provide(Logger.layer([]))))
})

describe("a drop", () => {
  // fails-with: lookup-trusts-its-id
  it("fails lookups at once and frees writes, and lookups use the index again once it is declared anew", () => {
    const { cluster, follower, leader } = withOlderRecords(50)
    const users = cluster.call(follower, Effect.tap(makeUsers, ({ index }) => index.byMail.ready()))
    assert.strictEqual(cluster.call(leader, dropFirst)[0]?.state, "dropping")
    const lookups = [users.index.byMail.list(), Transaction.run((tx) => tx.collection(users).index.byMail.list())]
    for (const lookup of lookups) assert.match(cluster.call(follower, failure(lookup)), /has been dropped/)
    cluster.call(follower, users.set("twin", { mail: "m1" }))
    cluster.call(leader, Effect.flatMap(makeUsers, ({ index }) => index.byMail.ready()))
    assert.lengthOf(cluster.call(follower, users.index.byMail.list()).entries, 51)
    cluster.call(leader, dropFirst)
    cluster.run(1000)
    assert.isEmpty(cluster.call(leader, DistKv.use((kv) => kv.list({ prefix: ".distkv/" }))).entries)
  })
})

describe("a token", () => {
  /** Each restricted service is used on a node of its own, since a process shares what it knows about an index. */
  const using = <A, E>(role: "read" | "write", prefixes: ReadonlyArray<string>, call: Effect.Effect<A, E, DistKv>) =>
    DistKv.use((kv) => {
      const rights = { ...sampleToken(1), role, prefixes }
      return Effect.provideService(call, DistKv, restrict(kv, rights, accessOf(kv)!.ownership(rights.hash), 1024))
    })
  const list = Effect.flatMap(makeUsers, (users) => users.index.byMail.list())

  it("that may only read uses an index that exists, and one that may write the collection declares it", () => {
    const { cluster, follower, leader } = withOlderRecords(2)
    assert.match(cluster.call(follower, failure(using("read", ["users/"], list))), /needs the role write/)
    assert.lengthOf(cluster.call(leader, using("write", ["us"], list)).entries, 2)
    assert.lengthOf(cluster.call(follower, using("read", ["users/"], list)).entries, 2)
    assert.match(cluster.call(follower, failure(using("read", [], dropFirst))), /needs the role write/)
  })

  it("for a part of the collection writes, and gets refusals, but no lookups", () => {
    const { cluster, follower, leader } = withOlderRecords(2)
    cluster.call(leader, list)
    const set = (mail: string) =>
      using("write", ["users/a"], Effect.flatMap(makeUsers, (users) => users.set("a", { mail })))
    cluster.call(follower, set("new"))
    assert.match(cluster.call(follower, failure(set("m1"))), /same value/)
    assert.match(cluster.call(follower, failure(using("write", ["users/a"], list))), /right to its whole collection/)
  })

  // fails-with: own-prefix-reads-indexes, drop-ignores-the-prefix
  it("reaches the keys of an index only through its whole collection, and never writes them", () => {
    const { cluster, leader } = withOlderRecords(2)
    cluster.call(leader, list)
    const kv = cluster.call(leader, DistKv.use(Effect.succeed))
    const { key } = cluster.call(leader, kv.list({ prefix: ".distkv/index/" })).entries[0]!
    const stem = ".distkv/index/6:users//"
    type Call = (own: typeof kv) => Effect.Effect<unknown, { readonly _tag: string }>
    const isDenied = (prefix: string) => (call: Call): boolean =>
      cluster.call(
        leader,
        using(
          "write",
          [prefix],
          Effect.match(DistKv.use(call), { onSuccess: () => false, onFailure: (error) => "denied" in error })
        )
      )
    const reads: ReadonlyArray<Call> = [
      (own) => own.get(key),
      (own) => own.getMany([key]),
      (own) => own.list({ prefix: stem }),
      (own) => own.txn({ then: [Op.list({ from: stem, to: `${stem}z` })] })
    ]
    const never: ReadonlyArray<Call> = [
      ...[".", ".distkv/", ".distkv/index/", ".distkv/index/6:users/"].map((prefix): Call => (own) =>
        own.list({ prefix })
      ),
      (own) => own.list({ from: stem, to: ".distkv/index/7" }),
      (own) => own.list({ from: ".distkv/a", to: ".distkv/z" }),
      (own) => own.set(key, ""),
      (own) => own.deleteRange({ prefix: stem })
    ]
    assert.deepStrictEqual(reads.map(isDenied("users/")), reads.map(() => false))
    assert.deepStrictEqual(never.map(isDenied("users/")), never.map(() => true))
    for (const prefix of [".", ".distkv/", stem, "users//", "users/a", "other/"]) {
      assert.isTrue([...reads, ...never].every(isDenied(prefix)), prefix)
    }
    assert.isFalse(isDenied(".distkv/")((own) => own.list({ prefix: ".distkv/turns/" })))
    const { id } = cluster.call(leader, inspect)[0]!
    cluster.call(leader, using("write", ["other/"], request({ action: "drop", prefix: "other/", id })))
    assert.strictEqual(cluster.call(leader, inspect)[0]?.state, "ready")
  })
})
