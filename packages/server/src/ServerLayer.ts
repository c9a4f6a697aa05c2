/** One node as a server: the store over SSH and LMDB, and its HTTP interface. */
import type { StartError } from "@distkv/core"
import { Effect, Layer } from "effect"
import { assembleServer, type Services } from "./ServerAssembly.ts"
import type { ServerOptions } from "./ServerConfig.ts"
import { planServer } from "./ServerPlan.ts"

export { settingsOf } from "./ServerPlan.ts"

/**
 * A node and its HTTP interface: `ServerLayer.layer({ dataDir: "./data", peers: ["kv:12000"], secret })`. When the
 * layer is closed, the node stops accepting calls, completes those in progress, hands over its vote and leadership, and
 * closes its stores.
 */
export const layer = (options: ServerOptions): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.map(planServer(options), assembleServer))
