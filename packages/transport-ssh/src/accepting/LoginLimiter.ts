/**
 * Limits unauthenticated connections: their number, their duration, and the rate of key exchanges.
 *
 * Sockets are counted and timed before SSH reads any of their bytes, because a key exchange takes milliseconds of the
 * thread that also sends heartbeats. Some places are reserved for the addresses of members, so that other clients
 * cannot lock members out, nor one member's machine the other members. Members also go first when key exchanges have to
 * wait.
 */
import type { Socket } from "node:net"
import type { SshCounters } from "../SshLog.ts"

export interface LoginLimits {
  readonly loginGraceMs: number
  readonly maxUnauthenticated: number
  readonly maxUnauthenticatedPerSource: number
  readonly handshakesPerSecond: number
  readonly penaltyMs: number
}

export interface LoginLimiterEvents {
  /** True if a member has this address. */
  readonly isMember: (source: string) => boolean
  /** True if this address gets no penalty for failures. */
  readonly isExempt: (source: string) => boolean
  /** Starts SSH on a socket. */
  readonly begin: (socket: Socket) => void
}

/** Maximum number of remembered penalties; beyond it the oldest is dropped. */
const maxPenalties = 4096

/**
 * Maximum number of bytes that either side may send before it is authenticated; a handshake needs less than a tenth of
 * this.
 */
export const maxUnauthenticatedBytes = 128 * 1024

interface Unauthenticated {
  readonly source: string
  readonly timer: NodeJS.Timeout
  readonly count: (chunk: Buffer) => void
}

/** The remote address, in the same form for IPv4 peers on IPv4 and on IPv6 sockets. */
export const sourceAddress = (socket: Socket): string => (socket.remoteAddress ?? "unknown").replace(/^::ffff:/, "")

export class LoginLimiter {
  private readonly settings: LoginLimits
  private readonly events: LoginLimiterEvents
  private readonly counters: SshCounters
  private readonly sockets = new Map<Socket, Unauthenticated>()
  private readonly penalties = new Map<string, number>()
  private readonly waiting: Array<Socket> = []
  private tokens: number
  private filledAt: number
  private wake: NodeJS.Timeout | null = null

  constructor(settings: LoginLimits, events: LoginLimiterEvents, counters: SshCounters) {
    this.settings = settings
    this.events = events
    this.counters = counters
    this.tokens = settings.handshakesPerSecond
    this.filledAt = performance.now()
  }

  /** The current number of unauthenticated connections. */
  get unauthenticated(): number {
    return this.sockets.size
  }

  /** Admits or destroys a new connection. */
  admit(socket: Socket): void {
    // SSH attaches its own listener later. Until then, an unhandled error event would end the process.
    socket.on("error", () => undefined)
    this.counters.accepted++
    const source = sourceAddress(socket)
    if (!this.hasRoom(source)) {
      this.counters.turnedAway++
      socket.destroy()
      return
    }
    let bytes = 0
    const entry: Unauthenticated = {
      source,
      timer: setTimeout(() => {
        this.counters.graceEnded++
        this.cut(socket)
      }, this.settings.loginGraceMs),
      count: (chunk) => {
        bytes += chunk.length
        if (bytes > maxUnauthenticatedBytes) this.cut(socket)
      }
    }
    this.sockets.set(socket, entry)
    socket.once("close", () => this.forget(socket))
    if (this.events.isMember(source)) this.waiting.unshift(socket)
    else this.waiting.push(socket)
    this.proceed()
    if (this.waiting.includes(socket)) this.counters.delayedHandshakes++
  }

  /** Stops counting a connection, which has proved its key. */
  authenticated(socket: Socket): void {
    this.forget(socket)
  }

  /** Closes an unauthenticated connection and penalises its source. */
  cut(socket: Socket): void {
    const entry = this.sockets.get(socket)
    if (entry !== undefined) {
      this.counters.cutStrangers++
      this.penalise(entry.source)
    }
    this.forget(socket)
    // The last bytes may still be sent. The socket is destroyed afterwards, at the latest after a second.
    socket.destroySoon()
    setTimeout(() => socket.destroy(), 1000).unref()
  }

  /** Closes all unauthenticated connections. Must be the last call. */
  close(): void {
    if (this.wake !== null) clearTimeout(this.wake)
    for (const socket of [...this.sockets.keys()]) {
      this.forget(socket)
      socket.destroy()
    }
  }

  private hasRoom(source: string): boolean {
    const { maxUnauthenticated, maxUnauthenticatedPerSource } = this.settings
    const isMember = this.events.isMember(source)
    if (!isMember && this.isPenalised(source)) return false
    let same = 0
    for (const entry of this.sockets.values()) if (entry.source === source) same++
    const forAll = Math.ceil(maxUnauthenticated * 0.75)
    if (this.sockets.size < forAll) return same < maxUnauthenticatedPerSource
    // The remaining places are reserved for members, and one member's address may use only half of them.
    return isMember && this.sockets.size < maxUnauthenticated && same < (maxUnauthenticated - forAll) / 2
  }

  private isPenalised(source: string): boolean {
    const until = this.penalties.get(source) ?? 0
    if (until > performance.now()) return true
    if (until !== 0) this.penalties.delete(source)
    return false
  }

  private penalise(source: string): void {
    if (this.settings.penaltyMs === 0 || this.events.isExempt(source)) return
    this.penalties.delete(source)
    this.penalties.set(source, performance.now() + this.settings.penaltyMs)
    const [oldest] = this.penalties.keys()
    if (this.penalties.size > maxPenalties && oldest !== undefined) this.penalties.delete(oldest)
  }

  private forget(socket: Socket): void {
    const entry = this.sockets.get(socket)
    if (entry === undefined) return
    clearTimeout(entry.timer)
    socket.off("data", entry.count)
    this.sockets.delete(socket)
    const place = this.waiting.indexOf(socket)
    if (place >= 0) this.waiting.splice(place, 1)
  }

  /** Starts as many waiting connections as the rate of key exchanges allows, and schedules the rest. */
  private proceed(): void {
    const { handshakesPerSecond } = this.settings
    const now = performance.now()
    this.tokens = Math.min(handshakesPerSecond, this.tokens + (now - this.filledAt) / 1000 * handshakesPerSecond)
    this.filledAt = now
    while (this.tokens >= 1 && this.waiting.length > 0) {
      this.tokens -= 1
      const socket = this.waiting.shift()
      const entry = socket === undefined ? undefined : this.sockets.get(socket)
      if (socket === undefined || entry === undefined) continue
      socket.on("data", entry.count)
      this.events.begin(socket)
    }
    if (this.waiting.length === 0 || this.wake !== null) return
    this.wake = setTimeout(() => {
      this.wake = null
      this.proceed()
    }, Math.ceil((1 - this.tokens) / handshakesPerSecond * 1000))
  }
}
