/**
 * The store's metrics in Effect's metric registry. Exporters read that synchronously, while the numbers of queues and
 * of a node in another thread take calls. So a fiber copies them regularly.
 */
import { DistKv, InvalidRequest } from "@distkv/core"
import {
  type Checked,
  type DurationInput,
  findUnknownName,
  readMillis,
  warnSparingly
} from "@distkv/core/internal/contract"
import { Effect, Layer, Metric, type Scope } from "effect"
import type { Family } from "../http/metrics/Exposition.ts"
import { listSeries, type Series } from "./MetricSeries.ts"
import { badPrefix, isPrefix } from "./MountOptions.ts"

/** The options of `DistKvMetrics.layer`. */
export interface MetricsOptions {
  /** The time between two readings. Default: 5 s. */
  readonly interval?: DurationInput | undefined
  /** The prefix of the queues. Default: `"queue/"`. */
  readonly prefix?: string | undefined
}

const checkOptions = (options: MetricsOptions): Checked<{ readonly intervalMs: number; readonly prefix: string }> => {
  const refuse = (message: string): InvalidRequest => new InvalidRequest({ message })
  if (typeof options !== "object" || options === null) return refuse("the metrics need an object of options, or none")
  const unknown = findUnknownName(options, new Set(["interval", "prefix"]))
  if (unknown !== undefined) {
    return refuse(`unknown option ${JSON.stringify(unknown)}; the options are: interval, prefix`)
  }
  const { interval = 5000, prefix = "queue/" } = options
  if (!isPrefix(prefix)) return refuse(badPrefix)
  const intervalMs = readMillis("interval", interval)
  if (typeof intervalMs !== "number") return intervalMs
  return intervalMs >= 1 ? { intervalMs, prefix } : refuse('interval must be a positive duration, such as "5s"')
}

const start = Effect.fnUntraced(function*(
  given: MetricsOptions
): Effect.fn.Return<void, InvalidRequest, DistKv | Scope.Scope> {
  const options = checkOptions(given)
  if (options instanceof InvalidRequest) return yield* options
  const [kv, registry, common] = [yield* DistKv, yield* Metric.MetricRegistry, yield* Metric.CurrentMetricAttributes]
  const { collectMetrics } = yield* Effect.promise(() => import("./MetricsText.ts"))
  let own: ReadonlyMap<string, Series> = new Map()
  const replace = (families: ReadonlyArray<Family>): void => {
    for (const [key, series] of own) if (registry.get(key) === series) registry.delete(key)
    const all = families.flatMap((family) => listSeries(family, common))
    own = new Map(all.map((series) => [JSON.stringify([series.id, series.attributes]), series]))
    for (const [key, series] of own) registry.set(key, series)
  }
  // After a failure the series are removed, because old values would hide the outage.
  const refresh = collectMetrics(kv, options.prefix).pipe(
    Effect.map(({ families }) => families),
    Effect.catch(({ message }) => Effect.as(warnSparingly(kv, "metrics", `cannot read the metrics: ${message}`), [])),
    Effect.map(replace),
    Effect.withTracerEnabled(false)
  )
  yield* Effect.addFinalizer(() => Effect.sync(() => replace([])))
  yield* refresh
  yield* Effect.forkScoped(Effect.forever(Effect.delay(refresh, options.intervalMs)))
})

/** Shows distkv's metrics in an Effect application's own exporter, such as `PrometheusMetrics` or `OtlpMetrics`. */
export const DistKvMetrics: {
  /** Keeps the metrics of the node, its queues and its schedules in the metric registry, while the Layer lives. */
  readonly layer: (options?: MetricsOptions) => Layer.Layer<never, InvalidRequest, DistKv>
} = { layer: (options = {}) => Layer.effectDiscard(start(options)) }
