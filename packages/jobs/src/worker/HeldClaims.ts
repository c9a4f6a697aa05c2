/**
 * The claims that a process holds in one queue. It stops their handlers if a claim is lost or a job is cancelled, and
 * finds the claims on its lease of which it has never heard, because a reply was lost.
 */
import { type Entry, Guard, type LeaseId, Op, type ServiceError, type WatchEvent } from "@distkv/core/internal/contract"
import { idIn, readyKey, textOf } from "@distkv/core/internal/jobs"
import { Effect, Stream } from "effect"
import { findReady } from "../inspection/Lookup.ts"
import { findEventKey } from "../JobWatches.ts"
import type { StoredQueue } from "../Layout.ts"
import { type Claim, readClaims } from "./Claim.ts"

export class HeldClaims {
  /** By id, until their endings are stored. A lost one stays until its job is claimed again. */
  readonly claims: Map<string, Claim> = new Map()
  /** Those whose handlers go on after their timeouts, by the keys of their `hung` entries. */
  readonly hung: Map<string, Claim> = new Map()
  /** The revisions of the claims on this process's lease, as the watch has reported them. */
  private readonly reported = new Map<string, number>()
  private readonly queue: StoredQueue
  private readonly onGone: (claim: Claim) => void

  /** `onGone` is called, maybe more than once, for a claim that the store no longer has. */
  constructor(queue: StoredQueue, onGone: (claim: Claim) => void) {
    this.queue = queue
    this.onGone = onGone
  }

  add(claim: Claim): void {
    const earlier = this.claims.get(claim.id)
    if (earlier !== undefined) this.stop(earlier, "lease")
    this.claims.set(claim.id, claim)
  }

  remove(claim: Claim): void {
    if (this.claims.get(claim.id) === claim) this.claims.delete(claim.id)
    if (this.reported.get(claim.id) === claim.revision) this.reported.delete(claim.id)
    this.onGone(claim)
  }

  /** The lowest revision of a reported claim that is not held. Its reply may still be on its way. */
  findUnknown(): number {
    let lowest = Infinity
    for (const [id, revision] of this.reported) {
      if (this.claims.get(id)?.revision !== revision) lowest = Math.min(lowest, revision)
    }
    return lowest
  }

  /** Returns true if it reports a claim on this lease. */
  noteChanges(events: ReadonlyArray<WatchEvent>, revision: number, lease: LeaseId | null): boolean {
    const lost: Array<Claim> = []
    let hasOwn = false
    for (const event of events) {
      const [key, isPut] = [findEventKey(event), event._tag === "Put"]
      const known = this.claims.get(idIn(key))
      const claim = known !== undefined && known.revision < revision ? known : undefined
      if (key.startsWith(this.queue.claim)) {
        const isOwn = event._tag === "Put" && event.entry.leaseId === lease
        if (isOwn) this.reported.set(idIn(key), revision)
        else this.reported.delete(idIn(key))
        hasOwn ||= isOwn
        if (claim !== undefined) lost.push(claim)
        if (claim !== undefined && isPut) this.claims.delete(claim.id)
      } else if (!isPut && claim !== undefined && key === readyKey(this.queue, claim)) this.stop(claim, "cancel")
      else if (!isPut) this.hung.get(key)?.onStop("cancel")
    }
    // A cancel deletes the claim too, and a signal keeps its first reason.
    for (const claim of lost) this.stop(claim, "lease")
    return hasOwn
  }

  /** Compares with the store, and returns the claims that nobody holds. No claim may be on its way meanwhile. */
  recover(lease: LeaseId | null): Effect.Effect<ReadonlyArray<Claim>, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { queue } = this
      const [held, hung] = [new Map(this.claims), [...this.hung].filter(([, { id }]) => !this.claims.has(id))]
      this.reported.clear()
      const isGone = (key: string) => Effect.map(queue.kv.getMany([key]), ({ entries }) => entries[0] === null)
      const found: Array<Claim> = []
      for (const entry of yield* Stream.runCollect(queue.kv.entries({ prefix: queue.claim }))) {
        if (held.get(idIn(entry.key))?.revision === entry.modRevision) held.delete(idIn(entry.key))
        else if (lease !== null && entry.leaseId === lease) found.push(...yield* this.read(entry, lease))
      }
      for (const claim of held.values()) {
        const isCancelled = claim.lease === lease && (yield* isGone(readyKey(queue, claim)))
        this.stop(claim, isCancelled ? "cancel" : "lease")
      }
      for (const [key, claim] of hung) if (yield* isGone(key)) claim.onStop("cancel")
      return found
    })
  }

  /** A claim whose job is damaged is deleted. The next one then finds that out. */
  private read({ key, modRevision, value }: Entry, lease: LeaseId): Effect.Effect<ReadonlyArray<Claim>, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { queue } = this
      const { entries: [element], revision } = yield* queue.kv.getMany([queue.element + idIn(key)])
      const ready = element == null ? null : yield* findReady(queue, element, revision)
      if (ready?.modRevision === modRevision) {
        return readClaims(queue, [ready, element!], { lease, revision: modRevision, claimant: textOf(value) })
      }
      yield* queue.kv.txn({ if: [Guard.modRevision(key, "=", modRevision)], then: [Op.delete(key)] })
      return []
    })
  }

  private stop(claim: Claim, reason: "lease" | "cancel"): void {
    this.onGone(claim)
    if (!claim.isEnding) claim.onStop(reason)
  }
}
