/**
 * One channel of a connection. Pushed frames wait until `flush` and are then sent in a single write, because SSH's cost
 * is per packet rather than per byte. Only a frame that fills a packet by itself is written without a copy, because
 * copying it would cost more than a packet. Nothing is written while the peer's window is closed.
 */
import type { Duplex } from "node:stream"
import { emitAtOnce } from "./emitAtOnce.ts"
import { FrameReader } from "./FrameReader.ts"
import { largePacketBytes, maxHelloBytes } from "./SshWire.ts"
import { putU32 } from "./U32.ts"

/** The maximum size of an ssh2 packet, in bytes. */
export const packetBytes = 32 * 1024

/** If a peer announces smaller packets, ssh2 would send thousands of them for one message. */
const minPacketBytes = 1024

/** True if the peer accepts packets of a useful size, which ssh2 exposes only internally. */
export const takesPackets = (channel: object): boolean => {
  const outgoing: unknown = Reflect.get(channel, "outgoing")
  const size: unknown = typeof outgoing === "object" && outgoing !== null ? Reflect.get(outgoing, "packetSize") : null
  return typeof size === "number" && size >= minPacketBytes
}

/** The length and the kind. */
const headBytes = 5

interface Frame {
  readonly kind: number
  readonly body: Uint8Array
}

export interface LaneEvents {
  /** Called with each complete frame. Returns false to stop reading. */
  readonly frame: (kind: number, body: Uint8Array) => boolean
  /** The lane was closed or received invalid bytes, so the connection must be closed. */
  readonly broken: (reason: string, malformed: boolean) => void
}

export class Lane {
  /** True once the peer's first hello on this lane was accepted. */
  hasHello = false
  /** True once a hello on this lane has named a cluster. */
  hasClusterId = false
  readonly reader: FrameReader
  private channel: Duplex | null = null
  private readonly events: LaneEvents
  private frames: Array<Frame> = []
  private queued = 0
  private blocked = false

  constructor(events: LaneEvents) {
    this.events = events
    this.reader = new FrameReader(maxHelloBytes, events.frame)
  }

  get open(): boolean {
    return this.channel !== null
  }

  /** Number of bytes waiting here or in the channel. */
  get buffered(): number {
    return this.queued + (this.channel?.writableLength ?? 0)
  }

  /** Number of bytes waiting for `flush`. */
  get unflushed(): number {
    return this.queued
  }

  attach(channel: Duplex): void {
    this.channel = channel
    emitAtOnce(channel)
    channel.on("data", (chunk: Buffer) => {
      const flaw = this.reader.push(chunk)
      if (flaw !== null) this.events.broken(flaw, true)
    })
    // A channel that ends alone is treated like a lost connection.
    channel.on("end", () => this.events.broken("the other side ended the channel", false))
    channel.on("close", () => this.events.broken("the channel was closed", false))
    channel.on("error", (error: Error) => this.events.broken(error.message, false))
    channel.on("drain", () => {
      this.blocked = false
      this.flush()
    })
  }

  /** The peer takes larger packets than its ssh2 has announced. */
  useLargePackets(): void {
    if (this.channel !== null) Reflect.set(Reflect.get(this.channel, "outgoing"), "packetSize", largePacketBytes)
  }

  push(kind: number, body: Uint8Array): void {
    this.frames.push({ kind, body })
    this.queued += headBytes + body.length
  }

  flush(): void {
    const { channel, frames, queued } = this
    if (queued === 0 || channel === null || this.blocked) return
    this.frames = []
    this.queued = 0
    let from = 0
    let bytes = 0
    for (let to = 1; to <= frames.length; to++) {
      const { body } = frames[to - 1]!
      const isLarge = body.length >= packetBytes
      bytes += isLarge ? headBytes : headBytes + body.length
      if (!isLarge && to < frames.length) continue
      this.blocked = !channel.write(join(frames, from, to, bytes))
      if (isLarge) this.blocked = !channel.write(body)
      from = to
      bytes = 0
    }
  }

  /** Discards all waiting frames and stops writing. */
  drop(): void {
    this.frames = []
    this.queued = 0
    this.channel?.resume()
    this.channel = null
  }
}

/** The first `bytes` of these frames, which is all of them, or all but the last body. */
const join = (frames: ReadonlyArray<Frame>, from: number, to: number, bytes: number): Buffer => {
  const joined = Buffer.allocUnsafe(bytes)
  for (let i = from, at = 0; i < to; i++) {
    const { body, kind } = frames[i]!
    putU32(joined, at, body.length + 1)
    joined[at + 4] = kind
    at += headBytes
    if (at < bytes) joined.set(body, at)
    at += body.length
  }
  return joined
}
