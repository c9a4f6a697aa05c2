/**
 * Replaces ssh2's encryption in JavaScript: with the same bytes on the wire, for about a third of the processor time.
 *
 * For each packet, ssh2 passes the session key to Node as bytes, which Node converts to a key object (10 of the 14 µs
 * that a small packet costs), requests a few random bytes for the padding, and writes three pieces. This class creates
 * the key object once, fetches random bytes for many packets, and writes each packet at once.
 *
 * None of this is part of ssh2's public interface. If another version than the pinned one is installed, or its native
 * addon is in use, nothing is replaced.
 */
import { type CipherGCM, createCipheriv, createSecretKey, randomFillSync } from "node:crypto"
import { Writable } from "node:stream"
import { ssh2Version } from "./Encryption.ts"
import { blockBytes, type GcmAlgorithm, lengthBytes, prepareCiphers, tagBytes } from "./Gcm.ts"
import { PacketDecipher, type Receiver } from "./PacketDecipher.ts"
import { largePacketBytes } from "./SshWire.ts"
import { putU32 } from "./U32.ts"

/**
 * The version whose code was compared with this. Another one could keep the names of its fields, and yet encrypt a
 * packet without advancing `_encIV`. That nonce would then be used twice, which breaks AES-GCM.
 */
const pinnedVersion = "2.0.0"

const minPadding = 4
/** The largest packet that every implementation takes (RFC 4253, section 6.1). */
const usualPacketBytes = 35_000
const maxPacketBytes = largePacketBytes + 1024
/** From this size on, a further copy of a packet costs more than writing it in three pieces. */
const leastInPieces = 8192

const randomBytes = 4096

/** A buffer of random bytes for paddings. Each byte is used once. */
class Padding {
  private readonly bytes = Buffer.allocUnsafeSlow(randomBytes)
  private at = randomBytes

  put(packet: Buffer, at: number, length: number): void {
    if (this.at + length > randomBytes) {
      randomFillSync(this.bytes)
      this.at = 0
    }
    for (let i = 0; i < length; i++) packet[at + i] = this.bytes[this.at++]!
  }
}

const padding = new Padding()

/** The length of the packet that is being encrypted. */
const lengthField = Buffer.alloc(lengthBytes)

/** The memory of every larger packet before its encryption, which follows its allocation at once. */
let staging: Buffer | undefined

/** The fields of ssh2's sender for AES in Galois/Counter Mode (RFC 5647). */
interface Sender {
  readonly outSeqno: number
  readonly _onWrite: (bytes: Buffer) => void
  readonly _encSSLName: GcmAlgorithm
  readonly _encKey: Buffer
  readonly _encIV: Buffer
}

/** Replaces ssh2's sender, with all members that ssh2 uses. */
export class PacketCipher {
  outSeqno: number
  private readonly write: (bytes: Buffer) => void
  private readonly nextCipher: () => CipherGCM
  private readonly socket: Writable
  private dead = false

  constructor(sender: Sender, socket: Writable) {
    this.socket = socket
    this.outSeqno = sender.outSeqno
    this.write = sender._onWrite
    const [algorithm, key] = [sender._encSSLName, createSecretKey(sender._encKey)]
    this.nextCipher = prepareCiphers(sender._encIV, (nonce) => createCipheriv(algorithm, key, nonce))
  }

  free(): void {
    this.dead = true
  }

  /** Allocates a packet. The caller writes the `payloadLength` bytes of the payload from the sixth byte on. */
  allocPacket(payloadLength: number): Buffer {
    let padded = blockBytes - ((1 + payloadLength) % blockBytes)
    if (padded < minPadding) padded += blockBytes
    const length = 1 + payloadLength + padded
    const size = lengthBytes + length
    const packet = size < leastInPieces || size > maxPacketBytes
      ? Buffer.allocUnsafe(size)
      : (staging ??= Buffer.allocUnsafeSlow(maxPacketBytes)).subarray(0, size)
    putU32(packet, 0, length)
    packet[lengthBytes] = padded
    padding.put(packet, lengthBytes + 1 + payloadLength, padded)
    return packet
  }

  /** Encrypts and writes a packet. Its length is authenticated but not encrypted. */
  encrypt(packet: Buffer): void {
    if (this.dead) return
    const { buffer, byteOffset, length: size } = packet
    const cipher = this.nextCipher()
    putU32(lengthField, 0, size - lengthBytes)
    cipher.setAAD(lengthField)
    const blocks = cipher.update(new Uint8Array(buffer, byteOffset + lengthBytes, size - lengthBytes))
    cipher.final()
    const tag = cipher.getAuthTag()
    this.outSeqno = (this.outSeqno + 1) >>> 0
    if (size >= leastInPieces) return this.writePieces([Buffer.from(lengthField), blocks, tag])
    const sealed = Buffer.allocUnsafe(size + tagBytes)
    putU32(sealed, 0, size - lengthBytes)
    sealed.set(blocks, lengthBytes)
    sealed.set(tag, size)
    this.write(sealed)
  }

  private writePieces(pieces: ReadonlyArray<Buffer>): void {
    this.socket.cork()
    for (const piece of pieces) this.write(piece)
    this.socket.uncork()
  }
}

const isSender = (sender: unknown): sender is Sender =>
  typeof sender === "object" && sender !== null && "outSeqno" in sender && typeof sender.outSeqno === "number" &&
  "_onWrite" in sender && typeof sender._onWrite === "function" && "_encSSLName" in sender &&
  (sender._encSSLName === "aes-128-gcm" || sender._encSSLName === "aes-256-gcm") && "_encKey" in sender &&
  Buffer.isBuffer(sender._encKey) && "_encIV" in sender && Buffer.isBuffer(sender._encIV) &&
  sender._encIV.length === 12

const isReceiver = (receiver: unknown): receiver is Receiver =>
  typeof receiver === "object" && receiver !== null && "_decipherSSLName" in receiver &&
  (receiver._decipherSSLName === "aes-128-gcm" || receiver._decipherSSLName === "aes-256-gcm") &&
  "_decipherKey" in receiver && Buffer.isBuffer(receiver._decipherKey) && "_decipherIV" in receiver &&
  Buffer.isBuffer(receiver._decipherIV) && "_onPayload" in receiver && "inSeqno" in receiver

/** The largest packet that each connection with replaced ciphers accepts, in bytes. */
const packetLimits = new WeakMap<object, { bytes: number }>()

/**
 * Replaces the ciphers of an ssh2 client, or of the server's side of a connection. Call it after each key exchange.
 * True if both directions were replaced.
 */
export const useFastCipher = (connection: object, version: string = ssh2Version): boolean => {
  if (version !== pinnedVersion) return false
  if (!("_protocol" in connection) || !("_sock" in connection) || !(connection._sock instanceof Writable)) return false
  const protocol = connection._protocol
  if (typeof protocol !== "object" || protocol === null) return false
  if (!("_cipher" in protocol) || !("_decipher" in protocol)) return false
  const { _cipher: sender, _decipher: receiver } = protocol
  if (!isSender(sender) || !isReceiver(receiver)) return false
  const limit = packetLimits.get(connection) ?? { bytes: usualPacketBytes }
  packetLimits.set(connection, limit)
  protocol._cipher = new PacketCipher(sender, connection._sock)
  receiver.decrypt = new PacketDecipher(receiver, () => limit.bytes).decrypt
  return true
}

/** Lets a peer that has logged in send large packets. False if the ciphers are ssh2's own, which take none. */
export const acceptLargePackets = (connection: object): boolean => {
  const limit = packetLimits.get(connection)
  if (limit !== undefined) limit.bytes = maxPacketBytes
  return limit !== undefined
}
