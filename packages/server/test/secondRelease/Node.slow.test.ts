/** A program of the second release that uses the calls that it added to a node, and the parts that they are made of. */
import * as Core from "@distkv/core"
import * as Testing from "@distkv/core/testing"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Exit, Logger, Option, Schema, type Scope, Stream, Tracer } from "effect"
import { assertMatches } from "./assertMatches.ts"

const { Guard, Op } = Core
const timeout = "30 seconds"
const text = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes)

const onNode = (name: string, use: (kv: Core.DistKv["Service"]) => Effect.Effect<void, unknown, Scope.Scope>) =>
  it.live(name, () =>
    Effect.flatMap(Core.DistKv, use).pipe(
      Effect.scoped,
      Effect.provide(Core.DistKvLayer.memory),
      Effect.provide(Logger.layer([]))
    ))

onNode("transactions, the past and watches", (kv) =>
  Effect.gen(function*() {
    const { revision } = yield* kv.setMany([["a", "1"], ["b", "2"]], { timeout })
    const done = yield* kv.txn({
      if: [
        Guard.present("a"),
        Guard.absent("c"),
        Guard.empty({ prefix: "z" }),
        Guard.value("a", "=", "1"),
        Guard.version("a", "<", 2),
        Guard.lease("a", "=", 0),
        Guard.createRevision("a", ">", 0),
        Guard.modRevision("a", "!=", 0)
      ],
      then: [
        Op.set("a", "3", { previous: true }),
        Op.delete("b"),
        Op.deleteRange({ prefix: "z" }),
        Op.list(),
        Op.get("a")
      ],
      else: []
    }, { timeout })
    assert.isTrue(done.succeeded && text(done.responses[0].previous?.value) === "1" && done.responses[1].deleted)
    assert.strictEqual(text((yield* kv.get("a", { atRevision: revision })).value), "1")
    assert.strictEqual((yield* kv.list({ atRevision: revision, count: true })).count, 2)
    assertMatches(yield* kv.getMany(["a", "b"]), { entries: [{ version: 2 }, null] })
    assert.lengthOf(yield* Stream.runCollect(kv.entries({ atRevision: revision })), 2)
    const watched = kv.watch({ all: true }, { sinceRevision: done.revision, previous: true, progress: "1 minute" })
    assertMatches(yield* Stream.runCollect(Stream.take(watched, 2)), [
      { _tag: "Started" },
      { _tag: "Changes", events: [{ _tag: "Put" }, { _tag: "Delete", key: "b" }] }
    ])
    assert.strictEqual((yield* kv.compact(done.revision)).compactRevision, done.revision)
    assert.strictEqual((yield* Effect.flip(kv.get("a", { atRevision: revision })))._tag, "Compacted")
    for (const modify of [kv.modify, Core.modifyOver(kv, 100)]) {
      assert.isNumber((yield* modify("a", (entry) => [entry?.version, { value: "4" }], { timeout })).result)
    }
  }))

onNode("leases and times to live", (kv) =>
  Effect.gen(function*() {
    const { id, ttl } = yield* kv.leases.grant({ ttl: "1 hour", id: 7 }, { timeout })
    yield* kv.set("a", "1", { lease: id })
    yield* kv.set("a", "2", { keepLease: true })
    yield* kv.set("b", "1", { ttl: "1 hour" })
    assert.strictEqual((yield* kv.get("b")).ttl, ttl)
    assert.deepStrictEqual([yield* kv.leases.keepAlive(id), (yield* kv.leases.get(id)).keys], [{ ttl }, ["a"]])
    assertMatches(yield* kv.leases.list(), [{ id, ttl }])
    assert.strictEqual((yield* kv.leases.revoke(id)).deleted, 1)
    for (const hold of [kv.lease, Core.leaseOver(kv.leases)]) assert.strictEqual((yield* hold({ ttl })).ttl, ttl)
    const questions = new Core.LeaseQuestions({ now: () => 0, patience: 1000, ask: (ids) => Effect.succeed(ids) })
    assert.deepStrictEqual([yield* questions.ask(id, 30_000), yield* questions.askAll([id], 30_000)], [7, [7]])
  }))

onNode("locks, elections and live values", (node) =>
  Effect.gen(function*() {
    const kv = Core.withRecipes(node)
    const lock: Core.Lock = yield* kv.lock("job", { ttl: "1 minute", wait: "1 minute", permits: 1, timeout })
    assert.isTrue(Option.isNone(yield* node.tryLock("job")) && (yield* kv.txn({ if: [lock.guard] })).succeeded)
    yield* lock.release
    assert.isAbove(yield* kv.withLock("job")((token) => Effect.succeed(token)), lock.token)
    const election = kv.election("boss")
    const leadership = yield* election.campaign("me")
    yield* leadership.proclaim("still me")
    assert.strictEqual(text(Option.getOrUndefined(yield* election.leader)?.value), "still me")
    yield* leadership.resign
    assert.strictEqual(yield* kv.whileLeader("boss", { value: "next" })(Effect.succeed(1)), 1)
    yield* kv.set("live/a", "5")
    assert.deepStrictEqual(yield* (yield* kv.live("live/a", Schema.Int)).get, Option.some(5))
    const map = yield* kv.liveMap("live/", Schema.String, { format: "text", staleAfter: "1 minute" })
    assert.deepStrictEqual([...(yield* map.state).values], [["live/a", "5"]])
    const queues = Core.leasedQueues(kv)
    const { id } = yield* kv.lease({ ttl: "1 minute" })
    const holder = yield* queues.lock("other", id, { permits: 2 })
    assertMatches(yield* queues.queueOf("other"), { holders: [{ key: holder.key }], waiters: [] })
    assert.isTrue((yield* queues.leave("lock", "other", id)).deleted)
    const refused = new Core.InvalidRequest({ message: "no" })
    assert.strictEqual(yield* Effect.flip(Core.pauseAfter(kv, refused)), refused)
  }))

onNode("the calls for servers", (kv) =>
  Effect.gen(function*() {
    const { revision } = yield* kv.set("shop/a", "1", { timeout })
    assert.strictEqual((yield* Core.clusterStatus(kv)).role, "leader")
    const copy: Core.RangeCopy = yield* Core.copyRange(kv, { prefix: "shop/" })
    assert.deepStrictEqual([copy.revision, (yield* Stream.runCollect(copy.entries)).length], [revision, 1])
    const direct = Core.directCalls(kv)!
    const done = yield* Effect.callback<Core.TxnResult, unknown>((resume) =>
      direct.txn({ then: [Op.get("a")] }, {}, resume)
    )
    assert.deepStrictEqual([done.succeeded, yield* direct.keepAlive([Core.LeaseId.make(7)])], [true, [null]])
    const [started] = yield* Stream.runCollect(Stream.take(direct.watch({ key: "a" }, {}, { timeout: 30_000 }), 1))
    assert.strictEqual(started?._tag, "Started")
    const feed = direct.feed({ key: "a" }, { progress: 500 })
    if (feed instanceof Core.InvalidRequest) return yield* feed
    assert.strictEqual(feed.progressMs, 500)
    feed.close()
    const access: Core.Access = Core.accessOf(kv)!
    yield* access.known.confirm("leader", 30_000)
    assert.deepStrictEqual([access.known.isEmpty, yield* access.tokens.list()], [true, []])
    const shop = Core.restrict(kv, { name: "shop", role: "read", prefixes: ["shop/"] }, access.ownership("shop"), 100)
    assert.strictEqual(text((yield* shop.get("shop/a")).value), "1")
    assert.include((yield* Effect.flip(shop.set("shop/a", "2"))).message, "role")
  }))

it.effect("spans are made without a fiber", () =>
  Effect.gen(function*() {
    assert.isNull(Core.Spans.of(undefined))
    const spans = new Core.Spans(yield* Tracer.Tracer, yield* Clock.Clock)
    const span = spans.start("call", undefined, "server")
    spans.end(span, { keys: 1 })
    assert.isTrue(span.attributes.get("keys") === 1 && span.status._tag === "Ended" && Exit.isSuccess(span.status.exit))
  }))

it.effect("a network in memory is a service", () =>
  Effect.map(Effect.provide(Core.MemoryTransport.MemoryNetwork, Core.MemoryTransport.network), (wires) => {
    assert.isObject(wires)
  }))

onNode("the laws of the service are run", (kv) => Testing.distKvLaws[0]!.check(kv))

it.effect("the laws of the state's past are run", () =>
  Effect.gen(function*() {
    const make = () => Core.MemoryStateStore.make(new Core.MemoryStateStore.MemoryState())
    for (const { check } of [Testing.laterStateLaws[0]!, Testing.statePastLaws[0]!]) {
      yield* check({ open: Effect.succeed(make()), damage: null })
    }
    const [script, store] = [new Testing.PastScript({ isKept: true }), make()]
    script.write({ a: "1" })
    script.write({ a: null })
    yield* store.checkpoint(script.checkpoint())
    yield* script.compare(store, [1, 2])
    assert.strictEqual(script.revision, 2)
  }))
