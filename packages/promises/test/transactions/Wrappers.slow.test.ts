/** What belongs to a store also holds through a wrapper that is made for each request. */
import { RemoteDistKv } from "@distkv/client"
import { Collection, Counter, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { listProcessLeases } from "@distkv/core/internal"
import { JobQueue } from "@distkv/jobs"
import { HttpServer } from "@distkv/server"
import { Array as Arr, Clock, Effect, Latch, Layer, Logger, Option, Schema, type Scope } from "effect"
import { assert, describe, it } from "vitest"

type Service = DistKv["Service"]

/** Like a wrapper for traces, it keeps no function, Effect or group of calls as it is. */
const wrapMember = (member: unknown): unknown => {
  if (Effect.isEffect(member)) return Effect.withSpan(member as Effect.Effect<unknown>, "kv")
  if (typeof member === "function") return (...args: Array<unknown>): unknown => member(...args)
  return Object.fromEntries(Object.entries(member as object).map(([name, part]) => [name, wrapMember(part)]))
}

const wrappers: Readonly<Record<string, (kv: Service) => Service>> = {
  "a spread": (kv) => ({ ...kv }),
  "a wrapper made member by member": (kv) => wrapMember(kv) as Service,
  "a Proxy": (kv) =>
    new Proxy(kv, { get: (target, name) => name in target ? wrapMember(Reflect.get(target, name)) : undefined })
}

const stores: Readonly<Record<string, Layer.Layer<DistKv, unknown>>> = {
  embedded: DistKvLayer.memory,
  remote: Layer.unwrap(HttpServer.useSync(({ url }) => RemoteDistKv.layer({ endpoints: [url] }))).pipe(
    Layer.provide(HttpServer.layerBound({ port: 0 })),
    Layer.provide(DistKvLayer.memory)
  )
}

const patiently = { timeout: "60s" } as const

const cases = Object.keys(stores).flatMap((store) => Object.keys(wrappers).map((wrapper) => [store, wrapper] as const))

describe.each(cases)("%s, with %s for each request", (store, wrapper) => {
  const wrap = wrappers[wrapper]!
  const request = <A, E, R>(call: Effect.Effect<A, E, R>) => Effect.updateService(call, DistKv, wrap)
  /** Returns the lines of the log. */
  const run = async (body: () => Generator<Effect.Effect<unknown, unknown, DistKv | Scope.Scope>, void, never>) => {
    const log: Array<string> = []
    await Effect.scoped(Effect.gen(body)).pipe(
      Effect.provide(
        Layer.provideMerge(stores[store]!, Logger.layer([Logger.make(({ message }) => log.push(String(message)))]))
      ),
      Effect.runPromise
    )
    return log
  }

  it("transactions on one key take turns, and each writes through its own wrapper", () =>
    run(function*() {
      const [kv, commits] = [yield* DistKv, Arr.replicate(0, 30)]
      const add = Transaction.run((tx) =>
        Effect.flatMap(tx.get("n"), (entry) => {
          return tx.set("n", String(Option.match(entry, { onNone: () => 1, onSome: ({ version }) => version + 1 })))
        }), patiently)
      const counting = (n: number): Service => ({ ...kv, txn: (txn, options) => (commits[n]!++, kv.txn(txn, options)) })
      yield* Effect.forEach(commits, (_, n) => Effect.provideService(request(add), DistKv, counting(n)), {
        concurrency: "unbounded"
      })
      assert.strictEqual((yield* kv.get("n")).version, 30)
      // Without turns, all but one of the first commits would fail.
      assert.isBelow(commits.reduce((sum, count) => sum + count), 45)
      assert.notInclude(commits, 0)
    }))

  it("a write without tx is refused", () =>
    run(function*() {
      const kv = yield* DistKv
      for (const write of [Effect.asVoid(kv.set("a", "")), Effect.asVoid(request(Counter.increment("b")))]) {
        const slip = Transaction.run((tx) => Effect.andThen(write, tx.set("c", "")), patiently)
        assert.include(yield* Effect.flip(request(slip)), { _tag: "InvalidRequest", applied: "no" })
      }
      assert.isEmpty((yield* kv.list()).entries)
    }))

  it("jobs of the same millisecond keep their order", () =>
    run(function*() {
      const clock = yield* Clock.Clock
      const still: Clock.Clock = Object.assign(Object.create(clock), { currentTimeMillis: Effect.succeed(1) })
      const make = JobQueue.make("mails", Schema.Int)
      for (const n of Arr.range(1, 10)) {
        yield* Effect.provideService((yield* request(make)).add(n), Clock.Clock, still)
      }
      const { jobs } = yield* (yield* make).list({ state: "waiting" })
      assert.deepStrictEqual(jobs.map(({ data }) => data), Arr.range(1, 10))
    }))

  it("the exit of the process finds the lease of a worker", () =>
    run(function*() {
      const [queue, worked] = [yield* request(JobQueue.make("mails", Schema.Int)), Latch.makeUnsafe()]
      yield* queue.add(1)
      yield* queue.work(() => worked.open)
      yield* worked.await
      assert.lengthOf(listProcessLeases(yield* DistKv), 1)
    }))

  it("a collection cannot lie within that of another request", async () => {
    await run(function*() {
      yield* request(Collection.make("users/", Schema.Int))
      const refusal = yield* Effect.flip(request(Collection.make("users/ann/", Schema.Int)))
      assert.include(refusal.message, 'shares keys with the collection "users/"')
    })
  })
})

it("a wrapper may have its calls on its prototype, and may clean up when the store has stopped", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    let cleanups = 0
    const stopped = Effect.ensuring(kv.stopped, Effect.sync(() => cleanups++))
    const wrapper: Service = Object.assign(Object.create(kv), { stopped })
    const mails = yield* Effect.provideService(JobQueue.make("mails", Schema.Int), DistKv, wrapper)
    yield* mails.add(1)
    yield* mails.clear
    assert.deepStrictEqual([(yield* mails.counts).waiting, cleanups], [0, 0])
  }).pipe(Effect.provide([DistKvLayer.memory, Logger.layer([])]), Effect.runPromise))

it("a wrapper may be a class with private fields", () =>
  Effect.gen(function*() {
    const { entries: _entries, list: _list, status: _status, ...others } = yield* DistKv
    class Reads {
      readonly #kv: Service
      constructor(kv: Service) {
        this.#kv = kv
      }
      get status(): Service["status"] {
        return this.#kv.status
      }
      list(...args: Parameters<Service["list"]>): unknown {
        return this.#kv.list(...args)
      }
      entries(...args: Parameters<Service["entries"]>): unknown {
        return this.#kv.entries(...args)
      }
    }
    const wrapper = Object.assign(new Reads(yield* DistKv), others) as Service
    const mails = yield* Effect.provideService(JobQueue.make("mails", Schema.Int), DistKv, wrapper)
    yield* mails.add(1)
    yield* mails.clear
    assert.strictEqual((yield* mails.counts).waiting, 0)
  }).pipe(Effect.provide([DistKvLayer.memory, Logger.layer([])]), Effect.runPromise))
