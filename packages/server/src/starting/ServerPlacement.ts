/** The layers of a plan, in the thread that it asks for. Each thread loads only the code that runs in it. */
import type { StartError } from "@distkv/core"
import { Effect, Layer } from "effect"
import { nodeHere, serverHere } from "../assembly/InThisThread.ts"
import type { NodeServices } from "../assembly/NodeAssembly.ts"
import { refuseIfHeld } from "../assembly/refuseIfHeld.ts"
import type { Services } from "../assembly/ServerAssembly.ts"
import { mayBeOutdated, type NodePlan, type ServerPlan } from "../plan/ServerPlan.ts"

const threadLayers = Effect.promise(() => import("../thread/ThreadLayers.ts"))
const lives = Effect.promise(() => import("./Lives.ts"))

const placeServer = (plan: ServerPlan): Layer.Layer<Services, StartError> =>
  Layer.unwrap(Effect.andThen(
    refuseIfHeld(plan.options),
    plan.options.thread === true
      ? Effect.map(threadLayers, ({ serverInThread }) => serverInThread(plan))
      : Effect.succeed(serverHere(plan))
  ))

const placeNode = (plan: NodePlan): Layer.Layer<NodeServices, StartError> =>
  plan.options.thread === true
    ? Layer.unwrap(Effect.map(threadLayers, ({ nodeInThread }) => nodeInThread(plan)))
    : nodeHere(plan)

export const serverLayer = (plan: ServerPlan): Layer.Layer<Services, StartError> => {
  if (!mayBeOutdated(plan)) return placeServer(plan)
  const atPort = (port = plan.http.port) => placeServer({ ...plan, http: { ...plan.http, port } })
  return Layer.unwrap(Effect.map(lives, ({ withLives }) => withLives(plan, atPort)))
}

export const nodeLayer = (plan: NodePlan): Layer.Layer<NodeServices, StartError> =>
  mayBeOutdated(plan)
    ? Layer.unwrap(Effect.map(lives, ({ withLives }) => withLives(plan, () => placeNode(plan))))
    : placeNode(plan)
