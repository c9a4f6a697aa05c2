/**
 * Trust by membership: the keys of members are accepted in addition to those in the files, from the commit of their
 * membership to their removal.
 */
import type { Membership } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import { connected } from "./support/connected.ts"
import { temporaryDirectory } from "./support/keys.ts"
import { makeAlone, makeNode } from "./support/nodes.ts"
import { dialSsh, helloOf, makeKey, peer, portOf, settled } from "./support/raw.ts"

const { clusterA, connect, identityOf, memberOf, membershipOf, start, until } = TransportStation
type Station = TransportStation.Station

/** Nodes whose files contain no other node's key. */
const makeStations = Effect.fnUntraced(function*(count: number, trust: "file" | "members") {
  const nodes = yield* Effect.forEach(Array.from({ length: count }), () => makeAlone({ trust }))
  const stations = yield* Effect.forEach(
    nodes,
    ({ transport }, i) => start(transport, identityOf(`n${i + 1}`, clusterA))
  )
  return { nodes, stations }
})

const setMembership = (stations: ReadonlyArray<Station>, inForce: Membership, committed?: Membership) => {
  for (const { open } of stations) open.setMembership(inForce, committed)
}

const without = (membership: Membership, station: Station): Membership => ({
  ...membership,
  members: membership.members.filter(({ id }) => id !== station.id),
  tombstones: [{ id: station.id, publicKey: station.transport.publicKey }]
})

/** The log message about a member whose key is not accepted. */
const refusal = "its key is not in"

describe("trust by membership", () => {
  it.live("connects members that have no other node's key in their files", () =>
    Effect.gen(function*() {
      const { stations } = yield* makeStations(3, "members")
      yield* connect(...stations)
      for (const { open } of stations) assert.isTrue(open.links().every((link) => link.accepts))
    }))

  it.live("is off by default: members without the others' keys in their files stay unconnected", () =>
    Effect.gen(function*() {
      const { nodes, stations } = yield* makeStations(2, "file")
      setMembership(stations, membershipOf(...stations.map(memberOf)))
      yield* until(
        "both log the reason",
        () => nodes.every(({ logged }) => logged.some((line) => line.includes(refusal)))
      )
      assert.isFalse(stations.some(connected))
    }))

  it.live("begins when the membership is committed", () =>
    Effect.gen(function*() {
      const { nodes, stations } = yield* makeStations(2, "members")
      const [one] = stations
      const both = membershipOf(...stations.map(memberOf))
      setMembership(stations, both, membershipOf(memberOf(one!)))
      yield* until("the first logs the reason", () => nodes[0]!.logged.some((line) => line.includes(refusal)))
      assert.isFalse(stations.some(connected), "an uncommitted member is not trusted yet")
      setMembership(stations, both, both)
      yield* until("they are connected", () => stations.every(connected))
    }))

  it.live("ends with the membership: open connections are closed, and the key is refused", () =>
    Effect.gen(function*() {
      const { nodes, stations } = yield* makeStations(3, "members")
      const [one, other, third] = stations
      yield* connect(...stations)
      const all = membershipOf(...stations.map(memberOf))
      // The removal is not committed yet, so it may still be undone.
      setMembership([one!, other!], { ...without(all, third!), members: all.members, tombstones: [] }, all)
      assert.isTrue(stations.every(connected))
      const connections = () => nodes.slice(0, 2).map(({ ssh }) => ssh.stats().connections)
      yield* until("each pair has one connection", () => connections().join() === "2,2")
      setMembership([one!, other!], without(all, third!))
      assert.deepStrictEqual(connections(), [1, 1], "the connections must be closed at once")
      yield* until("it is disconnected", () => third!.open.links().every((link) => !link.connected))
      yield* until("it was notified", () => third!.heard.some(({ message }) => message._tag === "Refused"))
      assert.isTrue(connected(one!) && connected(other!), "the others stay")
      const pem = fs.readFileSync(nodes[2]!.key.file, "utf8")
      const late = yield* dialSsh(portOf(one!.open.address), { privateKey: pem, authHandler: ["publickey"] })
      yield* settled(() => late.ready() || late.closed())
      assert.isFalse(late.ready(), "the key of a removed member was accepted")
    }))

  it.live("refuses a removed member whose key is still in the file, and notifies it", () =>
    Effect.gen(function*() {
      for (const trust of ["file", "members"] as const) {
        const key = makeKey()
        const dir = yield* temporaryDirectory
        yield* Keys.init(dir, {})
        yield* Keys.authorize(dir, key.publicKey)
        const node = yield* makeNode(dir, { trust })
        const station = yield* start(node.transport, identityOf("n1", clusterA))
        const tombstones = [{ id: identityOf("n2", null).nodeId, publicKey: key.publicKey }]
        station.open.setMembership({ ...membershipOf(memberOf(station)), tombstones })
        const raw = yield* peer(portOf(station.open.address), key, helloOf("n2", { clusterId: clusterA }))
        yield* until("it is disconnected", () => raw.closed())
        assert.isAbove(raw.received(), 0, "it was notified")
        assert.lengthOf(station.heard, 0)
        assert.isTrue(node.logged.some((line) => line.includes("it was removed from the cluster")))
      }
    }))

  it.live("depends on the key, not on the claimed name", () =>
    Effect.gen(function*() {
      const { nodes, stations } = yield* makeStations(3, "members")
      const [one, other, third] = stations
      const impostor = { ...memberOf(third!), id: other!.id }
      one!.open.setMembership(membershipOf(memberOf(one!), memberOf(other!)))
      third!.open.setMembership(membershipOf(memberOf(one!), impostor))
      const told = "does not accept this node's key"
      yield* until("it is refused", () => nodes[2]!.logged.some((line) => line.includes(told)))
      assert.isFalse(connected(third!))
      assert.lengthOf(one!.heard, 0)
    }))
})
