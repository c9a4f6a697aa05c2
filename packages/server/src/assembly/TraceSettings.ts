/** The settings for tracing: the flags of `start`, and OpenTelemetry's variables. Flags take precedence. */
import { SettingText } from "@distkv/core/internal"
import { Config, Effect, Result } from "effect"
import { collectorUrl, ratio } from "../options/Notations.ts"
import { defaultTraceRatio } from "../options/SettingTable.ts"

const positive = SettingText.restricted(
  SettingText.whole,
  "a whole number from 1 to 2147483647",
  (value) => value >= 1 && value < 2 ** 31
)

const pairs: SettingText.Notation<Readonly<Record<string, string>>> = {
  metavar: "pairs",
  expected: "NAME=VALUE pairs, percent-encoded and separated by commas",
  parse: (text) => {
    const found: Array<readonly [string, string]> = []
    for (const pair of text.split(",").filter((part) => part.trim() !== "")) {
      const [, name, encoded = ""] = /^\s*([^=\s]+)\s*=(.*)$/s.exec(pair) ?? []
      const value = Result.try(() => decodeURIComponent(encoded.trim()))
      if (name === undefined || Result.isFailure(value)) return undefined
      found.push([name, value.success])
    }
    return Object.fromEntries(found)
  }
}

const headers = SettingText.restricted(
  pairs,
  `HTTP headers as ${pairs.expected}`,
  (given) => Result.isSuccess(Result.try(() => new Headers(given)))
)

const samplers = SettingText.oneOf(
  "always_on",
  "always_off",
  "traceidratio",
  "parentbased_always_on",
  "parentbased_always_off",
  "parentbased_traceidratio"
)

export interface TraceOptions {
  readonly endpoint: string | undefined
  readonly ratio: number | undefined
}

export interface TraceSettings {
  readonly url: string
  readonly protocol: "http/protobuf" | "http/json"
  readonly headers: Readonly<Record<string, string>> | undefined
  readonly compression: "gzip" | "none" | undefined
  readonly timeoutMs: number
  readonly resource: { readonly serviceName: string; readonly attributes: Readonly<Record<string, string>> }
  readonly sampler: { readonly ratio: number; readonly parentBased: boolean }
  /** In milliseconds. */
  readonly exportInterval: number
  readonly maxBatchSize: number
  readonly maxQueueSize: number
}

/** Reads the first of these variables that is set. The failure does not repeat the value, which may be a secret. */
const variable = Effect.fnUntraced(function*<A>(
  { expected, parse }: SettingText.Notation<A>,
  ...names: ReadonlyArray<string>
): Effect.fn.Return<A | undefined, string> {
  for (const name of names) {
    const text = yield* Effect.mapError(Config.withDefault(Config.String(name), ""), () => `${name} cannot be read`)
    if (text.trim() !== "") return parse(text) ?? (yield* Effect.fail(`${name} must be ${expected}`))
  }
  return undefined
})

const exporterVariable = <A>(notation: SettingText.Notation<A>, name: string): Effect.Effect<A | undefined, string> =>
  variable(notation, `OTEL_EXPORTER_OTLP_TRACES_${name}`, `OTEL_EXPORTER_OTLP_${name}`)

const tracesUrl = (base: string): string => {
  const url = new URL(base)
  url.pathname = `${url.pathname.replace(/\/$/, "")}/v1/traces`
  return url.href
}

const readUrl = Effect.fnUntraced(function*(flags: TraceOptions): Effect.fn.Return<string | undefined, string> {
  if (flags.endpoint !== undefined) return tracesUrl(flags.endpoint)
  if ((yield* variable(SettingText.toggle, "OTEL_SDK_DISABLED")) === true) return undefined
  if ((yield* variable(SettingText.oneOf("otlp", "none"), "OTEL_TRACES_EXPORTER")) === "none") return undefined
  const whole = yield* variable(collectorUrl, "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")
  if (whole !== undefined) return whole
  const base = yield* variable(collectorUrl, "OTEL_EXPORTER_OTLP_ENDPOINT")
  return base === undefined ? undefined : tracesUrl(base)
})

const readSampler = Effect.fnUntraced(
  function*(flags: TraceOptions): Effect.fn.Return<TraceSettings["sampler"], string> {
    if (flags.ratio !== undefined) return { ratio: flags.ratio, parentBased: true }
    const name = yield* variable(samplers, "OTEL_TRACES_SAMPLER")
    const parentBased = name?.startsWith("parentbased_") ?? true
    if (name?.includes("always_") === true) return { ratio: name.endsWith("_on") ? 1 : 0, parentBased }
    const given = yield* variable(ratio, "OTEL_TRACES_SAMPLER_ARG")
    return { ratio: given ?? (name === undefined ? defaultTraceRatio : 1), parentBased }
  }
)

/** The settings, or null if tracing is off. Fails with a message if a variable is invalid. */
export const traceSettings = Effect.fnUntraced(function*(
  flags: TraceOptions
): Effect.fn.Return<TraceSettings | null, string> {
  const url = yield* readUrl(flags)
  if (url === undefined) return null
  const attributes = (yield* variable(pairs, "OTEL_RESOURCE_ATTRIBUTES")) ?? {}
  const serviceName = (yield* variable(SettingText.text, "OTEL_SERVICE_NAME")) ?? attributes["service.name"] ?? "distkv"
  return {
    url,
    protocol: (yield* exporterVariable(SettingText.oneOf("http/protobuf", "http/json"), "PROTOCOL")) ?? "http/protobuf",
    headers: yield* exporterVariable(headers, "HEADERS"),
    compression: yield* exporterVariable(SettingText.oneOf("gzip", "none"), "COMPRESSION"),
    timeoutMs: (yield* exporterVariable(positive, "TIMEOUT")) ?? 10_000,
    resource: { serviceName, attributes },
    sampler: yield* readSampler(flags),
    exportInterval: (yield* variable(positive, "OTEL_BSP_SCHEDULE_DELAY")) ?? 1000,
    // A batch is encoded in one step, during which the node does nothing else.
    maxBatchSize: (yield* variable(positive, "OTEL_BSP_MAX_EXPORT_BATCH_SIZE")) ?? 128,
    maxQueueSize: (yield* variable(positive, "OTEL_BSP_MAX_QUEUE_SIZE")) ?? 2048
  }
})
