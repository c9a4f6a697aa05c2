/** No call sees a key after its time (I310), and none ends early (I39, I141). */
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema, Stream } from "effect"
import { ownFeatures } from "../../../src/domain/Features.ts"
import { type AtRevision, Collection, DistKv, Guard, Op, type ReadOptions, Transaction } from "../../../src/index.ts"

type Kv = DistKv["Service"]

const minute = 60_000
const hour = 60 * minute
/** A time to live is lengthened by up to 100 ms. */
const grainMs = 101
const stale = { consistency: "stale" } as const
/** Heartbeats are rare, so that ended keys stay for a while unless a call has them deleted. */
const settings = { electionTimeout: 5000, heartbeat: 1000 }

const start = (options: SimClusterOptions = {}): SimCluster => {
  const cluster = SimCluster.make({ settings, ...options })
  cluster.start()
  cluster.converge()
  return cluster
}

const call = <A, E>(cluster: SimCluster, id: string, use: (kv: Kv) => Effect.Effect<A, E, DistKv>): A =>
  cluster.call(id, DistKv.use(use))

const findFollower = (cluster: SimCluster): string => cluster.ids.find((id) => id !== cluster.leader())!

const has = (kv: Kv, key: string, options: ReadOptions & AtRevision = {}): Effect.Effect<boolean, unknown> =>
  kv.get(key, options).pipe(Effect.as(true), Effect.catchTag("KeyNotFound", () => Effect.succeed(false)))

const isStored = (cluster: SimCluster, id: string, key: string): boolean =>
  call(
    cluster,
    id,
    (kv) => Effect.flatMap(kv.get("a", stale), ({ revision }) => has(kv, key, { atRevision: revision }))
  )

const restartAfter = (cluster: SimCluster, ms: number): void => {
  for (const id of cluster.ids) cluster.crash(id)
  cluster.run(ms)
  for (const id of cluster.ids) cluster.restart(id)
}

const jumpClocks = (cluster: SimCluster, ms: number): void => {
  for (const id of cluster.ids) cluster.node(id).host!.jumpWallClock(ms)
}

const User = Schema.Struct({ mail: Schema.String })
const users = Collection.make("users/", User, { indexes: { mail: { on: ["mail"], unique: true } } })
const range = { prefix: "k/" }

/** Each tells whether it has seen the key `k/2` or the user `ann`. The keys `k/0`, `k/1` and `k/3` stay. */
const looks: Readonly<Record<string, (kv: Kv) => Effect.Effect<boolean, unknown, DistKv>>> = {
  "get": (kv) => has(kv, "k/2"),
  "stale get": (kv) => has(kv, "k/2", stale),
  "getMany": (kv) => Effect.map(kv.getMany(["k/2"]), ({ entries }) => entries[0] !== null),
  "stale getMany": (kv) => Effect.map(kv.getMany(["k/2"], stale), ({ entries }) => entries[0] !== null),
  "list": (kv) => Effect.map(kv.list(range), ({ entries }) => entries.length !== 3),
  "stale list": (kv) => Effect.map(kv.list({ ...range, ...stale }), ({ entries }) => entries.length !== 3),
  "count": (kv) => Effect.map(kv.list({ ...range, limit: 1, count: true }), ({ count }) => count !== 3),
  "stale count": (kv) => Effect.map(kv.list({ ...range, ...stale, limit: 1, count: true }), ({ count }) => count !== 3),
  "entries": (kv) => Effect.map(Stream.runCount(kv.entries(range)), (count) => count !== 3),
  "guard": (kv) => Effect.map(kv.txn({ if: [Guard.version("k/2", ">", 0)], then: [] }), ({ succeeded }) => succeeded),
  "guard of a write": (kv) =>
    Effect.map(kv.txn({ if: [Guard.version("k/2", ">", 0)], then: [Op.set("b", "")] }), ({ succeeded }) => succeeded),
  "create": (kv) => Effect.isFailure(kv.set("k/2", "", { ifRevision: 0 })),
  "new time": (kv) => Effect.isSuccess(kv.set("k/2", "", { keepValue: true, ttl: hour })),
  "delete": (kv) => Effect.map(kv.delete("k/2"), ({ deleted }) => deleted),
  "deleteRange": (kv) => Effect.map(kv.deleteRange(range), ({ deleted }) => deleted !== 3),
  "second read of a transaction": () =>
    Effect.map(
      Transaction.run((tx) => Effect.andThen(tx.get("a"), Effect.suspend(() => tx.get("k/2")))),
      Option.isSome
    ),
  "lookup": () => Effect.flatMap(users, ({ index }) => Effect.map(index.mail.get(["a@b"]), Option.isSome)),
  "unique value": () => Effect.flatMap(users, (all) => Effect.isFailure(all.set("bob", { mail: "a@b" })))
}

const setLooked = (kv: Kv, ttl: number): Effect.Effect<void, unknown, DistKv> =>
  Effect.gen(function*() {
    const all = yield* users
    yield* all.index.mail.ready()
    for (const key of ["a", "k/0", "k/1", "k/3"]) yield* kv.set(key, "")
    yield* all.set("ann", { mail: "a@b" }, { ttl })
    yield* kv.set("k/2", "", { ttl })
  })

/** Sets keys that end within a moment of each other. */
const setMass = (kv: Kv, count: number, ttl: number): Effect.Effect<void, unknown> =>
  Effect.forEach(
    Array.from({ length: count / 100 }, (_, i) => Array.from({ length: 100 }, (_, j) => `m/${i}/${j}`)),
    (keys) => kv.txn({ then: keys.map((key) => Op.set(key, "", { ttl })) }),
    { discard: true }
  )

describe.each([5, 6])("at level %i, a key that has just ended", (level) => {
  it.each(Object.keys(looks))("is not seen by: %s", (name) => {
    const cluster = start({ stored: { features: ownFeatures, level } })
    const follower = findFollower(cluster)
    call(cluster, follower, (kv) => setLooked(kv, 3200))
    cluster.run(3200 + grainMs + 5)
    assert.isTrue(isStored(cluster, follower, "k/2"), "no heartbeat has deleted it yet")
    assert.isFalse(call(cluster, follower, looks[name]!))
  })
})

it("without a quorum, stale reads hide any number of ended keys", () => {
  const cluster = start()
  const follower = findFollower(cluster)
  call(
    cluster,
    follower,
    (kv) => Effect.andThen(setMass(kv, 3500, minute), kv.setMany([["m/0", ""], ["m/2/x", ""], ["m/x", ""]]))
  )
  for (const id of cluster.ids) if (id !== follower) cluster.crash(id)
  cluster.run(2 * minute)
  const mass = { prefix: "m/", ...stale }
  const { entries } = call(cluster, follower, (kv) => kv.list(mass))
  assert.deepStrictEqual(entries.map(({ key }) => key), ["m/0", "m/2/x", "m/x"])
  assert.include(call(cluster, follower, (kv) => kv.list({ ...mass, limit: 1, count: true })), { count: 3, more: true })
  assert.strictEqual(call(cluster, follower, (kv) => Stream.runCount(kv.entries(mass))), 3)
})

it.each(["end", "are deleted"])("a transaction that only reads ends although keys %s during each run", (fate) => {
  const cluster = start({ nodes: 1 })
  const keys = Array.from({ length: 100 }, (_, i) => `s/${i}`)
  const set = (kv: Kv) =>
    Effect.forEach(keys, (key, i) => kv.set(key, "", { ttl: fate === "end" ? 500 + 100 * i : hour }))
  call(cluster, "n1", set)
  let runs = 0
  const report = (kv: Kv) =>
    Transaction.run(Effect.fnUntraced(function*(tx) {
      yield* tx.get("a")
      yield* Effect.sleep(700)
      if (fate !== "end") yield* Transaction.outside(kv.delete(keys[runs]!))
      runs++
      if (fate === "end") yield* tx.list({ prefix: "s/" })
      else yield* Effect.forEach(keys, tx.get)
    }))
  call(cluster, "n1", report)
  assert.strictEqual(runs, 2)
})

it("a key of an hour lives for an hour, and no longer", () => {
  const cluster = start({ nodes: 1 })
  call(cluster, "n1", (kv) => kv.set("k", "", { ttl: hour }))
  cluster.run(hour - 50)
  assert.isTrue(call(cluster, "n1", (kv) => has(kv, "k")))
  cluster.run(50 + grainMs)
  assert.isFalse(call(cluster, "n1", (kv) => has(kv, "k")))
})

it("a follower whose heartbeats were late learns the time with its read", () => {
  const cluster = start()
  const [leader, follower] = [cluster.leader()!, findFollower(cluster)]
  // By then, the clock is logged so rarely that the read needs no new entry, which would bring the time too.
  call(cluster, follower, (kv) => kv.set("long", "", { ttl: hour }))
  cluster.run(minute)
  call(cluster, follower, (kv) => kv.set("k", "", { ttl: 2200 }))
  const { term } = cluster.view.node(leader).last!
  // One heartbeat waits in its socket, and no other reaches it until it has the answer for its read.
  cluster.pause(follower)
  cluster.run(1100)
  const until = cluster.now + 1300
  cluster.network.filter = ({ message, to }) =>
    to === follower && message._tag === "AppendRequest" && cluster.now < until ? "drop" : "deliver"
  cluster.run(1100 + grainMs + 5)
  cluster.resume(follower)
  cluster.run(1)
  assert.isFalse(call(cluster, follower, (kv) => has(kv, "k")))
  assert.strictEqual(cluster.view.node(leader).last!.term, term)
})

it("after a downtime, calls wait only for the keys that they meet", () => {
  const slow = { ...settings, checkpointBytes: 2 ** 20 }
  const cluster = start({ nodes: 1, settings: slow })
  call(cluster, "n1", (kv) => Effect.andThen(setMass(kv, 5000, minute), setLooked(kv, 2 * minute)))
  cluster.run(15_000)
  cluster.crash("n1")
  cluster.run(hour)
  // Without checkpoints, only the first few thousand keys can be deleted.
  cluster.node("n1").disk.stateDevice.hang()
  cluster.restart("n1")
  for (const name of ["stale get", "count", "lookup", "unique value", "create"]) {
    assert.isFalse(call(cluster, "n1", looks[name]!), name)
  }
  assert.isFalse(call(cluster, "n1", (kv) => has(kv, "m/49/0")))
  assert.isTrue(isStored(cluster, "n1", "m/49/1"), "most keys are still waiting for their deletion")
})

it("a node that starts without its cluster hides the keys that have ended meanwhile", () => {
  const cluster = start()
  call(cluster, "n1", (kv) => Effect.andThen(kv.set("k", "", { ttl: minute }), kv.set("long", "", { ttl: 2 * hour })))
  cluster.run(15_000)
  for (const id of cluster.ids) cluster.crash(id)
  cluster.run(hour)
  cluster.restart("n1")
  assert.deepStrictEqual(call(cluster, "n1", (kv) => kv.list(stale)).entries.map(({ key }) => key), ["long"])
})

it.each([1, 3])("clocks of %i nodes that start decades behind, and are corrected, end no key early", (nodes) => {
  const cluster = start({ nodes })
  call(cluster, "n1", (kv) => kv.set("k", "", { ttl: hour }))
  restartAfter(cluster, minute)
  jumpClocks(cluster, -1.7e12)
  cluster.run(minute)
  jumpClocks(cluster, 1.7e12)
  cluster.run(minute)
  assert.closeTo(call(cluster, "n1", (kv) => kv.get("k")).expiresInMs!, 57 * minute, 5000)
})

it.each([1, 3])("a leader of %i whose event loop keeps blocking ends leases and keys", (nodes) => {
  const cluster = start({ nodes, settings: { electionTimeout: 1000 } })
  const leader = cluster.leader()!
  const { id } = call(cluster, leader, (kv) => kv.leases.grant({ ttl: 2000 }))
  call(cluster, leader, (kv) => Effect.andThen(kv.set("leased", "", { lease: id }), kv.set("k", "", { ttl: 2000 })))
  const block = (times: number): number => {
    for (let i = 0; i < times; i++) {
      for (const id of cluster.ids) cluster.pause(id)
      cluster.run(600)
      for (const id of cluster.ids) cluster.resume(id)
      cluster.run(20)
    }
    const { revision } = call(cluster, leader, (kv) => kv.list(stale))
    return call(cluster, leader, (kv) => kv.list({ atRevision: revision })).entries.length
  }
  assert.deepStrictEqual([block(3), block(1), block(3)], [2, 1, 0])
})
