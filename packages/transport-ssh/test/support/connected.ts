/** Connected nodes of one cluster. */
import { TransportStation } from "@distkv/simulator/internal"
import { Effect } from "effect"
import { makePair } from "./nodes.ts"

const { clusterA, connect, identityOf, start } = TransportStation

/** True if a station is linked to every other member. */
export const connected = (station: TransportStation.Station) => station.open.links().every((link) => link.connected)

/** Two nodes of one cluster that are connected. */
export const makeConnected = Effect.fnUntraced(function*(options: Parameters<typeof makePair>[0] = {}) {
  const [near, far] = yield* makePair(options)
  const one = yield* start(near.transport, identityOf("n1", clusterA))
  const other = yield* start(far.transport, identityOf("n2", clusterA))
  yield* connect(one, other)
  return { near, far, one, other }
})
