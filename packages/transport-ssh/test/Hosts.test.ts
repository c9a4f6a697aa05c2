/** Hosts with a member's key that accept a connection and then misbehave. */
import type { Address } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Connection } from "ssh2"
import { blobOf, fingerprintOf } from "../src/keys/AuthorizedKeys.ts"
import { makeAlone } from "./support/nodes.ts"
import { makeHost, makeKey, sayInProtocol, settled } from "./support/raw.ts"

const { clusterA, identityOf, memberOf, membershipOf, start } = TransportStation

/** A node that dials a host run by the test, with the key of the member `n2`. */
const makeDialling = Effect.fnUntraced(function*(serve: (connection: Connection) => void) {
  const key = makeKey()
  const seen = { connections: 0, closed: 0 }
  const port = yield* makeHost(key, (connection) => {
    seen.connections++
    connection.on("close", () => seen.closed++)
    serve(connection)
  })
  const node = yield* makeAlone({ loginGrace: 60_000 })
  yield* Keys.authorize(node.dir, key.publicKey)
  const station = yield* start(node.transport, identityOf("n1", clusterA))
  const { incarnation, nodeId: id } = identityOf("n2", clusterA)
  const address = `127.0.0.1:${port}` as Address
  const member = { id, incarnation, publicKey: key.publicKey, address, http: null, standing: "voter" as const }
  station.open.setMembership(membershipOf(memberOf(station), member))
  return { key, node, seen }
})

const acceptKeys = (connection: Connection): void => void connection.on("authentication", (context) => context.accept())

describe("a host that a node dials", () => {
  it.live("loses the connection if it accepts only tiny packets", () =>
    Effect.gen(function*() {
      const { seen } = yield* makeDialling((connection) => {
        acceptKeys(connection)
        const protocol: object = Reflect.get(connection, "_protocol")
        const confirm: unknown = Reflect.get(protocol, "channelOpenConfirm")
        if (typeof confirm !== "function") return assert.fail("ssh2 has changed")
        Reflect.set(protocol, "channelOpenConfirm", (remote: number, local: number, window: number) =>
          Reflect.apply(confirm, protocol, [remote, local, window, 1]))
        connection.on("tcpip", (accept) =>
          void accept())
        connection.on("session", (accept) =>
          void accept().on("subsystem", (open) => void open()))
      })
      yield* settled(() => seen.closed > 0)
      assert.isAbove(seen.closed, 0)
    }))

  it.live("does no harm if it writes after the end of a channel", () =>
    Effect.gen(function*() {
      const { seen } = yield* makeDialling((connection) => {
        acceptKeys(connection)
        connection.on("tcpip", (accept) => {
          const channel: object = accept()
          const remote: unknown = Reflect.get(Reflect.get(channel, "outgoing"), "id")
          const socket = Reflect.get(connection, "_sock")
          socket.cork()
          sayInProtocol(connection, "channelEOF", remote)
          sayInProtocol(connection, "channelExtData", remote, Buffer.from("late"), 1)
          socket.uncork()
        })
      })
      // An uncaught error would fail this test file.
      yield* settled(() => seen.closed > 1)
      assert.isAbove(seen.closed, 1)
    }))

  it.live("gets no connection if its key is revoked during authentication", () =>
    Effect.gen(function*() {
      let acceptKey = () => {}
      const { key, node, seen } = yield* makeDialling((connection) => {
        connection.on("authentication", (context) => {
          if (context.method === "publickey" && context.signature !== undefined) acceptKey = () => context.accept()
          else context.accept()
        })
      })
      const nothing = acceptKey
      yield* settled(() => acceptKey !== nothing)
      yield* Keys.revoke(node.dir, fingerprintOf(blobOf(key.publicKey)))
      yield* node.ssh.reload
      assert.strictEqual(node.ssh.stats().connections, 0)
      acceptKey()
      yield* settled(() => node.ssh.stats().revoked > 0)
      assert.strictEqual(node.ssh.stats().revoked, 1)
      yield* settled(() => seen.closed > 0)
      assert.deepStrictEqual([seen.closed, node.ssh.stats().connections], [1, 0])
    }))
})
