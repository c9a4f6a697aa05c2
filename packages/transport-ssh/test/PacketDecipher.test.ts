import { assert, describe, it } from "@effect/vitest"
import { randomBytes } from "node:crypto"
import { PassThrough } from "node:stream"
import { PacketCipher } from "../src/wire/PacketCipher.ts"
import { PacketDecipher, type Receiver } from "../src/wire/PacketDecipher.ts"

const [key, nonce] = [randomBytes(16), randomBytes(12)]

const encrypt = (payloads: ReadonlyArray<Buffer>): Buffer => {
  const pieces: Array<Buffer> = []
  const _onWrite = (bytes: Buffer) => void pieces.push(bytes)
  const cipher = new PacketCipher(
    { outSeqno: 0, _onWrite, _encSSLName: "aes-128-gcm", _encKey: key, _encIV: Buffer.from(nonce) },
    new PassThrough()
  )
  for (const payload of payloads) {
    const packet = cipher.allocPacket(payload.length)
    packet.set(payload, 5)
    cipher.encrypt(packet)
  }
  return Buffer.concat(pieces)
}

const makeReceiver = (maxBytes = 35_000, result?: false) => {
  const payloads: Array<Buffer> = []
  const receiver: Receiver = {
    inSeqno: 0,
    _onPayload: (payload) => {
      payloads.push(payload)
      return result
    },
    _decipherSSLName: "aes-128-gcm",
    _decipherKey: key,
    _decipherIV: Buffer.from(nonce),
    decrypt: () => assert.fail("it was not replaced")
  }
  return { payloads, receiver, decrypt: new PacketDecipher(receiver, () => maxBytes).decrypt }
}

describe("the packet decipher", () => {
  it.each([1, 3, 4, 5, 37, 4096, 100_000])("passes on every payload if %i bytes arrive at a time", (step) => {
    const sent = [1, 11, 9000, 12, 40_000, 8500, 300].map((bytes) => randomBytes(bytes))
    const bytes = encrypt(sent)
    const { decrypt, payloads, receiver } = makeReceiver(50_000)
    for (let at = 0; at < bytes.length; at += step) decrypt(bytes, at, Math.min(bytes.length, at + step))
    assert.deepStrictEqual(payloads.map((payload, i) => payload.equals(sent[i]!)), sent.map(() => true))
    assert.strictEqual(receiver.inSeqno, sent.length)
  })

  it("passes on nothing of a packet in which any byte was changed", () => {
    const bytes = encrypt([randomBytes(20), randomBytes(200)])
    const first = encrypt([randomBytes(20)]).length
    for (let at = 0; at < first; at++) {
      const changed = Buffer.concat([bytes, Buffer.alloc(5000)])
      changed[at]! ^= 16
      const { decrypt, payloads } = makeReceiver()
      assert.throws(() => decrypt(changed, 0, changed.length), /Bad packet length|unable to authenticate/)
      assert.isEmpty(payloads)
    }
  })

  it("refuses a packet that is too large as soon as it has its length", () => {
    const bytes = encrypt([randomBytes(35_000)])
    const { decrypt } = makeReceiver()
    decrypt(bytes, 0, 3)
    assert.throws(() => decrypt(bytes, 3, 4), "Bad packet length")
  })

  it("leaves the bytes after a key exchange to the next receiver", () => {
    const bytes = encrypt([randomBytes(1), randomBytes(1)])
    const { decrypt, payloads } = makeReceiver(35_000, false)
    assert.deepStrictEqual([decrypt(bytes, 0, bytes.length), payloads.length], [bytes.length / 2, 1])
  })
})
