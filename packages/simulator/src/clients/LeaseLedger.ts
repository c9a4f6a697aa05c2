/** What the holders of leases and the setters of timed keys know in a simulated run, by their own clocks. */
import type { PeerMessage } from "@distkv/core"
import { clockGrainMs } from "@distkv/core/internal/simulator"
import type { SimHost } from "../world/SimHost.ts"

/** A promise of the cluster that a lease or key lives for `ttl` milliseconds. */
export interface Promised {
  readonly ttl: number
  /** The world's time when the call was sent that was answered with the promise. */
  readonly sentAt: number
  /** The speed of the caller's clock. */
  readonly rate: number
  /** The world's time of the answer. */
  readonly answeredAt: number
  /** The number of elections before the call was sent. */
  readonly elections: number
}

/** The keys that clients set with a time to live. */
export const timedKeys: ReadonlyArray<string> = [1, 2, 3, 4, 5].map((i) => `l/timed/${i}`)

/** So much downtime is not counted at each change of the leader, apart from the error of the wall clocks. */
const toleranceMs = 250

export class LeaseLedger {
  /** The latest promise for each lease by its id, and for each timed key by its value, which is unique. */
  readonly promises = new Map<number | string, Promised>()
  /** The world's time at which a leader decided the end of each lease that has ended. */
  readonly endedAt = new Map<number, number>()
  /** The world's time after which no keep-alive of each lease is under way. */
  readonly askedUntil = new Map<number, number>()
  /** The world's time at which a keep-alive of each lease last reached a node, perhaps as a late copy. */
  readonly arrivedAt = new Map<number, number>()
  electionTimeoutMs = 1000
  elections = 0
  countsDowntime = true
  private readonly hosts = new Map<string, SimHost>()
  /** The extremes of any wall clock less the world's time, also as it seemed in a message that was late. */
  private readonly wall = { least: Infinity, most: -Infinity }
  /** The speeds of the slowest and the fastest clock. */
  private slowest = 1
  private fastest = 1
  private allowance = 1.01

  /** Takes the settings of the run. */
  begin(clockDrift: number | undefined, electionTimeoutMs: number = this.electionTimeoutMs): void {
    this.electionTimeoutMs = electionTimeoutMs
    this.allowance = 1 + Math.max(clockDrift ?? 0, 0.01)
  }

  /** A node has started, and may lead. */
  note(id: string, host: SimHost): void {
    const { rate } = host
    this.hosts.set(id, host)
    this.slowest = Math.min(this.slowest, rate)
    this.fastest = Math.max(this.fastest, rate)
  }

  /** A node has taken a turn, in which it may have read its wall clock. */
  noteTurn(id: string): void {
    const host = this.hosts.get(id)
    if (host !== undefined) this.noteWallClock(host.clock.currentTimeMillisUnsafe() - host.world.now)
  }

  private noteWallClock(offset: number): void {
    this.wall.least = Math.min(this.wall.least, offset)
    this.wall.most = Math.max(this.wall.most, offset)
  }

  private get wallErrorMs(): number {
    return Math.max(0, this.wall.most - this.wall.least)
  }

  noteArrival(message: PeerMessage, now: number): void {
    if (message._tag === "LinkReport" && message.wallMs !== undefined) this.noteWallClock(message.wallMs - now)
    if (message._tag !== "AdminRequest" || message.command._tag !== "LeaseTimes") return
    for (const id of message.command.leases) this.arrivedAt.set(id, now)
  }

  /** The most world milliseconds that a leader may take to count this time. */
  longest(ttl: number): number {
    return ttl * this.allowance / this.slowest
  }

  /**
   * True if a lease ended before its time by the caller's clock. Clocks may differ by more than the
   * cluster was told; then it may end so much earlier.
   */
  isEarly({ rate, sentAt, ttl }: Promised, endedAt: number): boolean {
    const share = Math.min(1, this.allowance * this.slowest / this.fastest)
    return (endedAt - sentAt) * rate < ttl * share - 1
  }

  /** The same for a key. It gets no allowance, and downtime counts by the wall clocks. */
  isKeyEarly({ elections, rate, sentAt, ttl }: Promised, endedAt: number): boolean {
    const errorMs = this.countsDowntime && this.elections > elections ? this.wallErrorMs : 0
    return (endedAt - sentAt + errorMs) * rate < ttl * this.slowest / this.fastest - 1
  }

  /** By how much a call that was sent at this time came too late to see the key, beyond the error of the clocks. */
  measureLateness({ answeredAt, elections, ttl }: Promised, sentAt: number): number {
    const changes = this.elections - elections
    if (changes > 0 && !this.countsDowntime) return 0
    const errorMs = changes * (toleranceMs + 2 * this.wallErrorMs) / this.slowest
    return Math.max(0, sentAt - answeredAt - (ttl + clockGrainMs + 2) / this.slowest - errorMs)
  }
}
