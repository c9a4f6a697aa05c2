import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { randomBytes } from "node:crypto"
import { type Duplex, PassThrough } from "node:stream"
import ssh2 from "ssh2"
import { encryption } from "../src/wire/Encryption.ts"
import { acceptLargePackets, useFastCipher } from "../src/wire/PacketCipher.ts"
import { algorithms, largePacketBytes } from "../src/wire/SshWire.ts"
import { dialSsh, makeKey, openChannel, settled } from "./support/raw.ts"

/** Sizes around a block, around the limits of the padding, and larger than a packet. */
const sizes = [...Array.from({ length: 40 }, (_, i) => i + 1), 1000, 4096, 32_768, 100_000]

/** A server that echoes all bytes and renews the session keys in between. */
const echoing = Effect.fnUntraced(function*(
  cipher: "aes128-gcm@openssh.com" | "aes256-gcm@openssh.com",
  replaceCiphers: (connection: object) => void
): Effect.fn.Return<number, never, Scope.Scope> {
  const server = new ssh2.Server({ hostKeys: [makeKey().pem], algorithms: { ...algorithms, cipher: [cipher] } })
  server.on("connection", (connection) => {
    connection.on("error", () => undefined)
    connection.on("handshake", () => replaceCiphers(connection))
    connection.on("authentication", (context) => context.accept())
    connection.on("tcpip", (accept) => {
      const channel: Duplex = accept()
      let pieces = 0
      channel.on("data", (piece: Buffer) => {
        channel.write(piece)
        if (++pieces % 20 === 5) connection.rekey()
      })
    })
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => {
      server.listen(0, "127.0.0.1", () => resume(Effect.void))
    }),
    () => Effect.sync(() => server.close())
  )
  const address: unknown = server.address()
  return typeof address === "object" && address !== null && "port" in address ? Number(address.port) : 0
})

const echoed = Effect.fnUntraced(function*(
  cipher: "aes128-gcm@openssh.com" | "aes256-gcm@openssh.com",
  sides: { readonly server: boolean; readonly client: boolean }
): Effect.fn.Return<void, never, Scope.Scope> {
  let exchanges = 0
  let replaced = 0
  const serve = (connection: object): void => {
    exchanges++
    if (useFastCipher(connection)) replaced++
  }
  const port = yield* echoing(cipher, sides.server ? serve : () => undefined)
  const peer = yield* dialSsh(port, { password: "any" })
  if (sides.client) peer.client.on("handshake", () => serve(peer.client))
  yield* settled(() => peer.ready() || peer.closed())
  const channel = yield* Effect.orDie(openChannel(peer.client, "raft"))
  const sent = sizes.map((size) => randomBytes(size))
  const total = Buffer.concat(sent)
  const received: Array<Buffer> = []
  let bytes = 0
  channel.on("data", (piece: Buffer) => {
    received.push(piece)
    bytes += piece.length
  })
  for (const piece of sent) {
    const before = bytes
    channel.write(piece)
    yield* settled(() => bytes === before + piece.length || peer.closed())
  }
  assert.deepStrictEqual(peer.errors, [])
  assert.isTrue(Buffer.concat(received).equals(total))
  assert.isAtLeast(exchanges, 3)
  // ssh2's native addon is faster, so it is not replaced.
  assert.strictEqual(replaced, encryption === "native" ? 0 : exchanges)
})

describe("the packet cipher", () => {
  for (const cipher of ["aes128-gcm@openssh.com", "aes256-gcm@openssh.com"] as const) {
    it.live(`is compatible with ssh2's own cipher, also after new key exchanges (${cipher})`, () =>
      Effect.gen(function*() {
        yield* echoed(cipher, { server: true, client: false })
        yield* echoed(cipher, { server: false, client: true })
        yield* echoed(cipher, { server: true, client: true })
      }))
  }

  it.live.each([true, false])(
    "takes large packets across key exchanges only if it was told to (%s)",
    (accepts) =>
      Effect.gen(function*() {
        let isFast = false
        const port = yield* echoing("aes128-gcm@openssh.com", (connection) => {
          const isFirst = !isFast
          isFast = useFastCipher(connection)
          if (accepts && isFirst) assert.strictEqual(acceptLargePackets(connection), isFast)
        })
        const peer = yield* dialSsh(port, { password: "any" })
        yield* settled(() => peer.ready() || peer.closed())
        const channel = yield* Effect.orDie(openChannel(peer.client, "raft"))
        Reflect.set(Reflect.get(channel, "outgoing") as object, "packetSize", largePacketBytes)
        const sent = randomBytes(30 * largePacketBytes)
        const received: Array<Buffer> = []
        let bytes = 0
        channel.on("data", (piece: Buffer) => {
          received.push(piece)
          bytes += piece.length
        }).write(sent)
        yield* settled(() => bytes === sent.length || peer.closed())
        assert.strictEqual(Buffer.concat(received).equals(sent), accepts && isFast)
      })
  )

  it("replaces only the pinned version's ciphers, even if another has the same fields", () => {
    const [name, key, nonce] = ["aes-128-gcm", randomBytes(16), randomBytes(12)]
    const sender = { outSeqno: 0, _onWrite: () => undefined, _encSSLName: name, _encKey: key, _encIV: nonce }
    const receiver = { inSeqno: 0, _onPayload: null, _decipherSSLName: name, _decipherKey: key, _decipherIV: nonce }
    const connection = { _sock: new PassThrough(), _protocol: { _cipher: sender, _decipher: receiver } }
    assert.deepStrictEqual([useFastCipher(connection, "2.0.1"), acceptLargePackets(connection)], [false, false])
    assert.strictEqual(connection._protocol._cipher, sender)
    assert.isTrue(useFastCipher(connection))
  })

  it("does not touch connections with unknown internals", () => {
    assert.isFalse(useFastCipher({}))
    assert.isFalse(useFastCipher({ _protocol: { _cipher: { outSeqno: 1 }, _decipher: {} } }))
  })
})
