/** Notes what a simulated client was told, and compares it with the store. Each write has a key of its own. */
import type { Entry, ServiceError, WatchMessage } from "@distkv/core"
import type { SimCluster } from "@distkv/simulator"
import { Result } from "effect"

/** The deadline of each call, and the time after it within which the call must have ended. */
export const timeoutMs = 5000
const graceMs = 1100
/** The longest call while one node at a time has a fault. */
const servedMs = 3000

export type Outcome = Result.Result<{ readonly revision: number }, ServiceError>

export class Ledger {
  readonly counts = { calls: 0, failed: 0, unknown: 0, repeated: 0, changes: 0, longestMs: 0 }
  readonly #cluster: SimCluster
  readonly #sent = new Set<string>()
  readonly #writes = new Map<string, Outcome>()
  readonly #watched: Array<string> = []
  #acknowledged = 0

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
  }

  /** The highest revision that a write has returned. */
  get acknowledged(): number {
    return this.#acknowledged
  }

  noteSent(key: string): void {
    if (this.#sent.has(key)) this.counts.repeated++
    this.#sent.add(key)
  }

  /** `mustBeServed` is true if some endpoint could serve the call all the time, apart from an election. */
  noteCall(what: string, outcome: Outcome, ms: number, mustBeServed: boolean): void {
    this.counts.calls++
    if (Result.isFailure(outcome)) this.counts.failed++
    if (ms > timeoutMs + graceMs) this.#violate("I69", `${what} took ${ms} ms`)
    if (!mustBeServed) return
    this.counts.longestMs = Math.max(this.counts.longestMs, Math.round(ms))
    if (Result.isFailure(outcome)) this.#violate("I70", `${what} failed after ${ms} ms: ${String(outcome.failure)}`)
    if (ms > servedMs) this.#violate("I70", `${what} took ${ms} ms`)
  }

  noteWrite(key: string, outcome: Outcome): void {
    this.#writes.set(key, outcome)
    if (Result.isSuccess(outcome)) this.#acknowledged = Math.max(this.#acknowledged, outcome.success.revision)
    else if (outcome.failure.applied === "unknown") {
      this.counts.unknown++
      if (!this.#sent.has(key)) this.#violate("I72", `${key} was never sent, but: ${String(outcome.failure)}`)
    }
  }

  /** The outcomes of writes to one key, in the order in which they were made. */
  noteBurst(key: string, outcomes: ReadonlyArray<Outcome>): void {
    const revisions = outcomes.flatMap((outcome) => Result.isSuccess(outcome) ? [outcome.success.revision] : [])
    if (revisions.some((revision, i) => revision <= (revisions[i - 1] ?? 0))) {
      this.#violate("I85", `the writes to ${key} took effect at the revisions ${revisions.join(", ")}`)
    }
  }

  noteRead(revision: number, acknowledged: number): void {
    if (revision < acknowledged) this.#violate("I72", `a read at ${revision} missed the write at ${acknowledged}`)
  }

  noteWatched(message: WatchMessage): void {
    if (message._tag !== "Changes") return
    for (const event of message.events) {
      this.#watched.push(`${"key" in event ? event.key : event.entry.key}@${message.revision}`)
    }
    this.counts.changes++
  }

  /** Call it once no write is on its way any more. */
  audit(entries: ReadonlyArray<Entry>): void {
    const stored = new Map(entries.map((entry) => [entry.key as string, entry]))
    for (const [key, outcome] of this.#writes) {
      const entry = stored.get(key)
      if (entry !== undefined && entry.version > 1) this.#violate("I71", `${key} was written ${entry.version} times`)
      const isTrue = Result.isSuccess(outcome)
        ? entry?.modRevision === outcome.success.revision
        : outcome.failure.applied === "unknown" || entry === undefined
      const told = Result.isSuccess(outcome) ? `revision ${outcome.success.revision}` : String(outcome.failure)
      if (!isTrue) this.#violate("I72", `${key} is at revision ${entry?.modRevision}, but its caller got ${told}`)
    }
    const written = entries.toSorted((a, b) => a.modRevision - b.modRevision).map((e) => `${e.key}@${e.modRevision}`)
    const at = written.findIndex((change, i) => change !== this.#watched[i])
    if (at >= 0 || written.length !== this.#watched.length) {
      this.#violate(
        "I73",
        `change ${at} of ${written.length} is ${written[at]}, but the watch has ${this.#watched[at]}`
      )
    }
  }

  #violate(invariant: string, message: string): void {
    this.#cluster.world.violate(invariant, message)
  }
}
