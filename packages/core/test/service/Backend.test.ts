import { assert, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Stream } from "effect"
import {
  DistKv,
  DistKvLayer,
  InvalidRequest,
  type LeaseId,
  type Revision,
  type Rights,
  type ServiceError,
  type Term,
  type WatchMessage
} from "../../src/index.ts"
import { type Backend, backendFor, type Done, type Run } from "../../src/internal.ts"

type Service = DistKv["Service"]

const test = (name: string, check: (kv: Service) => Effect.Effect<void, unknown>) =>
  it.live(name, () => DistKv.use(check).pipe(Effect.provide(DistKvLayer.memory)))

const call = (begin: (done: Done<unknown, ServiceError>) => unknown) =>
  Effect.callback<unknown, ServiceError>((resume) => void begin(resume))

const writer: Rights = { name: "w", role: "write", prefixes: ["a"] }

const callEach = (backend: Backend) =>
  Effect.all([
    call((done) => backend.set("a", "1", undefined, done)),
    call((done) => backend.get("a", undefined, done)),
    call((done) => backend.txn({ then: [{ set: { key: "a", value: "2" } }] }, undefined, done)),
    call((done) => backend.delete("a", undefined, done))
  ])

test("a node's backend forks no fiber for plain calls, also for a restricted caller", (kv) =>
  Effect.gen(function*() {
    let forks = 0
    const run: Run = (effect) => (forks++, Effect.runFork(effect))
    const backend = backendFor(kv, run)
    yield* callEach(backend)
    yield* callEach(backend.restrict(writer, "SHA256:w")!)
    assert.strictEqual(forks, 0)
    yield* callEach(backend.withFibers(run))
    assert.strictEqual(forks, 4)
  }))

test("no call bypasses a wrapper, which keeps the node's tokens", (kv) =>
  Effect.gen(function*() {
    const seen: Array<string> = []
    const noting = <F extends (...args: Array<never>) => unknown>(name: string, f: F) =>
      ((...args) => (seen.push(name), f(...args))) as F
    const wrapped = backendFor({
      ...kv,
      get: noting("get", kv.get),
      set: noting("set", kv.set),
      delete: noting("delete", kv.delete),
      txn: noting("txn", kv.txn),
      entries: noting("entries", kv.entries),
      watch: noting("watch", kv.watch),
      leases: { ...kv.leases, keepAlive: noting("keepAlive", kv.leases.keepAlive) }
    }, Effect.runFork)
    assert.isDefined(wrapped.access)
    assert.strictEqual(wrapped.access, backendFor(kv, Effect.runFork).access)
    for (const backend of [wrapped, wrapped.restrict(writer, "SHA256:w")!]) {
      yield* callEach(backend)
      yield* Effect.scoped(Effect.flatMap(backend.copy({ prefix: "a" }), ({ entries }) => Stream.runDrain(entries)))
      yield* Stream.runHead(backend.watch({ key: "a" }))
      const { id } = yield* backend.kv.leases.grant({ ttl: 60_000 })
      yield* backend.keepAlive([id])
      assert.deepStrictEqual(seen.splice(0), ["set", "get", "txn", "delete", "entries", "watch", "keepAlive"])
    }
  }))

test("a restricted backend has no tokens, and cannot get other rights", (kv) =>
  Effect.gen(function*() {
    for (const service of [kv, { ...kv }]) {
      const backend = backendFor(service, Effect.runFork)
      const admin: Rights = { name: "root", role: "admin", prefixes: [] }
      assert.strictEqual(backend.restrict(admin, "SHA256:root"), backend)
      const restricted = backend.restrict(writer, "SHA256:w")!
      assert.isUndefined(restricted.access)
      assert.isUndefined(restricted.restrict({ ...writer, prefixes: [] }, "SHA256:w"))
      assert.strictEqual(restricted.restrict(admin, "SHA256:root"), restricted)
      const denied = yield* Effect.all([
        Effect.flip(call((done) => restricted.get("b", { atRevision: 1 }, done))),
        Effect.flip(call((done) => restricted.withFibers(Effect.runFork).set("b", "", undefined, done))),
        Effect.flip(Effect.scoped(restricted.copy({ prefix: "b" }))),
        Effect.flip(Stream.runHead(restricted.watch({ key: "b" })))
      ])
      for (const error of denied) assert.propertyVal(error, "denied", "Forbidden")
    }
  }))

test("a reader cannot add to the log with an empty batch", (kv) =>
  Effect.gen(function*() {
    const reader = backendFor(kv, Effect.runFork).restrict({ ...writer, role: "read" }, "SHA256:r")!
    assert.propertyVal(yield* Effect.flip(reader.kv.setMany([])), "denied", "Forbidden")
  }))

test("every backend refuses the same keep-alives", (kv) =>
  Effect.gen(function*() {
    const own = backendFor(kv, Effect.runFork)
    const id = 1 as LeaseId
    for (const { keepAlive } of [own, own.restrict(writer, "SHA256:w")!, backendFor({ ...kv }, Effect.runFork)]) {
      assert.deepStrictEqual(yield* keepAlive([id]), [null])
      const calls = [keepAlive([0.5 as LeaseId]), keepAlive(Array(4097).fill(id)), keepAlive([id], { ttl: 1 } as {})]
      for (const refused of calls) assert.strictEqual((yield* Effect.flip(refused))._tag, "InvalidRequest")
    }
  }))

test("a wrapper's status gives the summary and its changes", (kv) =>
  Effect.gen(function*() {
    let term = 7 as Term
    const backend = backendFor({ ...kv, status: Effect.map(kv.status, (all) => ({ ...all, term })) }, Effect.runFork)
    assert.strictEqual(backend.summary()?.term, 7)
    assert.isTrue(Exit.isFailure(yield* Effect.exit(Effect.timeout(backend.nextChange(), 10))))
    const changed = backend.nextChange()
    term = 8 as Term
    yield* changed
    assert.strictEqual(backend.summary()?.term, 8)
  }))

test("every backend tells the compact revision", (kv) =>
  Effect.gen(function*() {
    const own = backendFor(kv, Effect.runFork)
    assert.strictEqual(own.compactRevision(), 0)
    const { revision } = yield* kv.set("a", "1")
    yield* kv.compact(revision)
    for (const backend of [own, own.restrict(writer, "SHA256:w")!, backendFor({ ...kv }, Effect.runFork)]) {
      assert.strictEqual(backend.compactRevision(), revision)
    }
  }))

const started: WatchMessage = { _tag: "Started", revision: 1 as Revision }
const progress: WatchMessage = { _tag: "Progress", revision: 2 as Revision }

const feedOver = (kv: Service, messages: ReturnType<Service["watch"]>, timeout?: number) => {
  const feed = backendFor({ ...kv, watch: () => messages }, Effect.runFork).feed({ key: "a" }, {}, { timeout })
  assert(!(feed instanceof InvalidRequest))
  const asked = Effect.callback<void>((resume) => feed.ask(() => resume(Effect.void)))
  return { feed, next: Effect.map(asked, () => feed.take()) }
}

test("a wrapper's feed reads only on demand, outlives its beginning, and ends its stream when closed", (kv) =>
  Effect.gen(function*() {
    let reads = 0
    const ended = yield* Deferred.make<void>()
    const endless = Stream.fromEffectRepeat(Effect.sync(() => (reads++, progress)))
    const messages = Stream.concat(Stream.make(started, progress), endless)
    const { feed, next } = feedOver(kv, Stream.ensuring(messages, Deferred.succeed(ended, undefined)))
    assert.deepStrictEqual(yield* Fiber.join(yield* Effect.forkChild(Stream.runCollect(feed.begin()))), [started])
    assert.deepStrictEqual([yield* next, yield* next], [[progress], [progress]])
    yield* Effect.sleep(5)
    assert.strictEqual(reads, 1)
    feed.close()
    yield* Deferred.await(ended)
  }))

test("a wrapper's feed reports the end of its stream, a defect, and a late beginning", (kv) =>
  Effect.gen(function*() {
    const ending = feedOver(kv, Stream.make(started))
    yield* Stream.runDrain(ending.feed.begin())
    assert.propertyVal(yield* ending.next, "_tag", "Shutdown")
    const dying = feedOver(kv, Stream.concat(Stream.make(started), Stream.die("broken")))
    yield* Stream.runDrain(dying.feed.begin())
    assert.strictEqual(yield* Effect.catchDefect(dying.next, Effect.succeed), "broken")
    const late = feedOver(kv, Stream.never, 5)
    assert.strictEqual((yield* Effect.flip(Stream.runDrain(late.feed.begin())))._tag, "DeadlineExceeded")
    late.feed.close()
  }))
