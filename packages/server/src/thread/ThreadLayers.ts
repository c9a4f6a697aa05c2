/** The services of a node that runs in its own thread. This module is loaded only if `thread` is set. */
import { FrameLink, serviceOverLink } from "@distkv/client/internal"
import { DistKv, InvalidRequest, type StartError } from "@distkv/core"
import { addExpectClose, addRunningNode } from "@distkv/core/internal"
import { Context, Deferred, Effect, Function, Layer } from "effect"
import { makeDistantAccess } from "../access/DistantAccess.ts"
import type { NodeServices } from "../assembly/NodeAssembly.ts"
import type { Services } from "../assembly/ServerAssembly.ts"
import { expectCloseKey, httpListenerKey, httpServerKey, transportKey } from "../assembly/ServiceKeys.ts"
import type { HttpListener } from "../http/listener/HttpListener.ts"
import { addStoreHandle } from "../local/StoreHandles.ts"
import type { NodePlan, ServerPlan } from "../plan/ServerPlan.ts"
import { askOverThread } from "./AccessCalls.ts"
import type { HttpAddress, Request } from "./Messages.ts"
import { type NodeThread, startThread } from "./NodeThread.ts"
import { askForStats } from "./Stats.ts"

const tell = ({ requests }: NodeThread, name: Exclude<Request["name"], "resolve" | "access">): Effect.Effect<void> =>
  Effect.asVoid(Effect.orDie(requests.ask({ name })))

/** There is no other node to choose. */
const unheard = { heard: Function.constVoid, reported: Function.constVoid, lost: Function.constVoid }

const start = Effect.fnUntraced(function*(plan: NodePlan) {
  const thread = yield* startThread(plan)
  const { http, limits, nodeId } = yield* Deferred.await(thread.started)
  // The link ends with the thread. Either side may be silent for any time.
  const link = new FrameLink("the node's thread", thread.channel, unheard, { isSilenceFatal: false })
  const kv = yield* serviceOverLink(link, Deferred.await(thread.stopped))
  yield* addStoreHandle(plan.options.dataDir, kv)
  const access = makeDistantAccess(askOverThread(thread.requests), thread.tokens, limits)
  yield* addRunningNode({ nodeId, status: kv.status, access })
  addExpectClose(kv, tell(thread, "expectClose"))
  const transport = { reload: tell(thread, "reloadKeys"), stats: askForStats(thread.stats, () => thread.isRunning) }
  const services = Context.make(DistKv, kv).pipe(
    Context.add(transportKey, transport),
    Context.add(expectCloseKey, tell(thread, "expectClose"))
  )
  return { http, services, thread }
})

/** Sockets cannot leave their thread, so the service cannot serve on the node's listener. */
const describeListener = (thread: NodeThread, address: HttpAddress): HttpListener["Service"] =>
  new Proxy({ ...address, reload: tell(thread, "reloadCertificate") } as HttpListener["Service"], {
    get: (known, name) => {
      if (name in known || !["server", "connections", "tls", "tunnel", "serve"].includes(String(name))) {
        return Reflect.get(known, name)
      }
      throw new InvalidRequest({
        message: "the node's HTTP listener is in another thread: use HttpServer.layerBound, or leave out thread"
      })
    }
  })

export const nodeInThread = (plan: NodePlan): Layer.Layer<NodeServices, StartError> =>
  Layer.effectContext(Effect.map(start(plan), ({ services }) => services))

export const serverInThread = (plan: ServerPlan): Layer.Layer<Services, StartError> =>
  Layer.effectContext(Effect.map(start(plan), ({ http, services, thread }) =>
    services.pipe(
      Context.add(httpServerKey, { ...http!, drain: tell(thread, "drain") }),
      Context.add(httpListenerKey, describeListener(thread, http!))
    )))
