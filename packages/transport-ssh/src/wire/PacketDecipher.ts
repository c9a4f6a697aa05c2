/**
 * Replaces the method with which ssh2 decrypts packets, so that they may be larger than its 35,000 bytes. A packet
 * that arrives in pieces is gathered first, and then decrypted in one call.
 */
import { createDecipheriv, createSecretKey, type DecipherGCM } from "node:crypto"
import { blockBytes, type GcmAlgorithm, lengthBytes, prepareCiphers, tagBytes } from "./Gcm.ts"
import { getU32 } from "./U32.ts"

/** The fields of ssh2's receiver for AES in Galois/Counter Mode. */
export interface Receiver {
  inSeqno: number
  /** Anything but undefined ends the parsing: false because there is a new receiver, a number after a failure. */
  readonly _onPayload: (payload: Buffer) => false | number | undefined
  readonly _decipherSSLName: GcmAlgorithm
  readonly _decipherKey: Buffer
  readonly _decipherIV: Buffer
  /** Returns the position at which the next receiver continues, if there is one. */
  decrypt: (bytes: Buffer, from: number, to: number) => number | undefined
}

export class PacketDecipher {
  private readonly receiver: Receiver
  private readonly nextDecipher: () => DecipherGCM
  private readonly maxBytes: () => number
  /** The start of an incomplete packet. */
  private gathered = Buffer.allocUnsafeSlow(lengthBytes)
  private held = 0

  /** `maxBytes` returns the largest size of a packet with its length and tag. */
  constructor(receiver: Receiver, maxBytes: () => number) {
    this.receiver = receiver
    const [algorithm, key] = [receiver._decipherSSLName, createSecretKey(receiver._decipherKey)]
    this.nextDecipher = prepareCiphers(receiver._decipherIV, (nonce) => createDecipheriv(algorithm, key, nonce))
    this.maxBytes = maxBytes
  }

  /** Throws if a packet is invalid. ssh2 then closes the connection. */
  readonly decrypt: Receiver["decrypt"] = (bytes, from, to) => {
    for (let at = from; at < to;) {
      const size = this.held === 0 && to - at >= lengthBytes ? this.readSize(bytes, at) : Number.POSITIVE_INFINITY
      let payload: Buffer
      if (size <= to - at) {
        payload = this.open(bytes, at, size)
        at += size
      } else {
        at = this.gather(bytes, at, to)
        if (this.held < lengthBytes || this.held < this.readSize(this.gathered, 0)) continue
        payload = this.open(this.gathered, 0, this.held)
        this.held = 0
      }
      const result = this.receiver._onPayload(payload)
      if (result !== undefined) return result === false ? at : result
    }
    return undefined
  }

  /** The size of the packet at `at`, with its length and tag. */
  private readSize(bytes: Buffer, at: number): number {
    const length = getU32(bytes, at)
    const size = lengthBytes + length + tagBytes
    if (size > this.maxBytes() || length < blockBytes || length % blockBytes !== 0) throw new Error("Bad packet length")
    return size
  }

  /** Keeps bytes up to the end of the packet's length or, once that is known, of the packet. Returns their end. */
  private gather(bytes: Buffer, at: number, to: number): number {
    const wanted = this.held < lengthBytes ? lengthBytes : this.readSize(this.gathered, 0)
    if (this.gathered.length < wanted) {
      const larger = Buffer.allocUnsafeSlow(Math.min(2 * wanted, this.maxBytes()))
      this.gathered.copy(larger, 0, 0, this.held)
      this.gathered = larger
    }
    const copied = bytes.copy(this.gathered, this.held, at, Math.min(to, at + wanted - this.held))
    this.held += copied
    return at + copied
  }

  /** Checks and decrypts a whole packet, and returns its payload. */
  private open(bytes: Buffer, at: number, size: number): Buffer {
    const { receiver } = this
    const { buffer } = bytes
    const start = bytes.byteOffset + at
    const decipher = this.nextDecipher()
    decipher.setAAD(new Uint8Array(buffer, start, lengthBytes))
    decipher.setAuthTag(new Uint8Array(buffer, start + size - tagBytes, tagBytes))
    const packet = decipher.update(new Uint8Array(buffer, start + lengthBytes, size - lengthBytes - tagBytes))
    decipher.final()
    receiver.inSeqno = (receiver.inSeqno + 1) >>> 0
    const padded = packet[0]!
    if (padded >= packet.length) throw new Error("Bad padding length")
    return packet.subarray(1, packet.length - padded)
  }
}
