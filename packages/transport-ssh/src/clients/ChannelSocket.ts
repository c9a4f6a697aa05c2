/**
 * An SSH channel as the socket that Node's HTTP server and client expect. A bare channel has no time-outs, reports its
 * end only when the other side agrees, and accepts writes after its connection is lost.
 */
import { Duplex } from "node:stream"
import type { Channel } from "ssh2"
import type { Carrier } from "./Carrier.ts"

/** The bytes that all tunnels of a node have received and that HTTP has not read yet. */
export interface Backlog {
  bytes: number
}

const MiB = 1024 * 1024
export const maxBacklogPerTunnel = 8 * MiB
export const maxBacklog = 64 * MiB

/** The memory of a buffer besides its content, roughly. */
const overheadBytes = 256
const sliceBytes = 32 * 1024

export class ChannelSocket extends Duplex {
  private readonly channel: Channel
  private readonly carrier: Carrier
  private readonly backlog: Backlog | null
  private unread: Array<Uint8Array | null> = []
  private unreadBytes = 0
  private isWanted = false
  private timer: NodeJS.Timeout | undefined
  /** The rest of the current write. */
  private unsent: Array<Buffer> = []
  private onSent: (() => void) | undefined
  private cancelWrite: (() => void) | undefined
  /** The time-out in milliseconds, which Node's connection pools read. */
  timeout = 0

  /**
   * Without a `backlog`, a slow reader pauses the channel. A node cannot afford that: ssh2 buffers 4 MiB for each
   * paused channel, and more if the sender ignores its window. So a node counts unread bytes, and closes the tunnel at
   * a limit.
   */
  constructor(channel: Channel, carrier: Carrier, backlog: Backlog | null) {
    super({ allowHalfOpen: false, readableHighWaterMark: 0 })
    this.channel = channel
    this.carrier = carrier
    this.backlog = backlog
    this.ref()
    channel.on("data", (piece: Buffer) => this.receive(piece))
    channel.on("end", () => this.receive(null))
    channel.on("error", () => this.destroy())
    channel.on("close", () => {
      // A client still wants the rest of its reply. A node has nobody left to answer.
      if (backlog !== null || this.readableEnded) this.destroy()
      else this.once("end", () => this.destroy())
    })
  }

  private receive(piece: Buffer | null): void {
    if (this.destroyed || piece?.length === 0) return
    this.timer?.refresh()
    if (this.isWanted) {
      this.isWanted = false
      return void this.push(piece)
    }
    // A copy does not keep the whole packet in memory.
    this.unread.push(piece === null ? null : new Uint8Array(piece))
    this.count((piece?.length ?? 0) + overheadBytes)
    if (this.backlog === null) this.channel.pause()
    else if (this.unreadBytes > maxBacklogPerTunnel || this.backlog.bytes > maxBacklog) this.destroy()
  }

  private count(bytes: number): void {
    this.unreadBytes += bytes
    if (this.backlog !== null) this.backlog.bytes += bytes
  }

  override _read(): void {
    const piece = this.unread.shift()
    if (piece === undefined) {
      this.isWanted = true
      return void this.channel.resume()
    }
    this.count(-(piece?.length ?? 0) - overheadBytes)
    this.push(piece)
  }

  override _writev(pieces: Array<{ readonly chunk: Buffer }>, done: () => void): void {
    this.unsent = pieces.map(({ chunk }) => chunk)
    this.onSent = done
    this.send()
  }

  /** Sends one slice at a time, so that the rest still counts as unsent. */
  private send(): void {
    if (this.unsent.length === 0) return this.endWrite()
    this.cancelWrite = this.carrier.whenReady(() => {
      if (!this.channel.writable) return this.endWrite()
      this.timer?.refresh()
      this.channel.write(takeSlice(this.unsent), () => this.send())
    })
  }

  private endWrite(): void {
    const { onSent } = this
    this.unsent = []
    this.onSent = undefined
    onSent?.()
  }

  override _final(done: () => void): void {
    this.channel.end()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.setTimeout(0).unref()
    this.cancelWrite?.()
    this.endWrite()
    this.unread = []
    this.count(-this.unreadBytes)
    // `destroy` alone would wait until the peer has taken the last slice, which it may never do.
    this.channel.close()
    // ssh2 releases a channel only after all its data was read.
    this.channel.resume().destroy()
    done(error)
  }

  /** Emits `timeout` after this time without traffic; 0 disables that. */
  setTimeout(ms: number): this {
    clearTimeout(this.timer)
    this.timeout = ms
    this.timer = ms > 0 && !this.destroyed ? setTimeout(() => this.emit("timeout"), ms).unref() : undefined
    return this
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  /** Keep-alive packets are always enabled on the carrier. */
  setKeepAlive(): this {
    return this
  }

  ref(): this {
    this.carrier.use(this, !this.destroyed)
    return this
  }

  unref(): this {
    this.carrier.use(this, false)
    return this
  }
}

/** Removes the first bytes of these buffers, and returns a copy of them. */
const takeSlice = (buffers: Array<Buffer>): Buffer => {
  const parts: Array<Buffer> = []
  for (let room = sliceBytes; room > 0 && buffers.length > 0;) {
    const first = buffers.shift()!
    if (first.length > room) buffers.unshift(first.subarray(room))
    parts.push(first.subarray(0, room))
    room -= first.length
  }
  return Buffer.concat(parts)
}
