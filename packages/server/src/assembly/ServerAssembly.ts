/** Builds the layers of a server from its plan. */
import type { StartError } from "@distkv/core"
import { encryption } from "@distkv/transport-ssh"
import { Effect, Layer } from "effect"
import { writeOperatorFiles } from "../access/OperatorFiles.ts"
import { HttpListener } from "../http/listener/HttpListener.ts"
import { HttpServer } from "../HttpServer.ts"
import { type ServerPlan, settingsOf } from "../plan/ServerPlan.ts"
import { assembleNode, type NodeServices } from "./NodeAssembly.ts"

export type Services = NodeServices | HttpListener | HttpServer

const httpLayer = ({ http, operatorToken, options }: ServerPlan) =>
  Layer.unwrap(Effect.gen(function*() {
    const { dataDir, rateLimit, trustLoopback } = options
    yield* writeOperatorFiles(dataDir, yield* HttpListener, operatorToken)
    const maxValueBytes = settingsOf(options).limits?.valueBytes
    return HttpServer.layer({ ...http, encryption, maxValueBytes, operatorToken, rateLimit, trustLoopback })
  }))

/**
 * The HTTP port is bound first, so that the node can announce its address even if the port was chosen by the system.
 */
export const assembleServer = (plan: ServerPlan): Layer.Layer<Services, StartError> =>
  httpLayer(plan).pipe(
    Layer.provideMerge(Layer.unwrap(Effect.map(HttpListener, (listener) => assembleNode(plan, listener)))),
    Layer.provideMerge(HttpListener.layer(plan.http))
  )
