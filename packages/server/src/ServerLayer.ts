/** One node as a server: the store over SSH and LMDB, and its HTTP interface. */
import type { InvalidRequest, StartError } from "@distkv/core"
import { refuseUnknownOptions } from "@distkv/core/internal"
import { type Config, Effect, Layer } from "effect"
import type { NodeServices } from "./assembly/NodeAssembly.ts"
import type { Services } from "./assembly/ServerAssembly.ts"
import { checkUnreadVariables, optionNames } from "./options/CodeOptions.ts"
import { takeOptions } from "./options/GivenOptions.ts"
import type { NodeOptions, ServerOptions } from "./options/ServerConfig.ts"
import { planNode, planServer } from "./plan/ServerPlan.ts"
import { configuredServer } from "./starting/ConfiguredServer.ts"
import { nodeLayer, serverLayer } from "./starting/ServerPlacement.ts"

const names: object = Object.fromEntries([...optionNames].map((name) => [name, true]))

const takeFromCode = (given: ServerOptions): Effect.Effect<ServerOptions, InvalidRequest> =>
  takeOptions(given).pipe(
    Effect.tap((options) => refuseUnknownOptions("ServerLayer", options, names)),
    Effect.tap((options) => checkUnreadVariables("this ServerLayer", options))
  )

/**
 * A node and its HTTP interface: `ServerLayer.layer({ dataDir: "./data", peers: ["kv:12000"], secret })`. When the
 * layer is closed, the node stops accepting calls, completes those in progress, hands over its vote and leadership, and
 * closes its stores.
 */
export const layer = (given: ServerOptions): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.map(Effect.flatMap(takeFromCode(given), planServer), serverLayer))

/** The same Layer, with its settings from Effect's `Config`: it reads every variable of `distkv start`. */
export const config: Layer.Layer<Services, StartError | Config.ConfigError> = configuredServer

/** The same node without an HTTP interface: only its own service and other nodes reach it. */
export const layerWithoutHttp = (given: NodeOptions): Layer.Layer<NodeServices, StartError> =>
  Layer.unwrap(Effect.map(Effect.flatMap(takeFromCode(given), planNode), nodeLayer))
