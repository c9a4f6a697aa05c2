import { type Address, encodeMessage, type Incarnation, type PeerMessage } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Socket } from "node:net"
import { Duplex } from "node:stream"
import { parseAuthorizedKeys } from "../src/keys/AuthorizedKeys.ts"
import { FrameReader } from "../src/wire/FrameReader.ts"
import { decodeHello, encodeHello, type Hello } from "../src/wire/Hello.ts"
import { Lane } from "../src/wire/Lane.ts"
import { PeerConnection } from "../src/wire/PeerConnection.ts"
import { frameKind } from "../src/wire/SshWire.ts"
import { unconnectedChannel } from "./support/hostile.ts"
import { draws, frame, helloOf, makeKey } from "./support/raw.ts"

const { append, clusterA, samples, vote } = TransportStation

describe("frames", () => {
  it("are decoded as they were encoded, wherever the bytes are split", () => {
    const draw = draws(1)
    for (let run = 0; run < 200; run++) {
      const sent = Array.from({ length: 1 + draw(8) }, () => ({
        kind: draw(256),
        body: Buffer.alloc(draw(4) === 0 ? draw(5000) : draw(12), draw(256))
      }))
      const bytes = Buffer.concat(sent.map(({ body, kind }) => frame(kind, body)))
      const received: typeof sent = []
      const reader = new FrameReader(10_000, (kind, body) => received.push({ kind, body: Buffer.from(body) }) > 0)
      for (let at = 0; at < bytes.length;) {
        const end = Math.min(bytes.length, at + 1 + draw(run % 2 === 0 ? 7 : 3000))
        assert.strictEqual(reader.push(bytes.subarray(at, end)), null)
        at = end
      }
      assert.deepStrictEqual(received, sent)
    }
  })

  it("that are too long are refused as soon as their length is known", () => {
    const received: Array<number> = []
    const reader = new FrameReader(100, (kind) => received.push(kind) > 0)
    const atLimit = frame(3, Buffer.alloc(99))
    const beyond = frame(4, Buffer.alloc(100))
    assert.strictEqual(reader.push(atLimit), null)
    assert.include(reader.push(beyond.subarray(0, 4)) ?? "", "101 bytes")
    assert.deepStrictEqual(received, [3])
  })

  it("are not read after `onFrame` has returned false", () => {
    let heard = 0
    const reader = new FrameReader(100, () => ++heard < 2)
    reader.push(Buffer.concat([1, 2, 3, 4].map((kind) => frame(kind, Buffer.alloc(1)))))
    assert.strictEqual(heard, 2)
  })
})

describe("a lane", () => {
  it("joins small frames, and writes the bodies of large ones without a copy", () => {
    const written: Array<Buffer> = []
    const channel = new Duplex({
      read: () => undefined,
      write: (chunk, _encoding, done) => done(void written.push(chunk))
    })
    const lane = new Lane({ frame: () => true, broken: () => undefined })
    lane.attach(channel)
    const bodies = [10, 20, 40_000, 33_000, 5, 6].map((length, i) => Buffer.alloc(length, i))
    for (const body of bodies) lane.push(frameKind.message, body)
    lane.flush()
    assert.deepStrictEqual(Buffer.concat(written), Buffer.concat(bodies.map((body) => frame(frameKind.message, body))))
    assert.deepStrictEqual(written.map(({ length }) => length), [5 + 10 + 5 + 20 + 5, 40_000, 5, 33_000, 5 + 5 + 5 + 6])
    lane.push(frameKind.message, bodies[0]!)
    lane.push(frameKind.message, bodies[1]!)
    lane.flush()
    assert.lengthOf(written, 6)
  })
})

describe("a hello", () => {
  const hellos: ReadonlyArray<Hello> = [
    helloOf("n1"),
    helloOf("x".repeat(64), { clusterId: clusterA, purpose: "call", features: 2n ** 64n - 1n }),
    helloOf("A-b_c.9", { lowest: 0, highest: 255, incarnation: "f".repeat(32) as Incarnation })
  ]

  it("is decoded as it was encoded, and may be followed by other bytes", () => {
    for (const hello of hellos) {
      assert.deepStrictEqual(decodeHello(encodeHello(hello)), hello)
      assert.deepStrictEqual(decodeHello(Buffer.concat([encodeHello(hello), Buffer.from("later")])), hello)
    }
  })

  it("carries a level behind the addresses, with or without them", () => {
    for (const introduction of [null, { address: "a:1" as Address, http: "http://a" }]) {
      const hello = helloOf("n1", { introduction })
      const bytes = encodeHello(hello)
      assert.deepStrictEqual(decodeHello(Buffer.concat([bytes, Buffer.from("later")])), hello)
      assert.deepStrictEqual(decodeHello(bytes.subarray(0, -2)), { ...hello, level: 0 })
    }
  })

  it("is refused with a reason if it is truncated, damaged or something else, without throwing", () => {
    const draw = draws(2)
    for (const hello of hellos) {
      const bytes = encodeHello(hello)
      for (let length = 0; length < bytes.length; length++) {
        const read = decodeHello(bytes.subarray(0, length))
        // The hellos of early releases end after the name. Their level of 0 gets them the refusal that names the way.
        if (length < 57 + Buffer.byteLength(hello.nodeId)) assert.isString(read)
        else assert.propertyVal(read, "level", 0)
      }
      for (let run = 0; run < 2000; run++) {
        const damaged = Buffer.from(bytes)
        damaged[draw(damaged.length)] = draw(256)
        const read = decodeHello(damaged)
        // An accepted hello has only one encoding.
        if (typeof read !== "string") assert.deepStrictEqual(decodeHello(encodeHello(read)), read)
      }
    }
    assert.include(decodeHello(encodeHello(helloOf("n1", { lowest: 2, highest: 3 }))), "wire versions 2 to 3")
    assert.include(decodeHello(Buffer.from("GET / HTTP/1.1")), "does not speak")
  })
})

describe("a connection", () => {
  const { keys: [key] } = parseAuthorizedKeys(makeKey().publicKey)
  if (key === undefined) throw new Error("a fresh key is acceptable")

  /** A connection over unconnected channels, and a record of its events. */
  const makeConnection = () => {
    const seen = { messages: new Array<PeerMessage>(), malformed: 0, closed: 0 }
    const [raft, control] = [unconnectedChannel(), unconnectedChannel()]
    const end = { socket: new Socket(), end: () => undefined, rekey: null }
    const connection = new PeerConnection(end, key, null, {
      hello: () => helloOf("n1", { clusterId: clusterA }),
      judge: () => ({ _tag: "member" }),
      established: () => undefined,
      message: (_connection, message) => void seen.messages.push(message),
      malformed: () => void seen.malformed++,
      refused: () => undefined,
      closed: () => void seen.closed++
    })
    connection.attach("raft", raft)
    connection.attach("control", control)
    return { connection, raft, control, seen }
  }

  it("survives six thousand mutated streams: each closes it or decodes to valid messages", () => {
    const draw = draws(3)
    const hello = frame(frameKind.hello, encodeHello(helloOf("n2", { clusterId: clusterA })))
    const valid = [...samples("n1" as never), vote(3), append(40)]
      .map((message) => frame(frameKind.message, encodeMessage(message)))
    let ended = 0
    for (let run = 0; run < 6000; run++) {
      const { connection, control, raft, seen } = makeConnection()
      const lane = run % 2 === 0 ? raft : control
      const bytes = Buffer.concat([valid[draw(valid.length)] ?? hello, valid[draw(valid.length)] ?? hello])
      for (let i = 0; i < 1 + draw(4); i++) bytes[draw(bytes.length)] = draw(256)
      lane.emit("data", hello)
      lane.emit("data", draw(2) === 0 ? bytes : bytes.subarray(0, draw(bytes.length)))
      for (const message of seen.messages) encodeMessage(message)
      assert.strictEqual(seen.closed, connection.closed ? 1 : 0)
      assert.isAtMost(seen.malformed, 1)
      if (connection.closed) ended++
      const before = seen.messages.length
      if (connection.closed) lane.emit("data", frame(frameKind.message, encodeMessage(vote(1))))
      assert.strictEqual(seen.messages.length, before, "messages were passed on after the close")
      connection.destroy("over")
    }
    assert.isAtLeast(ended, 1500)
  }, 60_000)

  it("passes on no message that arrives after its close", () => {
    const { connection, raft, seen } = makeConnection()
    const message = frame(frameKind.message, encodeMessage(vote(1)))
    raft.emit("data", frame(frameKind.hello, encodeHello(helloOf("n2", { clusterId: clusterA }))))
    raft.emit("data", message)
    connection.close("superseded")
    raft.emit("data", message)
    assert.deepStrictEqual([seen.messages.length, seen.closed], [1, 1])
  })
})
