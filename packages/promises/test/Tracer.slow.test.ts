import { until } from "@distkv/harness"
import { context, SpanKind, SpanStatusCode, trace, type Tracer } from "@opentelemetry/api"
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks"
import * as Sdk from "@opentelemetry/sdk-trace-base"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { connect, type LogEntry, open } from "../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, quick, rejection } from "./Stores.ts"

beforeAll(() => void context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable()))
afterAll(() => context.disable())

const record = (sampler?: Sdk.Sampler) => {
  const exporter = new Sdk.InMemorySpanExporter()
  const spanProcessors = [new Sdk.SimpleSpanProcessor(exporter)]
  const tracer = new Sdk.BasicTracerProvider({ spanProcessors, ...sampler && { sampler } }).getTracer("test")
  const pathOf = (span: Sdk.ReadableSpan): string => {
    const parent = exporter.getFinishedSpans().find((one) =>
      one.spanContext().spanId === span.parentSpanContext?.spanId
    )
    return parent === undefined ? span.name : `${pathOf(parent)} > ${span.name}`
  }
  return {
    tracer,
    spans: () => exporter.getFinishedSpans(),
    /** Each span with its ancestors. */
    paths: () => exporter.getFinishedSpans().map(pathOf),
    within: <A>(name: string, run: () => Promise<A>): Promise<A> =>
      tracer.startActiveSpan(name, (span) => run().finally(() => span.end()))
  }
}

const openKind = async (kind: string, tracer: Tracer) => {
  if (kind === "memory") return await openForTest({ memory: true, tracer })
  const isRemote = kind === "frames" || kind === "HTTP"
  const options = {
    ...quick,
    dataDir: makeDirectory(),
    thread: kind === "thread",
    http: isRemote && { port: 0 },
    tracer
  }
  const node = await openForTest(options)
  return isRemote ? closeAtEnd(await connect({ endpoints: [node.url!], webSocket: kind === "frames", tracer })) : node
}

describe("the option tracer", { timeout: 60_000 }, () => {
  it.each([
    ["memory", "", ""],
    ["disk", "", ""],
    ["thread", "frames set > ", "frames get > "],
    ["frames", "distkv.request > frames set > ", "distkv.request > frames get > "],
    ["HTTP", "distkv.request > PUT /v1/kv/:key > ", "distkv.request > GET /v1/kv/:key > "]
  ])("%s: concurrent calls have their own callers' spans as parents", async (kind, toWrite, toRead) => {
    const { paths, spans, tracer, within } = record()
    const kv = await within("start", () => openKind(kind, tracer))
    await Promise.all([within("a", () => kv.set("secret", "secret")), within("b", () => kv.get("secret"))])
    const expected = [
      `a > distkv.set > ${toWrite}distkv.write > distkv.commit`,
      `b > distkv.get > ${toRead}distkv.read`
    ]
    await until(
      "the node has ended its spans",
      30_000,
      () => expected.every((path) => paths().includes(path)) || undefined
    )
      .catch(() => assert.includeMembers(paths(), expected))
    assert.deepStrictEqual(paths().filter((path) => path.startsWith("start >")), [])
    assert.notInclude(JSON.stringify(spans().map(({ attributes, status }) => [attributes, status])), "secret")
    for (const { kind, name } of spans()) if (name === "distkv.request") assert.strictEqual(kind, SpanKind.CLIENT)
  })

  it.each(["memory", "frames"])("%s: a job's span links to its add, and is active in the handler", async (kind) => {
    const { paths, spans, tracer, within } = record()
    const kv = await openKind(kind, tracer)
    const queue = kv.queue("mails", { attempts: 1 })
    await within("a", () => queue.add("secret"))
    await within("b", async () => await kv.txn({ then: await queue.ops("bad") }))
    await within(
      "start",
      async () => queue.work(({ data }) => data === "bad" ? Promise.reject(new Error("secret")) : kv.set("sent", ""))
    )
    const listJobs = (): Array<Sdk.ReadableSpan> => spans().filter(({ name }) => name === "distkv.job")
    await until("both jobs have ended", 30_000, () => listJobs()[1])
    const findLinked = ({ links }: Sdk.ReadableSpan): string | undefined =>
      paths()[spans().findIndex((span) => span.spanContext().spanId === links[0]?.context.spanId)]
    assert.deepStrictEqual(listJobs().map((span) => [findLinked(span), span.kind, span.status.code]), [
      ["a > distkv.queue.add", SpanKind.CONSUMER, SpanStatusCode.UNSET],
      ["b > distkv.queue.ops", SpanKind.CONSUMER, SpanStatusCode.ERROR]
    ])
    assert.include(paths(), "distkv.job > distkv.set")
    assert.notInclude(JSON.stringify(spans().map(({ attributes, status }) => [attributes, status])), "secret")
  })

  it("covers nested calls and those in a body, and gives a call without a parent a trace of its own", async () => {
    const { paths, tracer, within } = record()
    const kv = await openKind("memory", tracer)
    await within("a", () => kv.withLock("job", () => kv.collection("users/").set("ann", 1)))
    await kv.leases.grant({ ttl: "1m" })
    assert.includeMembers(paths(), [
      "a > distkv.withLock > distkv.write",
      "a > distkv.collection.set > distkv.write",
      "distkv.leases.grant > distkv.write"
    ])
  })

  it("covers the wait for a job, and names its failure", async () => {
    const { paths, spans, tracer, within } = record()
    const queue = (await openForTest({ memory: true, logLevel: "none", tracer }))
      .queue("q", undefined, { attempts: 1, keepCompleted: "1h" })
    queue.work(() => assert.fail("no answer"))
    const { id } = await queue.add(1)
    await within("a", () => Promise.allSettled([queue.result(id), queue.get(id)]))
    assert.includeMembers(paths(), ["a > distkv.queue.result", "a > distkv.queue.get"])
    assert.include(spans().find(({ name }) => name === "distkv.queue.result")?.attributes, {
      "error.type": "JobFailed"
    })
  })

  it("marks a span as failed for a fault, and not for a failed condition", async () => {
    const { spans, tracer } = record()
    const kv = await openKind("memory", tracer)
    await rejection("CompareFailed", kv.set("key", "1", { ifRevision: 7 }))
    await rejection("InvalidRequest", kv.set("", "1"))
    assert.deepStrictEqual(
      spans().filter(({ name }) => name === "distkv.set").map((
        span
      ) => [span.attributes["distkv.outcome"], span.status.code]),
      [["CompareFailed", SpanStatusCode.UNSET], ["InvalidRequest", SpanStatusCode.ERROR]]
    )
  })

  it("tells the nodes if the caller is not sampled", async () => {
    const [node, caller] = [record(), record(new Sdk.AlwaysOffSampler())]
    const { url } = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 }, tracer: node.tracer })
    await closeAtEnd(await connect({ endpoints: [url!], tracer: caller.tracer })).set("key", "1")
    assert.notInclude(node.paths().join(), "distkv.write")
  })

  it("works without an SDK", async () => {
    const kv = await openKind("frames", trace.getTracer("none"))
    assert.isTrue((await kv.set("key", "1")).created)
  })

  it.each(["startSpan", "spanContext", "setAttribute", "end"])("breaks no call if %s throws", async (broken) => {
    const { tracer } = record()
    const fail = (): never => {
      throw new Error("no spans today")
    }
    const startSpan: Tracer["startSpan"] = (...args) => Object.assign(tracer.startSpan(...args), { [broken]: fail })
    const log: Array<LogEntry> = []
    const faulty = { startSpan: broken === "startSpan" ? fail : startSpan }
    const kv = await openForTest({
      memory: true,
      tracer: faulty,
      logLevel: "warn",
      log: (entry) => void log.push(entry)
    })
    await kv.set("key", "1")
    assert.strictEqual((await kv.get("key"))?.text(), "1")
    assert.include(log[0]?.message, "no spans today")
  })

  it("uses the tracer itself, and refuses anything else", async () => {
    const { tracer } = record()
    const counting = {
      count: 0,
      startSpan(name: string) {
        this.count++
        return tracer.startSpan(name)
      }
    }
    await (await openForTest({ memory: true, tracer: counting })).get("key")
    assert.isAbove(counting.count, 0)
    for (const wrong of [null, "distkv", trace.getTracerProvider()]) {
      assert.include(
        (await rejection("InvalidRequest", open({ memory: true, tracer: wrong as never }))).message,
        "getTracer"
      )
    }
  })
})
