/**
 * The waiting takers of one queue in one process. One loop claims for all of them, because takers that claim one by one
 * mostly collide, and a refused txn is a commit too.
 */
import { type Cause, Deferred, Effect, Latch, Random } from "effect"
import type { ServiceError } from "../DistKvError.ts"
import type { WatchEvent } from "../DistKvWatch.ts"
import { type Claim, claim, maxClaims } from "./Claim.ts"
import { type StoredQueue, wallTime } from "./Layout.ts"
import { keepWatching, untilAvailable } from "./Outages.ts"
import type { ProcessLease } from "./ProcessLease.ts"
import { type Candidate, makePosition, noteAdded, noteEnded, noteRemoved, type Position, search } from "./Search.ts"

export type Taker = Deferred.Deferred<Claim, ServiceError>

/** The loop ends after this time without takers. With takers it searches again, in case the wall clock has jumped. */
const idleMs = 60_000
/** A process that keeps losing the oldest elements to others passes over up to this many. */
const maxSkipped = 128

export class Takers {
  private readonly waiting = new Set<Taker>()
  private readonly changed = Latch.makeUnsafe()
  private readonly queue: StoredQueue
  private readonly lease: ProcessLease
  private readonly release: (claim: Claim) => Effect.Effect<void>
  private readonly position: Position
  /** Refused claims in a row. */
  private refusals = 0

  constructor(queue: StoredQueue, lease: ProcessLease, release: (claim: Claim) => Effect.Effect<void>) {
    this.queue = queue
    this.lease = lease
    this.release = release
    this.position = makePosition(queue)
  }

  add(taker: Taker): void {
    this.waiting.add(taker)
    this.changed.openUnsafe()
  }

  /** Removes an interrupted taker, and releases the claim that it may just have been given. */
  remove(taker: Taker): Effect.Effect<void> {
    if (this.waiting.delete(taker)) return Effect.void
    return Effect.flatMap(
      Effect.exit(Deferred.await(taker)),
      (given) => given._tag === "Success" ? this.release(given.value) : Effect.void
    )
  }

  failAll(cause: Cause.Cause<ServiceError>): void {
    for (const taker of this.waiting) Deferred.doneUnsafe(taker, Effect.failCause(cause))
  }

  /** Serves takers until none has come for a while. It then calls `retire`, after which none may be added. */
  run(retire: () => void): Effect.Effect<void, ServiceError> {
    const serve = Effect.gen({ self: this }, function*() {
      while (true) {
        // Workers whose elements were settled together come back together.
        yield* Effect.yieldNow
        this.changed.closeUnsafe()
        const nextAt = this.waiting.size === 0 ? Infinity : yield* this.serveOnce()
        const waitMs = Math.min(idleMs, nextAt - (yield* wallTime))
        if (waitMs <= 0) continue
        const woken = yield* Effect.timeoutOption(this.changed.await, waitMs)
        if (woken._tag === "None" && this.waiting.size === 0) return retire()
      }
    })
    return Effect.raceAllFirst([
      this.wakeOn(this.queue.ready, (event) => {
        const isNew = event._tag === "Put" && event.entry.version === 1
        if (isNew) noteAdded(this.position, event.entry.key)
        if (event._tag !== "Put") noteRemoved(this.position, event.key)
        return isNew
      }),
      this.wakeOn(this.queue.claim, (event) => {
        if (event._tag !== "Put") noteEnded(this.queue, this.position, event.key)
        return event._tag !== "Put"
      }),
      serve
    ])
  }

  /** `note` returns true for an event that may let a taker go on. */
  private wakeOn(prefix: string, note: (event: WatchEvent) => boolean): Effect.Effect<void, ServiceError> {
    return keepWatching(this.queue.kv, { prefix }, (message) => {
      if (message._tag === "Started") noteAdded(this.position, this.queue.ready)
      const mayHelp = message._tag !== "Changes" || message.events.map(note).includes(true)
      return mayHelp && this.waiting.size > 0 ? this.changed.open : Effect.void
    })
  }

  /** Returns the time at which to try again if the queue does not change. */
  private serveOnce(): Effect.Effect<number, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { kv } = this.queue
      // The leader's process wins most races, so the others' workers would stay idle despite a backlog.
      const skipped = this.refusals < 2 ? 0 : yield* Random.nextIntBetween(0, maxSkipped)
      const wanted = Math.min(this.waiting.size, maxClaims)
      const found = yield* untilAvailable(kv, search(this.queue, this.position, skipped + wanted))
      if (found.candidates.length === 0) {
        this.refusals = 0
        return found.nextAt
      }
      yield* this.handOut(found.candidates.slice(-wanted))
      return 0
    })
  }

  private handOut(candidates: ReadonlyArray<Candidate>): Effect.Effect<void, ServiceError> {
    return Effect.flatMap(
      untilAvailable(this.queue.kv, this.lease.id),
      (lease) =>
        claim(this.queue, candidates, lease).pipe(
          Effect.flatMap((claims) => {
            this.refusals = claims.length === 0 ? this.refusals + 1 : 0
            const unwanted = claims.filter((one) => !this.give(one))
            return Effect.forEach(unwanted, this.release, { concurrency: "unbounded", discard: true })
          }),
          Effect.catchTag("LeaseNotFound", () => this.lease.abandon(lease)),
          // A shutdown in between would use up attempts that no handler has seen.
          Effect.uninterruptible
        )
    )
  }

  /** Returns false if no taker waits any more. */
  private give(claim: Claim): boolean {
    const [taker] = this.waiting
    if (taker === undefined) return false
    this.waiting.delete(taker)
    return Deferred.doneUnsafe(taker, Effect.succeed(claim))
  }
}
