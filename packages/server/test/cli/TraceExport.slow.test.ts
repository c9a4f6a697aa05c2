import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Effect, Layer, Logger, Tracer } from "effect"
import * as TraceExport from "../../src/assembly/TraceExport.ts"
import { type TraceOptions, traceSettings } from "../../src/assembly/TraceSettings.ts"
import { startCollector } from "../process/Collector.ts"
import { eventually, patience } from "../process/TestNode.ts"

type Env = Record<string, string>
const noFlags: TraceOptions = { endpoint: undefined, ratio: undefined }
const base = { OTEL_EXPORTER_OTLP_ENDPOINT: "http://127.0.0.1:4318/otlp/" }
const inEnv = (env: Env) => ConfigProvider.layer(ConfigProvider.fromEnv({ env }))
const settingsOf = (env: Env, flags = noFlags) => Effect.runSync(Effect.provide(traceSettings(flags), inEnv(env)))

/** The tracer of a node in this environment. Its log goes to `lines`. */
const tracer = (env: Env, lines: Array<string>) =>
  Layer.provide(TraceExport.layer(noFlags), [
    inEnv(env),
    Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
  ])

describe("the settings of traces", () => {
  it("are off without an endpoint, or if a variable says so", () => {
    assert.isNull(settingsOf({}))
    assert.isNull(settingsOf({ OTEL_EXPORTER_OTLP_ENDPOINT: "" }))
    assert.isNull(settingsOf({ ...base, OTEL_SDK_DISABLED: "true" }))
    assert.isNull(settingsOf({ ...base, OTEL_TRACES_EXPORTER: "none" }))
  })

  it("take the flag, then the endpoint for traces, then the base URL", () => {
    const both = { ...base, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: "http://127.0.0.1:1/t" }
    assert.strictEqual(settingsOf(base)?.url, "http://127.0.0.1:4318/otlp/v1/traces")
    assert.strictEqual(settingsOf(both)?.url, "http://127.0.0.1:1/t")
    assert.strictEqual(settingsOf(both, { ...noFlags, endpoint: "http://[::1]:2" })?.url, "http://[::1]:2/v1/traces")
  })

  it("know the usual samplers", () => {
    const sampler = (name: string, argument = "", ratio?: number) =>
      settingsOf({ ...base, OTEL_TRACES_SAMPLER: name, OTEL_TRACES_SAMPLER_ARG: argument }, { ...noFlags, ratio })
        ?.sampler
    assert.deepStrictEqual(sampler(""), { ratio: 0.01, parentBased: true })
    assert.deepStrictEqual(sampler("always_on"), { ratio: 1, parentBased: false })
    assert.deepStrictEqual(sampler("parentbased_always_off"), { ratio: 0, parentBased: true })
    assert.deepStrictEqual(sampler("traceidratio", "0.25"), { ratio: 0.25, parentBased: false })
    assert.deepStrictEqual(sampler("always_off", "", 0.5), { ratio: 0.5, parentBased: true })
  })

  it.live.each([
    ["OTEL_EXPORTER_OTLP_ENDPOINT", "http://user:secret@127.0.0.1:4318"],
    ["OTEL_EXPORTER_OTLP_ENDPOINT", "localhost:4318"],
    ["OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"],
    ["OTEL_EXPORTER_OTLP_HEADERS", "secret"],
    ["OTEL_EXPORTER_OTLP_HEADERS", "key=secret%0Amore"],
    ["OTEL_RESOURCE_ATTRIBUTES", "a=%"],
    ["OTEL_TRACES_SAMPLER_ARG", "2"],
    ["OTEL_BSP_MAX_QUEUE_SIZE", "0"]
  ])("switch tracing off with a warning: %s", ([name = "", value = ""]) =>
    Effect.gen(function*() {
      const lines: Array<string> = []
      assert.strictEqual(
        yield* Effect.provide(Effect.tracer, tracer({ ...base, [name]: value }, lines)),
        Tracer.nativeTracer
      )
      assert.include(lines.join(), `tracing is off: ${name} must be`)
      assert.notInclude(lines.join(), "secret")
    }))
})

describe.concurrent("a failing collector is reported without its credentials", () => {
  it.live.each([[401, "status 401"], ["reset", ""], ["hang", "timeout"]] as const)(
    "%s",
    ([answer, reason]) =>
      Effect.gen(function*() {
        const collector = yield* startCollector
        collector.answer = answer
        const lines: Array<string> = []
        const env = {
          OTEL_EXPORTER_OTLP_ENDPOINT: `${collector.url}?key=secret`,
          OTEL_EXPORTER_OTLP_HEADERS: "authorization=Basic%20secret==",
          OTEL_EXPORTER_OTLP_TIMEOUT: answer === "hang" ? "50" : "300000",
          OTEL_TRACES_SAMPLER: "always_on",
          OTEL_BSP_SCHEDULE_DELAY: "1"
        }
        const warned = eventually(
          "a warning",
          patience,
          Effect.sync(() => lines.find((line) => line.startsWith("cannot send")))
        )
        const warning = yield* Effect.provide(
          Effect.andThen(Effect.withSpan(Effect.void, "one"), warned),
          tracer(env, lines)
        )
        assert.include(warning, reason)
        assert.notInclude(lines.join(), "secret")
        if (answer === "hang") return
        assert.include(collector.requests[0]?.headers, {
          authorization: "Basic secret==",
          "content-type": "application/x-protobuf"
        })
      })
  )
})
