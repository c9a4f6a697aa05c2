/** The node of `distkv start` inside an Effect program, with the settings of Effect's `Config`. */
import { DistKv, type InvalidRequest, type StartError } from "@distkv/core"
import { type Config, Context, Effect, Layer, Logger, References } from "effect"
import { describeReady, publishAddresses } from "../assembly/ReadyAddresses.ts"
import type { Services } from "../assembly/ServerAssembly.ts"
import { httpServerKey } from "../assembly/ServiceKeys.ts"
import {
  type ConfiguredOptions,
  dropIdleSettings,
  logLevels,
  type ProcessOptions,
  readOptions,
  refuseConfig,
  withServerDefaults
} from "../options/ConfiguredOptions.ts"
import { judgeVariables, logWarnings, reportFindings, unlessReadBy } from "../options/VariableChecks.ts"
import { listVariables } from "../options/Variables.ts"
import { planServer } from "../plan/ServerPlan.ts"
import { serverLayer } from "./ServerPlacement.ts"

const way = "ServerLayer.config"

/** Also reports the variables that have no effect. */
export const readServerOptions: Effect.Effect<ConfiguredOptions, Config.ConfigError | InvalidRequest> = Effect.gen(
  function*() {
    const { options, warnings } = dropIdleSettings(withServerDefaults(yield* readOptions(way)))
    yield* reportFindings(judgeVariables(yield* listVariables, unlessReadBy(way)))
    yield* logWarnings(warnings)
    return options.redis !== undefined && options.redis.port === undefined
      ? yield* refuseConfig("the variables that begin with DISTKV_REDIS_ need DISTKV_REDIS, such as 127.0.0.1:6379")
      : options
  }
)

/**
 * Without these variables, the node uses the program's own logger and tracer. They never change those of the program.
 */
const telemetryLayer = (options: ProcessOptions): Layer.Layer<never> =>
  Layer.mergeAll(
    options.logLevel === undefined
      ? Layer.empty
      : Layer.succeed(References.MinimumLogLevel, logLevels[options.logLevel]),
    options.logFormat === "json" ? Logger.layer([Logger.withConsoleError(Logger.formatJson)]) : Layer.empty,
    (options.otlpEndpoint ?? options.traceSample) === undefined ? Layer.empty : Layer.unwrap(
      Effect.map(Effect.promise(() => import("../assembly/TraceExport.ts")), ({ layerFor }) => layerFor(options))
    )
  )

export const configuredServer: Layer.Layer<Services, StartError | Config.ConfigError> = Layer.effectContext(
  Effect.gen(function*() {
    const { process: around, ...options } = yield* readServerOptions
    const services = yield* Layer.build(Layer.provide(serverLayer(yield* planServer(options)), telemetryLayer(around)))
    if (around.readyFile === undefined) return services
    const status = yield* Effect.orDie(Context.get(services, DistKv).status)
    yield* publishAddresses(around.readyFile, describeReady(status, Context.get(services, httpServerKey).url))
    return services
  })
)
