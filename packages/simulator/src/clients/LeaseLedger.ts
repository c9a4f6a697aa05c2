/** What the holders of leases and the setters of timed keys know in a simulated run, by their own clocks. */
import type { PeerMessage } from "@distkv/core"
import type { SimHost } from "../world/SimHost.ts"

/** A promise of the cluster that a lease or key lives for `ttl` milliseconds. */
export interface Promised {
  readonly ttl: number
  /** The world's time when the call was sent that was answered with the promise. */
  readonly sentAt: number
  /** The speed of the caller's clock. */
  readonly rate: number
}

/** The keys that clients set with a time to live. */
export const timedKeys: ReadonlyArray<string> = [1, 2, 3, 4, 5].map((i) => `l/timed/${i}`)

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
  note({ rate }: SimHost): void {
    this.slowest = Math.min(this.slowest, rate)
    this.fastest = Math.max(this.fastest, rate)
  }

  noteArrival(message: PeerMessage, now: number): void {
    if (message._tag !== "AdminRequest" || message.command._tag !== "LeaseTimes") return
    for (const id of message.command.leases) this.arrivedAt.set(id, now)
  }

  /** The most world milliseconds that a leader may take to count this time. */
  longest(ttl: number): number {
    return ttl * this.allowance / this.slowest
  }

  /**
   * True if something that was promised ended before its time by the caller's clock. Clocks may differ by more than the
   * cluster was told; then it may end so much earlier.
   */
  isEarly({ rate, sentAt, ttl }: Promised, endedAt: number): boolean {
    const share = Math.min(1, this.allowance * this.slowest / this.fastest)
    return (endedAt - sentAt) * rate < ttl * share - 1
  }
}
