/** `DistKvMetrics` puts the store's metrics into the application's own exporter. */
import { DistKv, DistKvLayer, Shutdown } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Metric, Schema, type Scope } from "effect"
import { PrometheusMetrics } from "effect/observability"
import { TestClock } from "effect/testing"
import { DistKvMetrics, type MetricsOptions } from "../../src/mounted/DistKvMetrics.ts"
import { renderMetrics } from "../../src/mounted/MetricsText.ts"

const test = (
  name: string,
  body: (kv: DistKv["Service"]) => Effect.Effect<void, unknown, DistKv | Scope.Scope>
): void =>
  it.effect(
    name,
    () =>
      DistKv.use(body).pipe(
        Effect.scoped,
        Effect.provide(DistKvLayer.memory),
        Effect.provideService(Metric.MetricRegistry, new Map())
      )
  )

const scrape: Effect.Effect<string> = PrometheusMetrics.format()

test(
  "the exporter has the same series as a node's own text",
  Effect.fnUntraced(function*(kv) {
    yield* (yield* JobQueue.make('a "b"\n\u001b', Schema.Null)).add(null)
    yield* Layer.build(DistKvMetrics.layer())
    // Each reading makes reads of its own, so only the values of writes are compared.
    const listSeries = (text: string): ReadonlyArray<string> =>
      text.split("\n").map((line) => line.includes('op="write"') ? line : line.replace(/ [\d.e-]+$/, "")).toSorted()
    assert.include(yield* scrape, 'distkv_kv_call_duration_seconds_count{op="write"} 1\n')
    assert.deepStrictEqual(listSeries(yield* scrape), listSeries(yield* renderMetrics(kv, "queue/")))
  })
)

test(
  "series follow the store, and end with their queue, a failure or the Layer",
  Effect.fnUntraced(function*(kv) {
    yield* Metric.update(Metric.counter("orders"), 1)
    const own = yield* scrape
    const queue = yield* JobQueue.make("mails", Schema.Null)
    const next = Effect.andThen(TestClock.adjust("1 minute"), scrape)
    let { status } = kv
    yield* Effect.gen(function*() {
      yield* queue.add(null)
      assert.include(yield* next, 'distkv_queue_waiting_jobs{queue="mails"} 1\n')
      status = Effect.fail(new Shutdown())
      assert.strictEqual(yield* next, own)
      status = kv.status
      yield* queue.clear
      assert.notInclude(yield* next, "mails")
      assert.include(yield* scrape, "distkv_raft_is_leader 1\n")
    }).pipe(
      Effect.provide(DistKvMetrics.layer({ interval: "1m" })),
      Effect.provideService(DistKv, { ...kv, status: Effect.suspend(() => status) })
    )
    assert.strictEqual(yield* scrape, own)
  })
)

test(
  "bad options are refused by name",
  Effect.fnUntraced(function*() {
    for (const options of [{ interval: 0 }, { interval: "often" }, { prefix: "" }, { every: 1 }]) {
      const error = yield* Effect.flip(Layer.build(DistKvMetrics.layer(options as MetricsOptions)))
      assert.include(error.message, Object.keys(options)[0]!)
    }
  })
)
