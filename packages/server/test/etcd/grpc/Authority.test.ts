import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import * as http2 from "node:http2"
import { connect } from "node:net"
import { Duplex } from "node:stream"
import { buffer } from "node:stream/consumers"
import { mendAuthority } from "../../../src/etcd/grpc/Authority.ts"
import { onCertified } from "../../network/Certified.ts"
import { onEtcd } from "../Etcd.ts"

/** A socket that sends its first bytes one by one. */
const dribbling = (port: number): Duplex => {
  const socket = connect({ host: "127.0.0.1", port, noDelay: true })
  let left = 200
  const send = async (chunk: Buffer): Promise<void> => {
    let at = 0
    for (; at < chunk.length && left-- > 0; at++) {
      socket.write(chunk.subarray(at, at + 1))
      await new Promise(setImmediate)
    }
    socket.write(chunk.subarray(at))
  }
  const outer = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _, done) => void send(chunk).then(() => done()),
    destroy: (error, done) => {
      socket.destroy()
      done(error)
    }
  })
  socket.on("data", (chunk) => outer.push(chunk)).on("error", () => outer.destroy())
  return outer
}

/** Like Go's, this client begins with empty settings. */
const open = (port: number, options: http2.SecureClientSessionOptions = {}) =>
  Effect.acquireRelease(
    Effect.sync(() => http2.connect(`${options.ca === undefined ? "http" : "https"}://127.0.0.1:${port}`, options)),
    (session) => Effect.sync(() => session.destroy())
  )

/** Puts a value of this size under the key `k`. Returns gRPC's status. */
const put = (session: http2.ClientHttp2Session, authority: string, filler = "", size = 1) =>
  Effect.promise(async () => {
    const stream = session.request({
      ":method": "POST",
      ":path": "/etcdserverpb.KV/Put",
      ":authority": authority,
      "content-type": "application/grpc",
      filler
    })
    const start = [0x0a, 1, 0x6b, 0x12, size & 127 | 128, size >> 7 & 127 | 128, size >> 14]
    const message = Buffer.concat([Buffer.alloc(5), Buffer.from(start), Buffer.alloc(size, 1)])
    message.writeUInt32BE(message.length - 5, 1)
    const [[trailers]] = await Promise.all([once(stream.end(message), "trailers"), buffer(stream)])
    return (trailers as http2.IncomingHttpHeaders)["grpc-status"]
  })

describe("a request with an authority that Node would refuse", () => {
  for (const authority of ["http://127.0.0.1:2379", "#initially=[a.test:1;b.test:2]", `unix:///${"~".repeat(200)}`]) {
    it.live(`is served, also after the header has left the table: ${authority.slice(0, 30)}`, () =>
      onEtcd(function*({ kv, port }) {
        const session = yield* open(port)
        yield* Effect.promise(() => once(session, "remoteSettings"))
        for (let i = 0; i < 12; i++) assert.strictEqual(yield* put(session, authority, `${i}`.padEnd(1000, "x")), "0")
        assert.strictEqual(yield* put(session, authority, "", 600_000), "0")
        assert.deepStrictEqual((yield* kv.get("k")).value, new Uint8Array(600_000).fill(1))
      }))
  }

  it.live("is served if it comes before the acknowledgement of the settings, or byte by byte", () =>
    onEtcd(function*({ port }) {
      for (const authority of ["http://a.test", "a.test"]) {
        for (const options of [{}, { createConnection: () => dribbling(port) }]) {
          const session = yield* open(port, options)
          const statuses = yield* Effect.all([put(session, authority, "", 50_000), put(session, authority)], {
            concurrency: 2
          })
          assert.deepStrictEqual(statuses, ["0", "0"])
        }
      }
    }))

  it.live("is served over TLS, with the rights of the client's certificate", () =>
    onCertified(function*({ ca, certify, create, port }) {
      yield* create("ada", "write")
      const { cert, key } = yield* certify("ada")
      for (const authority of ["https://a.test", "a.test"]) {
        const session = yield* open(port, { ca, cert, key, servername: "" })
        yield* Effect.promise(() => once(session, "remoteSettings"))
        for (const size of [1, 600_000]) assert.strictEqual(yield* put(session, authority, "", size), "0")
      }
    }, { etcd: true }))

  it.live("is served if it is late, and the client gets the real settings meanwhile", () =>
    onEtcd(function*({ port }) {
      const session = yield* open(port)
      while (session.remoteSettings?.maxConcurrentStreams !== 65_536) {
        yield* Effect.promise(() => once(session, "remoteSettings"))
      }
      for (const authority of ["#initially=[a.test]", "a.test"]) assert.strictEqual(yield* put(session, authority), "0")
    }))

  it.live("is served after a ping", () =>
    onEtcd(function*({ port }) {
      const session = yield* open(port)
      yield* Effect.promise(() => once(session, "remoteSettings"))
      yield* Effect.promise(() => new Promise((resolve) => session.ping(resolve)))
      assert.strictEqual(yield* put(session, "#initially=[a.test]"), "0")
    }))
})

describe("mendAuthority", () => {
  it("leaves valid and malformed blocks alone", () => {
    // RFC 7541, C.4.1: www.example.com in Huffman's code.
    const valid = Buffer.from("828684418cf1e3c2e5f23a6ba0ab90f4ff", "hex")
    const invalid = Buffer.from("\x00\x01a\x01/\x41\x03a/b\x82", "latin1")
    const endless = Buffer.from([0x41, ...Array.from({ length: 300 }, () => 0xff)])
    const cut = Array.from({ length: 10 }, (_, length) => invalid.subarray(0, length))
    for (const block of [valid, endless, ...cut]) assert.strictEqual(mendAuthority(block), block)
    assert.strictEqual(mendAuthority(invalid).toString("latin1"), "\x00\x01a\x01/\x41\x01-\x82")
  })
})
