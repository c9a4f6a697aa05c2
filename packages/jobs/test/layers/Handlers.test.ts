/** What a handler gets with Effect: its time from the test's clock, a scope, and a span. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Option, Schema, type Scope, Tracer } from "effect"
import { TestClock } from "effect/testing"
import { CronJob, JobQueue } from "../../src/index.ts"

const hourMs = 3_600_000
/** A fault makes these tests wait forever, and the default timeout is meant for long simulations. */
const timeoutMs = 60_000

const test = (
  name: string,
  body: (spans: ReadonlyArray<Tracer.NativeSpan>) => Effect.Effect<void, unknown, DistKv | Scope.Scope>
): void =>
  it.effect(name, () => {
    const spans: Array<Tracer.NativeSpan> = []
    const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
    return body(spans).pipe(Effect.scoped, Effect.withTracer(tracer), Effect.provide(DistKvLayer.memory))
  }, timeoutMs)

const listLinks = (spans: ReadonlyArray<Tracer.NativeSpan>): ReadonlyArray<string> =>
  spans.filter(({ name }) => name === "distkv.job").map(({ links }) =>
    links.map(({ span }) => spans.find((one) => one.spanId === span.spanId && one.traceId === span.traceId)!.name)
      .join()
  )

test(
  "one adjustment runs a delayed job that outlasts its lease",
  Effect.fnUntraced(function*() {
    const queue = yield* JobQueue.make("q", Schema.Null, { keepCompleted: "1h" })
    yield* queue.work(() => Effect.delay(Clock.currentTimeMillis, hourMs))
    const { id } = yield* queue.add(null, { delay: "365d" })
    yield* TestClock.adjust((365 * 24 + 1) * hourMs)
    assert.strictEqual(yield* queue.result(id), (365 * 24 + 1) * hourMs)
  })
)

test(
  "a schedule runs at each instant, and releases the resources of each run",
  Effect.fnUntraced(function*() {
    const released: Array<number> = []
    const release = Effect.map(Clock.currentTimeMillis, (ms) => released.push(ms / hourMs / 24))
    yield* CronJob.start("report", "@monthly", () => Effect.addFinalizer(() => release))
    yield* TestClock.adjust("90 days")
    assert.deepStrictEqual(released, [31, 59, 90])
  })
)

test(
  "a job's span links to the span that added it, however it was added",
  Effect.fnUntraced(function*(spans) {
    const [kv, queue] = [yield* DistKv, yield* JobQueue.make("shop/mails", Schema.Null)]
    yield* Effect.withSpan(queue.add(null), "add")
    yield* Effect.withSpan(queue.addMany([{ data: null }]), "addMany")
    yield* kv.txn({ then: yield* Effect.withSpan(queue.ops(null), "ops") })
    yield* Effect.withSpan(queue.add(null), "unrecorded", { sampled: false })
    yield* Effect.withSpan(queue.work(() => Effect.withSpan(Effect.void, "send")), "start")
    const schedule = yield* CronJob.start("report", "@daily", () => Effect.void)
    yield* TestClock.adjust(1)
    yield* Effect.withSpan(schedule.runNow, "runNow")
    yield* TestClock.adjust(1)
    assert.deepStrictEqual(listLinks(spans), ["add", "addMany", "ops", "", "runNow"])
    const job = spans.find(({ name }) => name === "distkv.job")!
    assert.deepStrictEqual([job.kind, job.parent._tag, job.status._tag], ["consumer", "None", "Ended"])
    assert.strictEqual(job.attributes.get("messaging.destination.name"), "shop/mails")
    assert.strictEqual(Option.getOrNull(spans.find(({ name }) => name === "send")!.parent), job)
  })
)

test(
  "each attempt has the link, also after a retry by hand",
  Effect.fnUntraced(function*(spans) {
    const queue = yield* JobQueue.make("q", Schema.Null, { attempts: 2 })
    const { id } = yield* Effect.withSpan(queue.add(null), "add")
    yield* queue.work(() => Effect.fail("private"))
    yield* TestClock.adjust("1 minute")
    yield* queue.retry(id)
    yield* TestClock.adjust(1)
    assert.deepStrictEqual(listLinks(spans), ["add", "add", "add"])
    const attempts = spans.filter(({ attributes }) => attributes.get("error.type") === "failed")
    assert.deepStrictEqual(attempts.map(({ attributes }) => attributes.get("distkv.job.attempt")), [1, 2, 1])
  })
)

test(
  "a job with a damaged link runs without it",
  Effect.fnUntraced(function*(spans) {
    const [kv, queue] = [yield* DistKv, yield* JobQueue.make("q", Schema.Null)]
    const key = `queue/q/element/${(yield* queue.add(null)).id}`
    const stored: object = JSON.parse(new TextDecoder().decode((yield* kv.get(key)).value))
    assert.notProperty(stored, "traceparent")
    yield* kv.set(key, JSON.stringify({ ...stored, traceparent: 7 }))
    yield* queue.work(() => Effect.void)
    yield* TestClock.adjust(1)
    assert.deepStrictEqual(listLinks(spans), [""])
  })
)
