/**
 * The first frame of every lane, in both directions: the sender's identity, cluster and versions.
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 4 | `dkv` and a zero |
 * | 4 | 1 | the lowest supported wire version |
 * | 5 | 1 | the highest supported wire version |
 * | 6 | 1 | purpose of the connection: 0 a link between members, 1 one call |
 * | 7 | 1 | 1 if there is a cluster id, else 0 |
 * | 8 | 8 | feature bits |
 * | 16 | 8 | a random number that identifies the run of the process |
 * | 24 | 16 | incarnation |
 * | 40 | 16 | cluster id, or zeros |
 * | 56 | 1 | length of the node id |
 * | 57 | … | node id |
 * | … | 2 | length of the node's advertised address |
 * | … | … | the address |
 * | … | 2 | length of the URL of its HTTP interface, 0 for none |
 * | … | … | the URL |
 * | … | 2 | the level of the program; following bytes are reserved for later versions and ignored |
 *
 * A node that has no address yet sends an empty one.
 *
 * A second hello on the same lane announces that the node has joined a cluster, or its new address. Nothing else may
 * have changed.
 */
import { Address, type ClusterId, type Incarnation, type Introduction, NodeId } from "@distkv/core"
import { Schema } from "effect"

/** This program's version of frames and messages. */
export const wireVersion = 1

/** The purpose of a connection. */
export type Purpose = "link" | "call"

export interface Hello {
  readonly lowest: number
  readonly highest: number
  readonly purpose: Purpose
  readonly features: bigint
  /** 0 if the hello ends before it. */
  readonly level: number
  /** 16 hexadecimal digits. They differ between runs of the process. */
  readonly run: string
  readonly nodeId: NodeId
  readonly incarnation: Incarnation
  readonly clusterId: ClusterId | null
  /** The node's advertised addresses; null if it sends none. */
  readonly introduction: Introduction | null
}

const magic = Buffer.from("dkv\0", "latin1")
const fixedBytes = 57
const isNodeId = Schema.is(NodeId)
const isAddress = Schema.is(Address)
/** The maximum length of a URL, in bytes. */
const maxUrlBytes = 1024

export const encodeHello = (hello: Hello): Buffer => {
  const name = Buffer.from(hello.nodeId, "latin1")
  const bytes = Buffer.alloc(fixedBytes + name.length)
  magic.copy(bytes, 0)
  bytes.writeUInt8(hello.lowest, 4)
  bytes.writeUInt8(hello.highest, 5)
  bytes.writeUInt8(hello.purpose === "call" ? 1 : 0, 6)
  bytes.writeUInt8(hello.clusterId === null ? 0 : 1, 7)
  bytes.writeBigUInt64LE(hello.features, 8)
  bytes.write(hello.run, 16, "hex")
  bytes.write(hello.incarnation, 24, "hex")
  if (hello.clusterId !== null) bytes.write(hello.clusterId, 40, "hex")
  bytes.writeUInt8(name.length, 56)
  name.copy(bytes, fixedBytes)
  return Buffer.concat([bytes, encodeIntroduction(hello.introduction), encodeU16(hello.level)])
}

const encodeU16 = (value: number): Buffer => {
  const bytes = Buffer.alloc(2)
  bytes.writeUInt16LE(value)
  return bytes
}

const encodeIntroduction = (own: Introduction | null): Buffer =>
  Buffer.concat([own?.address ?? "", own?.http ?? ""].flatMap((text) => {
    const bytes = Buffer.from(text, "utf8")
    return [encodeU16(bytes.length), bytes]
  }))

/** Decodes the level behind the two addresses that begin at `at`. */
const decodeLevel = (bytes: Buffer, at: number): number => {
  const skipText = (from: number): number => bytes.length < from + 2 ? Infinity : from + 2 + bytes.readUInt16LE(from)
  const place = skipText(skipText(at))
  return bytes.length < place + 2 ? 0 : bytes.readUInt16LE(place)
}

/** Decodes a node's advertised addresses at `at`; null if they are missing or invalid. */
const decodeIntroduction = (bytes: Buffer, at: number): Introduction | null => {
  if (bytes.length < at + 2) return null
  const middle = at + 2 + bytes.readUInt16LE(at)
  if (bytes.length < middle + 2) return null
  const end = middle + 2 + bytes.readUInt16LE(middle)
  const address = bytes.toString("utf8", at + 2, middle)
  if (bytes.length < end || end - middle > maxUrlBytes || !isAddress(address)) return null
  return { address, http: end === middle + 2 ? null : bytes.toString("utf8", middle + 2, end) }
}

/** Decodes a hello. Returns the reason if it is invalid. */
export const decodeHello = (frame: Uint8Array): Hello | string => {
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength)
  if (bytes.length < 6 || !bytes.subarray(0, 4).equals(magic)) return "it does not speak this protocol"
  const [lowest, highest] = [bytes.readUInt8(4), bytes.readUInt8(5)]
  if (lowest > wireVersion || highest < wireVersion) {
    return `it supports wire versions ${lowest} to ${highest}, but this node uses ${wireVersion}`
  }
  if (bytes.length < fixedBytes || bytes.length < fixedBytes + bytes.readUInt8(56)) return "its hello is cut off"
  const [purpose, flags] = [bytes.readUInt8(6), bytes.readUInt8(7)]
  const nodeId = bytes.toString("latin1", fixedBytes, fixedBytes + bytes.readUInt8(56))
  if (purpose > 1 || flags > 1 || !isNodeId(nodeId)) return "its hello is malformed"
  return {
    lowest,
    highest,
    purpose: purpose === 1 ? "call" : "link",
    features: bytes.readBigUInt64LE(8),
    run: bytes.toString("hex", 16, 24),
    nodeId,
    incarnation: bytes.toString("hex", 24, 40) as Incarnation,
    clusterId: flags === 1 ? bytes.toString("hex", 40, 56) as ClusterId : null,
    introduction: decodeIntroduction(bytes, fixedBytes + bytes.readUInt8(56)),
    level: decodeLevel(bytes, fixedBytes + bytes.readUInt8(56))
  }
}

/** True if `next` may follow `first` on one connection: of the identity, only a missing cluster id may be added. */
export const mayFollow = (first: Hello, next: Hello): boolean =>
  next.nodeId === first.nodeId && next.incarnation === first.incarnation && next.run === first.run &&
  next.purpose === first.purpose && (first.clusterId === null || first.clusterId === next.clusterId)

/**
 * The hello that counts after `next` has arrived; null if the identity has changed. Lanes are not ordered among each
 * other, so a hello without a cluster id may be an earlier one, unless its own lane has already carried the id.
 */
export const pickLatestHello = (known: Hello | null, next: Hello, laneHasClusterId: boolean): Hello | null => {
  if (known === null || mayFollow(known, next)) return next
  return !laneHasClusterId && mayFollow(next, known) ? known : null
}
