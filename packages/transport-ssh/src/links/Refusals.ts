/** Logs why peers cannot be reached or are refused. A repeated reason is logged at debug level. */
import type { Log } from "../SshLog.ts"

/** The most peers that are remembered; beyond it the oldest is dropped. */
const maxPeers = 1024
/** The most reasons that are remembered of one peer. Dialling a host that is gone fails in two ways by turns. */
const maxReasons = 4

export class Refusals {
  private readonly log: Log
  private readonly reasons = new Map<string, ReadonlyArray<string>>()

  constructor(log: Log) {
    this.log = log
  }

  /** `peer` is an id, a key or an address. */
  report(peer: string, message: string): void {
    const known = this.reasons.get(peer) ?? []
    const isKnown = known.includes(message)
    if (!isKnown) this.reasons.set(peer, [...known, message].slice(-maxReasons))
    const [oldest] = this.reasons.keys()
    if (this.reasons.size > maxPeers && oldest !== undefined) this.reasons.delete(oldest)
    this.log(isKnown ? "debug" : "warn", message)
  }

  /** The peer has connected, so its next failure is news. */
  clear(peer: string): void {
    this.reasons.delete(peer)
  }
}
