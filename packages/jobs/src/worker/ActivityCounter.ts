/**
 * Counts the attempts of a process for the charts, and adds the counts to the txns that store the ends of attempts.
 *
 * Invariant: it makes no call and has no timer, and its entries have no ttl. So it never causes a log entry.
 *
 * The counts are in the store, so that charts cover all processes and survive a deployment. Each minute has one small
 * key. Once a minute, a txn also deletes the counts that are over an hour old, so those of the last active hour stay
 * until another job ends. They count what handlers did, even if the store then refuses a completion.
 */
import { Op, type ServiceError } from "@distkv/core/internal/contract"
import { isTransient } from "@distkv/core/internal/jobs"
import { type Activity, encodeActivity, keptActivityMs, minuteMs, toActivityKey, toMinute } from "../ActivityRecord.ts"
import { readDueTime } from "../inspection/Describing.ts"
import type { Attachment } from "../SharedTxns.ts"
import type { Claim } from "./Claim.ts"

/** Further queues of a minute share one entry, so that an hour of entries stays cheap to read and to delete. */
const maxNamedQueues = 50
/** The entries of a minute beyond one for each queue. */
const maxSpareEntries = 16
/** Nothing is attached for this long after a refusal, as on a full disk, or with a token that lacks the keys. */
const pauseMs = { refused: 10_000, forbidden: 3_600_000 }

interface Counts extends Activity {
  readonly key: string
  readonly prefix: string
  readonly minute: number
  isSending: boolean
}

export class ActivityCounter {
  private readonly wallNow: () => number
  private minute = -Infinity
  /** Those of this minute, by the bases of their queues. */
  private readonly counts = new Map<string, ReadonlyArray<Counts>>()
  private entries = 0
  private readonly unsent = new Set<Counts>()
  /** The prefixes whose old entries have been deleted in this minute. */
  private readonly pruned = new Set<string>()
  private pause = { since: 0, ms: 0 }

  constructor(wallNow: () => number) {
    this.wallNow = wallNow
  }

  count(prefix: string, claim: Claim, outcome: "completed" | "failed", startedAt: number): void {
    const minute = toMinute(this.wallNow())
    if (minute !== this.minute) this.beginMinute(minute)
    const counts = this.findCounts(prefix, claim)
    counts[outcome]++
    counts.waitedMs += Math.max(0, startedAt - (readDueTime(claim) || startedAt))
    this.unsent.add(counts)
  }

  /** At most `room` operations. What does not fit, or is not stored, goes with a later txn. */
  readonly attach = (room: number): Attachment | null => {
    if (room < 2 || this.unsent.size === 0 || Math.abs(this.wallNow() - this.pause.since) < this.pause.ms) {
      return null
    }
    const sent = [...this.unsent].slice(0, room - 1)
    const ops: Array<Op> = sent.map((counts) => Op.set(counts.key, encodeActivity(counts)))
    for (const counts of sent) {
      counts.isSending = true
      this.unsent.delete(counts)
    }
    const prefix = sent.find((counts) => !this.pruned.has(counts.prefix))?.prefix
    if (prefix !== undefined && this.minute > keptActivityMs) {
      this.pruned.add(prefix)
      ops.push(
        Op.deleteRange({ from: toActivityKey(prefix, 0), to: toActivityKey(prefix, this.minute - keptActivityMs) })
      )
    }
    const onEnd = (outcome: boolean | ServiceError): void => {
      for (const counts of sent) {
        counts.isSending = false
        if (outcome !== true) this.unsent.add(counts)
      }
      if (typeof outcome === "boolean" || isTransient(outcome)) return
      const isForbidden = outcome._tag === "InvalidRequest" && outcome.denied === "Forbidden"
      this.pause = { since: this.wallNow(), ms: isForbidden ? pauseMs.forbidden : pauseMs.refused }
    }
    return { ops, onEnd }
  }

  /** Over HTTP, a txn waits for earlier ones with the same keys. So an entry that is on its way is avoided. */
  private findCounts(prefix: string, { queue, revision }: Claim): Counts {
    const { minute } = this
    const base = this.counts.has(queue.base) || this.counts.size < maxNamedQueues ? queue.base : prefix
    const known = this.counts.get(base) ?? []
    const isFull = this.entries - this.counts.size >= maxSpareEntries
    const found = known.find(({ isSending }) => !isSending) ?? (isFull ? known[revision % known.length] : undefined)
    if (found !== undefined) return found
    const key = `${toActivityKey(prefix, minute)}/${revision}-${this.entries++}/${base.slice(prefix.length)}`
    const counts = { key, prefix, minute, isSending: false, completed: 0, failed: 0, waitedMs: 0 }
    this.counts.set(base, [...known, counts])
    return counts
  }

  private beginMinute(minute: number): void {
    this.minute = minute
    this.entries = 0
    this.counts.clear()
    this.pruned.clear()
    for (const counts of this.unsent) if (counts.minute !== minute - minuteMs) this.unsent.delete(counts)
  }
}
