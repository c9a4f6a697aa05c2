/**
 * Frames of an authenticated peer that violates the protocol (A10): random and altered frames must close its connection
 * and do nothing else. The connection belongs to a node of a simulated cluster. Messages from a non-member, or from a
 * peer that claims another's identity, must leave that node unchanged. (`judgePeer` and `mayListen` both refuse such
 * messages; without both, the node would see the peer's terms and logs.)
 *
 * `DISTKV_HOSTILE_FRAMES` sets their number; `npm run chaos -- frames` runs a million. `npm run chaos -- hostile` sends
 * such frames to real nodes over SSH.
 */
import {
  type ClusterId,
  DistKv,
  encodeMessage,
  envelopeOf,
  type Incarnation,
  type NodeId,
  type PeerIdentity,
  type Term
} from "@distkv/core"
import { isFull } from "@distkv/harness"
import { SimCluster } from "@distkv/simulator"
import { TransportStation } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { setImmediate } from "node:timers/promises"
import { parseAuthorizedKeys } from "../src/keys/AuthorizedKeys.ts"
import { frameKind } from "../src/wire/SshWire.ts"
import { altered, connectNowhere } from "./support/hostile.ts"
import { draws, frame, makeKey } from "./support/raw.ts"

const { append, samples, vote } = TransportStation
const frames = Number(
  process.env["DISTKV_HOSTILE_FRAMES"] ?? (isFull ? 30_000 : 10_000)
)
const { keys: [key] } = parseAuthorizedKeys(makeKey().publicKey)
if (key === undefined) throw new Error("a fresh key is acceptable")

const foreign = "f".repeat(32)

/** A cluster, and the visible state of one of its nodes. */
const makeTarget = () => {
  const cluster = SimCluster.make({ nodes: 3, seed: 5 })
  cluster.start()
  cluster.run(1000)
  const status = () => cluster.call("n1", Effect.flatMap(DistKv, (kv) => kv.status))
  const visibleState = () => {
    const { clusterId, commit, leader, members, revision, role, term } = status()
    return {
      clusterId,
      commit,
      leader,
      members: members.map(({ id, publicKey }) => [id, publicKey]),
      revision,
      role,
      term
    }
  }
  const { clusterId, members } = status()
  const other = members.find(({ id }) => id === "n2")
  if (clusterId === null || other === undefined) throw new Error("a cluster of three was started")
  return { cluster, visibleState, clusterId, other }
}

describe("an authenticated peer that violates the protocol", () => {
  // scenario: A10
  it(`loses its connection with each of ${frames} invalid frames, and changes no node`, async () => {
    const draw = draws(11)
    const { cluster, clusterId, visibleState, other } = makeTarget()
    const whole = [...samples("n1" as NodeId), vote(3), append(40)]
    // With a future term, these messages would change any node that accepted them.
    const future = whole.map((message) => "term" in message ? { ...message, term: 1000 as Term } : message)
    const valid = [...whole, ...future].map((message) => frame(frameKind.message, encodeMessage(message)))
    // Each of them has a trusted key, but none is the member that it claims to be.
    const impostors: ReadonlyArray<PeerIdentity> = [
      { nodeId: "n2" as NodeId, incarnation: other.incarnation as Incarnation, clusterId, publicKey: key.publicKey },
      {
        nodeId: "n2" as NodeId,
        incarnation: foreign as Incarnation,
        clusterId,
        publicKey: other.publicKey
      },
      {
        nodeId: "n2" as NodeId,
        incarnation: other.incarnation as Incarnation,
        clusterId: foreign as ClusterId,
        publicKey: other.publicKey
      },
      { nodeId: "x" as NodeId, incarnation: foreign as Incarnation, clusterId: null, publicKey: key.publicKey }
    ]
    const before = visibleState()
    let ended = 0
    let heard = 0
    for (let run = 0; run < frames; run++) {
      const impostor = impostors[run % impostors.length]!
      const { connection, lanes, seen } = connectNowhere(key, impostor, { _tag: "member" }, (message) => {
        heard++
        // A decoded message must be encodable.
        encodeMessage(message)
        cluster.network.inject("n1", envelopeOf(impostor, message))
      })
      lanes[draw(2) === 0 ? "raft" : "control"].emit("data", altered(draw, valid))
      assert.strictEqual(seen.closed, connection.closed ? 1 : 0)
      assert.isAtMost(seen.malformed, 1)
      if (connection.closed) ended++
      connection.destroy("over")
      // Streams and timers release their memory only between turns of the event loop.
      if (run % 500 === 499) await setImmediate()
      if (run % 5000 === 4999) {
        cluster.run(20)
        assert.deepStrictEqual(visibleState(), before, `after ${run + 1} frames`)
      }
    }
    cluster.run(1000)
    assert.deepStrictEqual(visibleState(), before)
    assert.isAtLeast(ended, frames / 3, "too few frames were invalid")
    assert.isAtLeast(heard, frames / 20, "too few valid messages reached the node")
  }, 60_000 + frames)
})
