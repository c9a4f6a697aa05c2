/** One node as a server: the store over SSH and LMDB, and its HTTP interface. */
import type { StartError } from "@distkv/core"
import { Effect, Layer } from "effect"
import type { NodeServices } from "./assembly/NodeAssembly.ts"
import type { Services } from "./assembly/ServerAssembly.ts"
import { takeOptions } from "./options/GivenOptions.ts"
import type { NodeOptions, ServerOptions } from "./options/ServerConfig.ts"
import { planNode, planServer } from "./plan/ServerPlan.ts"
import { nodeLayer, serverLayer } from "./starting/ServerPlacement.ts"

export { settingsOf } from "./plan/ServerPlan.ts"

/**
 * A node and its HTTP interface: `ServerLayer.layer({ dataDir: "./data", peers: ["kv:12000"], secret })`. When the
 * layer is closed, the node stops accepting calls, completes those in progress, hands over its vote and leadership, and
 * closes its stores.
 */
export const layer = (given: ServerOptions): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.map(Effect.flatMap(takeOptions(given), planServer), serverLayer))

/** The same node without an HTTP interface: only its own service and other nodes reach it. */
export const layerWithoutHttp = (given: NodeOptions): Layer.Layer<NodeServices, StartError> =>
  Layer.unwrap(Effect.map(Effect.flatMap(takeOptions(given), planNode), nodeLayer))
