/** Logs why peers cannot be reached or are refused. A repeated reason is logged at debug level. */
import type { Log } from "../SshLog.ts"

/** The most peers that are remembered; beyond it the oldest is dropped. */
const maxPeers = 1024

export class Refusals {
  private readonly log: Log
  private readonly reasons = new Map<string, string>()

  constructor(log: Log) {
    this.log = log
  }

  /** `peer` is an id, a key or an address. */
  report(peer: string, message: string): void {
    const isKnown = this.reasons.get(peer) === message
    this.reasons.set(peer, message)
    const [oldest] = this.reasons.keys()
    if (this.reasons.size > maxPeers && oldest !== undefined) this.reasons.delete(oldest)
    this.log(isKnown ? "debug" : "warn", message)
  }

  /** The peer has connected, so its next failure is news. */
  clear(peer: string): void {
    this.reasons.delete(peer)
  }
}
