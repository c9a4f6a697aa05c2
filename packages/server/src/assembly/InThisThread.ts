/** The layers of a plan in the calling thread. Their code is loaded only when they are built. */
import type { StartError } from "@distkv/core"
import { Effect, Layer } from "effect"
import type { NodePlan, ServerPlan } from "../plan/ServerPlan.ts"
import type { NodeServices } from "./NodeAssembly.ts"
import type { Services } from "./ServerAssembly.ts"

export const serverHere = (plan: ServerPlan): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.map(Effect.promise(() => import("./ServerAssembly.ts")), (code) => code.assembleServer(plan)))

export const nodeHere = (plan: NodePlan): Layer.Layer<NodeServices, StartError> =>
  Layer.unwrap(Effect.map(Effect.promise(() => import("./NodeAssembly.ts")), (code) => code.assembleNode(plan)))
