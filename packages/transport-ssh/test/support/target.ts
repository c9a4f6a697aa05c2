/** A node that accepts connections from a test. */
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { makeAlone, type SshNode } from "./nodes.ts"
import { authenticate, makeKey, portOf, settled } from "./raw.ts"

const { clusterA, identityOf, start } = TransportStation
type Station = TransportStation.Station

/** A node that trusts one other key, with a high limit for key exchanges. */
export const makeTarget = Effect.fnUntraced(function*(options: Parameters<typeof makeAlone>[0] = {}) {
  const node = yield* makeAlone({ handshakesPerSecond: 10_000, ...options })
  const trusted = makeKey()
  yield* Keys.authorize(node.dir, trusted.publicKey)
  const station = yield* start(node.transport, identityOf("n1", clusterA))
  return { node, station, trusted, port: portOf(station.open.address) }
})

/** Checks that the node still accepts the trusted key, and has no unauthenticated connection left. */
export const isUnharmed = Effect.fnUntraced(function*(target: {
  readonly node: SshNode
  readonly station: Station
  readonly trusted: ReturnType<typeof makeKey>
  readonly port: number
}) {
  const peer = yield* authenticate(target.port, target.trusted)
  assert.isTrue(peer.ready())
  yield* settled(() => target.node.ssh.stats().unauthenticated === 0)
  assert.strictEqual(target.node.ssh.stats().unauthenticated, 0)
  assert.deepStrictEqual(target.station.heard, [])
})
