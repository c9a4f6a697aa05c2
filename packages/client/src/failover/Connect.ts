/** Makes the chooser of a client from its options. Nothing is connected before the first call. */
import { capture, type InvalidRequest, refuseUnknownOptions } from "@distkv/core/internal/contract"
import { Effect, type Scope } from "effect"
import type { Chooser } from "../choice/Chooser.ts"
import type { ClusterEvents } from "../choice/ChosenCluster.ts"
import type { Resolve } from "../choice/Job.ts"
import { clientOptionNames, type ClientOptions } from "../connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "../connections/Endpoint.ts"
import { makeChooser, makeTimers } from "./Cluster.ts"
import { NodeLink, type Protocols } from "./NodeLink.ts"

const toResolve = (endpoint: Endpoint, protocols: Protocols): Resolve<NodeLink> => (done) =>
  void endpoint.resolve().then((found) =>
    done(
      found.map((one) => ({
        id: one.id,
        isIpv6: one.route.address?.includes(":") === true,
        link: (listener) => new NodeLink(one, listener, protocols)
      }))
    )
  )

/** The first `httpCalls` calls use HTTP, which is cheaper for so few. */
export const connectTo = Effect.fnUntraced(function*(
  endpoints: ReadonlyArray<Endpoint>,
  httpCalls: number
): Effect.fn.Return<Chooser<NodeLink>> {
  const context = yield* Effect.context()
  const timers = makeTimers(context)
  let hasSaid = false
  const protocols: Protocols = {
    now: () => timers.now(),
    wantsFrames: () => chooser.started > httpCalls,
    fallsBack: (reason) => {
      if (hasSaid) return
      hasSaid = true
      Effect.runForkWith(context)(Effect.logWarning(
        `distkv's client uses HTTP, which is slower: ${reason}. ` +
          "Upgrade the node, let the proxy pass WebSockets, or set webSocket to false"
      ))
    }
  }
  // Endpoints of two clusters would be reported at every probe.
  const warned = new Set<string>()
  const warnOnce = (topic: string, text: string): void => {
    if (warned.has(topic)) return
    warned.add(topic)
    Effect.runForkWith(context)(Effect.logWarning(text))
  }
  const reportCluster: ClusterEvents = {
    meets: (chosen, other) =>
      warnOnce(
        `met ${[chosen, other].sort().join()}`,
        `distkv's client has met cluster ${other} instead of ${chosen}. Either the cluster was restored or founded ` +
          "anew, and may lack earlier writes, leases and locks, or the endpoints belong to different clusters"
      ),
    moves: (chosen, other) =>
      warnOnce(`moved ${other}`, `distkv's client now uses cluster ${other}, because no node of ${chosen} serves`)
  }
  // All endpoints share their credentials.
  const chooser = makeChooser(
    endpoints.map((endpoint) => toResolve(endpoint, protocols)),
    timers,
    endpoints[0]!,
    reportCluster
  )
  return chooser
})

/** The same, after a check of the options. */
export const connect = (
  given: ClientOptions | ReadonlyArray<string>,
  httpCalls: number
): Effect.Effect<Chooser<NodeLink>, InvalidRequest> =>
  Effect.suspend(() => {
    // Tunnels are a service, which a copy would break.
    const options: ClientOptions = "endpoints" in given
      ? { ...capture(given), ssh: given.ssh }
      : { endpoints: [...given] }
    return Effect.flatMap(
      Effect.andThen(
        refuseUnknownOptions("the client", options, clientOptionNames),
        () => Effect.fromResult(endpointsOf(options))
      ),
      (endpoints) => connectTo(endpoints, options.webSocket === false ? Infinity : httpCalls)
    )
  })

/** The same, until the scope closes. */
export const connectScoped = (
  options: ClientOptions | ReadonlyArray<string>,
  httpCalls: number
): Effect.Effect<Chooser<NodeLink>, InvalidRequest, Scope.Scope> =>
  Effect.acquireRelease(connect(options, httpCalls), (chooser) => Effect.sync(() => chooser.close()))
