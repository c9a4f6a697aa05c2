/**
 * One channel of a connection. Pushed frames wait until `flush` and are then sent in a single write, because SSH's cost
 * is per packet rather than per byte. Only a frame that fills a packet by itself is written without a copy, because
 * copying it would cost more than a packet. Nothing is written while the peer's window is closed.
 */
import type { Duplex } from "node:stream"
import { FrameReader } from "./FrameReader.ts"
import { largePacketBytes, maxHelloBytes } from "./SshWire.ts"

/** The maximum size of an ssh2 packet, in bytes. */
const packetBytes = 32 * 1024

/** If a peer announces smaller packets, ssh2 would send thousands of them for one message. */
const minPacketBytes = 1024

/** True if the peer accepts packets of a useful size, which ssh2 exposes only internally. */
export const takesPackets = (channel: object): boolean => {
  const outgoing: unknown = Reflect.get(channel, "outgoing")
  const size: unknown = typeof outgoing === "object" && outgoing !== null ? Reflect.get(outgoing, "packetSize") : null
  return typeof size === "number" && size >= minPacketBytes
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
  private chunks: Array<Uint8Array> = []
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

  attach(channel: Duplex): void {
    this.channel = channel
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
    const header = Buffer.allocUnsafe(5)
    header.writeUInt32BE(body.length + 1, 0)
    header[4] = kind
    this.chunks.push(header, body)
    this.queued += 5 + body.length
  }

  flush(): void {
    if (this.channel === null || this.blocked || this.queued === 0) return
    const { channel, chunks, queued } = this
    this.chunks = []
    this.queued = 0
    if (queued < packetBytes) this.blocked = !channel.write(Buffer.concat(chunks, queued))
    else for (const bytes of joined(chunks)) this.blocked = !channel.write(bytes)
  }

  /** Discards all waiting frames and stops writing. */
  drop(): void {
    this.chunks = []
    this.queued = 0
    this.channel?.resume()
    this.channel = null
  }
}

/** Joins consecutive small chunks. */
const joined = (chunks: ReadonlyArray<Uint8Array>): ReadonlyArray<Uint8Array> => {
  const all: Array<Uint8Array> = []
  let from = 0
  for (let i = 0; i <= chunks.length; i++) {
    const chunk = chunks[i]
    if (chunk !== undefined && chunk.length < packetBytes) continue
    if (i > from) all.push(Buffer.concat(chunks.slice(from, i)))
    if (chunk !== undefined) all.push(chunk)
    from = i + 1
  }
  return all
}
