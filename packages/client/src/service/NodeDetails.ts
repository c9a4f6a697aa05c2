/** What a mounted dashboard needs of a node that runs elsewhere, and `DistKv` has no call for. */
import { defaultTimeoutMs, type DistKv, type NodeMetrics, type Shutdown } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { DetailsTopic, NodeDetails } from "../calls/Call.ts"
import { callRows } from "../calls/Rows.ts"
import type { Remote } from "./Remote.ts"

type AskForDetails = (topic: DetailsTopic) => Effect.Effect<NodeMetrics & NodeDetails, Shutdown>

/** Keyed by `metrics`, which the copies of a service share, such as the handles of a shared directory. */
const registered = new WeakMap<DistKv["Service"]["metrics"], AskForDetails>()

/** Undefined unless the service is a client of a node. */
export const findRemoteDetails = (service: DistKv["Service"]): AskForDetails | undefined =>
  registered.get(service.metrics)

/** A node's metrics, together with the refusals that this client has made. */
export const askForMetrics = (remote: Remote, ...args: [topic?: DetailsTopic]): ReturnType<AskForDetails> =>
  Effect.map(
    remote.call({ name: "metrics", args, options: undefined }, defaultTimeoutMs, callRows.metrics.toError),
    (metrics) => remote.ownRefusals.addTo(metrics)
  )

export const withDetails = (service: DistKv["Service"], remote: Remote): DistKv["Service"] => {
  registered.set(service.metrics, (topic) => askForMetrics(remote, topic))
  return service
}
