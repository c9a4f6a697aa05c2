import { TransportStation } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Socket } from "node:net"
import { Duplex } from "node:stream"
import { parseAuthorizedKeys } from "../src/keys/AuthorizedKeys.ts"
import { decodeHello, encodeHello, type Hello } from "../src/wire/Hello.ts"
import { PeerConnection } from "../src/wire/PeerConnection.ts"
import { frameKind, largePacketBytes, largePackets } from "../src/wire/SshWire.ts"
import { frame, helloOf, makeKey } from "./support/raw.ts"

const clusterId = TransportStation.clusterA
const ignore = () => undefined

/** What a node announces, and the size of the packets that it sends after the peer's hello. */
const greet = (takesLargePackets: boolean, features: bigint) => {
  const written: Array<Buffer> = []
  const write = (chunk: Buffer, _: unknown, done: () => void) => {
    written.push(chunk)
    done()
  }
  const channel = Object.assign(new Duplex({ read: ignore, write }), { outgoing: { packetSize: 32_768 } })
  const end = { socket: new Socket(), end: ignore, rekey: null, takesLargePackets }
  new PeerConnection(end, parseAuthorizedKeys(makeKey().publicKey).keys[0]!, null, {
    hello: () => helloOf("n1", { clusterId }),
    judge: () => ({ _tag: "member" }),
    established: ignore,
    message: ignore,
    malformed: ignore,
    refused: ignore,
    closed: ignore
  }).attach("raft", channel)
  channel.emit("data", frame(frameKind.hello, encodeHello({ ...helloOf("n2", { clusterId }), features })))
  const hello = decodeHello(written[0]!.subarray(5)) as Hello
  return { announces: (hello.features & largePackets) !== 0n, sends: channel.outgoing.packetSize }
}

describe("large packets", () => {
  it("are sent only to a peer that has announced them", () => {
    assert.deepStrictEqual(greet(true, 15n), { announces: true, sends: 32_768 })
    assert.deepStrictEqual(greet(false, 15n | largePackets), { announces: false, sends: largePacketBytes })
  })
})
