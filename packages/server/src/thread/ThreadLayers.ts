/** The services of a node that runs in its own thread. This module is loaded only if `thread` is set. */
import { FrameLink, serviceOverLink } from "@distkv/client/internal"
import { DistKv, InvalidRequest, type StartError } from "@distkv/core"
import { SshTransport } from "@distkv/transport-ssh"
import { Context, Deferred, Effect, Function, Layer } from "effect"
import { HttpServer } from "../http/HttpServer.ts"
import { HttpListener } from "../http/listener/HttpListener.ts"
import type { NodeServices, Services } from "../ServerAssembly.ts"
import type { NodePlan, ServerPlan } from "../ServerPlan.ts"
import type { HttpAddress } from "./Messages.ts"
import { type NodeThread, startThread } from "./NodeThread.ts"
import { askForStats } from "./Stats.ts"

const tell = ({ requests }: NodeThread, name: "drain" | "reloadCertificate" | "reloadKeys"): Effect.Effect<void> =>
  Effect.asVoid(Effect.orDie(requests.ask({ name })))

/** There is no other node to choose. */
const unheard = { heard: Function.constVoid, reported: Function.constVoid, lost: Function.constVoid }

const start = Effect.fnUntraced(function*(plan: NodePlan) {
  const thread = yield* startThread(plan)
  const http = yield* Deferred.await(thread.started)
  // The link ends with the thread. Either side may be silent for any time.
  const link = new FrameLink("the node's thread", thread.channel, unheard, { isSilenceFatal: false })
  const kv = yield* serviceOverLink(link, Deferred.await(thread.stopped))
  const transport = { reload: tell(thread, "reloadKeys"), stats: askForStats(thread.stats, () => thread.isRunning) }
  return { http, services: Context.add(Context.make(DistKv, kv), SshTransport, transport), thread }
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
      Context.add(HttpServer, { ...http!, drain: tell(thread, "drain") }),
      Context.add(HttpListener, describeListener(thread, http!))
    )))
