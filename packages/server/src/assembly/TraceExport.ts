/** A node's tracer: Effect's OTLP exporter, with limits so that a slow or absent collector costs only spans. */
import { version } from "@distkv/core"
import { Cause, ConfigProvider, Effect, Layer, Logger, Predicate } from "effect"
import { FetchHttpClient, HttpClientError } from "effect/http"
import { OtlpSerialization, OtlpTracer } from "effect/observability"
import type { ProcessOptions } from "../options/ConfiguredOptions.ts"
import { type TraceOptions, type TraceSettings, traceSettings } from "./TraceSettings.ts"

/** How long a stopping node waits for its last spans to be sent. */
const shutdownTimeout = "1 second"
const warnEveryMs = 60_000

/** The reason for a failed export. The client's own messages contain the whole URL, which may have a key in it. */
const describeFailure = (error: unknown): string => {
  if (HttpClientError.isHttpClientError(error) && error.response !== undefined) return `status ${error.response.status}`
  if (Predicate.hasProperty(error, "cause") && error.cause !== undefined) return describeFailure(error.cause)
  if (Predicate.hasProperty(error, "code") && typeof error.code === "string") return error.code
  return error instanceof Error ? error.message : "unknown error"
}

/** The exporter has no time limit for its requests. Redirects would take the headers to another server. */
const fetchWithin = (ms: number): typeof fetch => (input, init) =>
  fetch(input, {
    ...init,
    redirect: "manual",
    signal: AbortSignal.any([AbortSignal.timeout(ms), ...(init?.signal ? [init.signal] : [])])
  })

const makeExporter = Effect.fnUntraced(function*(
  { protocol, resource, timeoutMs, ...options }: TraceSettings
): Effect.fn.Return<Layer.Layer<never>> {
  const run = Effect.runForkWith(yield* Effect.context())
  const { origin } = new URL(options.url)
  let warnedAt = Number.NEGATIVE_INFINITY
  const onDrop = (): void => {
    if (performance.now() - warnedAt < warnEveryMs) return
    warnedAt = performance.now()
    run(Effect.logWarning(`dropping spans, because ${origin} does not keep up: check it, or lower --trace-sample`))
  }
  // The exporter logs only when it gives up.
  const onFailure = Logger.make(({ cause }) => {
    const reason = describeFailure(Cause.squash(cause))
    run(Effect.logWarning(`cannot send traces to ${origin} (${reason}): dropping spans for a minute`))
  })
  yield* Effect.logInfo(`sending traces to ${origin}, with a sampling ratio of ${options.sampler.ratio}`)
  return OtlpTracer.layer({ ...options, resource: { ...resource, serviceVersion: version }, onDrop, shutdownTimeout })
    .pipe(Layer.provide([
      protocol === "http/json" ? OtlpSerialization.layerJson : OtlpSerialization.layerProtobuf,
      FetchHttpClient.layer,
      Layer.succeed(FetchHttpClient.Fetch, fetchWithin(timeoutMs)),
      Logger.layer([onFailure]),
      // The variables are already read and checked.
      ConfigProvider.layer(ConfigProvider.fromUnknown({}))
    ]))
})

/**
 * The tracer, if there is a collector. `OTEL_` variables are often set for all programs of a machine, so one that
 * distkv cannot use switches tracing off, and does not stop the node.
 */
export const layer = (flags: TraceOptions): Layer.Layer<never> => {
  const off = (reason: string) => Effect.as(Effect.logWarning(`tracing is off: ${reason}`), Layer.empty)
  return Layer.unwrap(Effect.matchEffect(traceSettings(flags), {
    onFailure: off,
    onSuccess: (settings) => {
      if (settings !== null) return makeExporter(settings)
      return flags.ratio === undefined ? Effect.succeed(Layer.empty) : off("--trace-sample needs --otlp-endpoint")
    }
  }))
}

/** The tracer that a node's flags or variables ask for. */
export const layerFor = ({ otlpEndpoint, traceSample }: ProcessOptions): Layer.Layer<never> =>
  layer({ endpoint: otlpEndpoint, ratio: traceSample })
