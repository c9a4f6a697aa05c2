/** A program of the seventh release that uses what it added to the Effect API, on a node in memory. */
import * as Core from "@distkv/core"
import { ExplorationFailed, explore, type Step } from "@distkv/core/testing"
import { DistKvDashboard, DistKvMetrics } from "@distkv/server"
import { assert, expect, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Layer, Logger, Option, Schema } from "effect"
import { HttpRouter } from "effect/http"
import { PrometheusMetrics } from "effect/observability"
import { TestClock } from "effect/testing"
import { onTestFinished } from "vitest"
import { assertMatches } from "../secondRelease/assertMatches.ts"

const memory = Layer.provideMerge(Core.DistKvLayer.memory, Logger.layer([]))

it.live("a transaction writes keys, typed values and a job, or nothing", () =>
  Effect.gen(function*() {
    const [kv, mails] = [yield* Core.DistKv, yield* Core.JobQueue.make("mails", Schema.String)]
    const users = yield* Core.Collection.make("users/", Schema.Struct({ age: Schema.Int }), { keepUnknownFields: true })
    yield* kv.setMany([["users/ann", '{"age":1,"plan":"free"}'], ["users/bob", '{"age":2}'], ["open", ""]])
    const change = Effect.fnUntraced(function*(tx: Core.Transaction) {
      const view = tx.collection(users)
      yield* tx.guard(Core.Guard.present("open"))
      yield* view.set("ann", { age: Option.getOrThrow(yield* view.get("ann")).age + 1 })
      yield* view.delete("bob")
      yield* tx.delete("open")
      yield* tx.set("notes/1", "done", { ttl: "1 hour" })
      yield* tx.add(yield* mails.ops("hello"))
      assert.isTrue(Option.isNone(yield* view.getEntry("bob")))
      assertMatches(Option.getOrThrow(yield* tx.get("notes/1")), { modRevision: 0 })
      return [(yield* view.list()).entries, (yield* tx.list({ prefix: "notes/" })).entries]
    })
    const failing = Core.Transaction.run((tx) => Effect.andThen(change(tx), Effect.fail("no")))
    assert.strictEqual(yield* Effect.flip(failing), "no")
    const lists = yield* Core.Transaction.run(change, { timeout: "1 minute" })
    assertMatches(lists, [[{ key: "ann", value: { age: 2 } }], [{ key: "notes/1" }]])
    assertMatches(yield* Effect.flip(Core.Transaction.run(change)), { _tag: "CompareFailed" })
    assertMatches(JSON.parse(new TextDecoder().decode((yield* kv.get("users/ann")).value)), { age: 2, plan: "free" })
    assertMatches(yield* mails.counts, { waiting: 1 })
  }).pipe(Effect.provide(memory)))

it.effect("a node in memory follows the TestClock", () =>
  Effect.gen(function*() {
    const kv = yield* Core.DistKv
    yield* kv.set("a", "1", { ttl: "1 hour" })
    yield* TestClock.adjust("59 minutes")
    assertMatches(yield* kv.get("a"), { key: "a" })
    yield* TestClock.adjust("2 minutes")
    assertMatches(yield* Effect.flip(kv.get("a")), { _tag: "KeyNotFound" })
  }).pipe(Effect.provide(memory)))

it.effect.each(["Effect", "Layer"])(
  "a graceful shutdown of the main %s waits for a long job",
  (kind) =>
    Effect.gen(function*() {
      const [queue, started] = [yield* Core.JobQueue.make("scans", Schema.Int), yield* Deferred.make<void>()]
      const [ended, options] = [yield* Deferred.make<void>(), { shutdownTimeout: "2 minutes" } as const]
      // The job takes longer than a worker waits by default.
      const scan = Effect.delay(Deferred.succeed(ended, undefined), "1 minute")
      const worker = Layer.effectDiscard(queue.work(() => Effect.andThen(Deferred.succeed(started, undefined), scan)))
      const main = yield* Effect.forkChild(
        kind === "Layer"
          ? Layer.launch(Core.withGracefulShutdown(worker, options))
          : Core.withGracefulShutdown(Layer.launch(worker), options)
      )
      yield* queue.add(1)
      yield* Deferred.await(started)
      yield* Effect.all([Fiber.interrupt(main), TestClock.adjust("90 seconds")], { concurrency: 2 })
      assert.isTrue(yield* Deferred.isDone(ended))
    }).pipe(Effect.provide(memory))
)

it("an application's router serves the dashboard and the metrics", async () => {
  const routes = Layer.mergeAll(
    DistKvDashboard.layer("/jobs"),
    DistKvDashboard.layer("/admin", { access: "admin", prefix: "queue/", stuckAfter: "1 minute" }),
    Layer.provide(PrometheusMetrics.layerHttp(), DistKvMetrics.layer({ interval: "50 millis", prefix: "queue/" })),
    Layer.effectDiscard(Effect.flatMap(Core.JobQueue.make("mails", Schema.Int), (queue) => queue.add(1)))
  )
  const { dispose, handler } = HttpRouter.toWebHandler(Layer.provide(routes, memory), { disableLogger: true })
  onTestFinished(dispose)
  const ask = (path: string) =>
    handler(new Request(`http://127.0.0.1${path}`, { headers: { "distkv-dashboard": "1" } }))
  assert.include((await ask("/jobs/")).headers.get("content-type"), "text/html")
  assert.strictEqual((await ask("/jobs?api=v1/kv&key=a")).status, 403)
  assert.strictEqual((await ask("/admin?api=v1/kv&key=a")).status, 404)
  await expect.poll(async () => (await ask("/metrics")).text(), { timeout: 60_000 })
    .toMatch(/^distkv_queue_waiting_jobs\{.*queue="mails".* 1$/m)
})

it("steps repeat a double deposit in a service with Effect", async () => {
  const steps: ReadonlyArray<Step> = [
    { at: 1000, node: "n2", call: "deposit", n: 1 },
    { at: 1000, node: "n2", fault: "isolate", ms: 8000, when: "during modify" },
    { at: 12300, node: "n2", call: "balance", n: 2 }
  ]
  const service = Core.Collection.make("balances/", Schema.Int)
  const exploreWallet = (times: number) =>
    explore(() => ({
      service,
      actions: {
        deposit: (balances, n) => Effect.retry(balances.update("ann", (sum) => sum + n, { initial: 0 }), { times }),
        balance: (balances) => Effect.map(balances.get("ann"), Option.getOrElse(() => 0))
      },
      model: { initial: 0, deposit: (sum, n) => [sum + n], balance: (sum) => [sum, sum] }
    }), { seed: 1, steps, reportDir: false })
  const error = await exploreWallet(1).catch((thrown: unknown) => thrown)
  assert.instanceOf(error, ExplorationFailed)
  assertMatches(error, { reason: "model", steps })
  assertMatches(await exploreWallet(0), { errors: { OutcomeUnknown: 1 } })
})
