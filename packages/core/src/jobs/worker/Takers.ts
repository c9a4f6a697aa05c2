/**
 * The waiting takers of one queue in one process. One loop claims for all of them, because takers that claim one by one
 * mostly collide, and a refused txn is a commit too.
 */
import { type Cause, Deferred, Effect, Latch, Random } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import type { WatchEvent } from "../../DistKvWatch.ts"
import { maxTxnOperations } from "../../domain/Command.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { readyKey } from "../../formats/JobRecord.ts"
import type { ProcessLease } from "../../recipes/leases/ProcessLease.ts"
import { keepWatching, untilAvailable } from "../../recipes/Outages.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { type StoredQueue, wallTime } from "../Layout.ts"
import type { Write } from "../SharedTxns.ts"
import { type Claim, claim, maxClaims, operationsPerClaim } from "./Claim.ts"
import type { Isolation } from "./Isolation.ts"
import { Lanes } from "./Lanes.ts"
import { Lookahead } from "./Lookahead.ts"
import { answerRiders, boardRiders, type Rider } from "./Riders.ts"
import { type Candidate, isSuspect, maxLosses, noteEnded } from "./Search.ts"

export interface Taker {
  readonly given: Deferred.Deferred<Claim, ServiceError>
  readonly maxAttempts: number
}

export interface TakerParts {
  readonly lease: ProcessLease
  readonly isolation: Isolation
  /** Monotonic milliseconds. */
  readonly now: () => number
  /** Notes a new claim of the process. */
  readonly hold: (claim: Claim) => void
  /** Notes that a `claim` entry, of any process, was deleted at this revision. */
  readonly noteGone: (key: string, revision: number) => void
  /** See `Ready.sole`. */
  readonly isSole: () => boolean
  readonly release: (claim: Claim) => Effect.Effect<void>
}

/** The loop ends after this time without takers. With takers it searches again, in case the wall clock has jumped. */
const idleMs = 60_000
/** The longest pause of a process that is ahead of the others. */
const maxYieldMs = 100
const fullPauseMs = 1000

export class Takers {
  private readonly waiting = new Set<Taker>()
  private readonly riders: Array<Rider> = []
  private readonly changed = Latch.makeUnsafe()
  private readonly lanes = new Lanes()
  private readonly queue: StoredQueue
  private readonly parts: TakerParts
  private readonly ahead: Lookahead
  /** Refused claims in a row. */
  private refusals = 0
  /** The duration of the last claim. */
  private claimMs = 0

  constructor(queue: StoredQueue, parts: TakerParts) {
    this.queue = queue
    this.parts = parts
    this.ahead = new Lookahead(queue)
  }

  add(taker: Taker): void {
    this.waiting.add(taker)
    this.changed.openUnsafe()
  }

  /** Removes an interrupted taker, and releases the claim that it may just have been given. */
  remove(taker: Taker): Effect.Effect<void> {
    if (this.waiting.delete(taker)) return Effect.asVoid(this.changed.open)
    return Effect.flatMap(
      Effect.exit(Deferred.await(taker.given)),
      (given) => given._tag === "Success" ? this.parts.release(given.value) : Effect.void
    )
  }

  /** Sends a settlement with the next claim, if one is about to be made. False if the caller has to send it. */
  carry(write: Write): Effect.Effect<boolean> {
    if (this.ahead.candidates.size === 0) return Effect.succeed(false)
    const isDone = Deferred.makeUnsafe<boolean>()
    this.riders.push({ write, isDone })
    return Effect.andThen(this.changed.open, Deferred.await(isDone))
  }

  /** A released element is the next one again, also before the watch has reported it. */
  noteReleased(released: Claim): void {
    this.ahead.revisit(readyKey(this.queue, released))
  }

  failAll(cause: Cause.Cause<ServiceError>): void {
    answerRiders(this.riders.splice(0), false)
    for (const { given } of this.waiting) Deferred.doneUnsafe(given, Effect.failCause(cause))
  }

  /** Serves takers until none has come for a while. It then calls `retire`, after which none may be added. */
  run(retire: () => void): Effect.Effect<void, ServiceError> {
    const { isolation, now } = this.parts
    const wake = (): void => void (this.waiting.size > 0 && this.changed.openUnsafe())
    const serve = Effect.gen({ self: this }, function*() {
      isolation.listeners.add(wake)
      while (true) {
        // Workers whose elements were settled together come back together.
        yield* Effect.yieldNow
        this.changed.closeUnsafe()
        if (this.waiting.size === 0) isolation.withdraw(this)
        const waitMs = this.waiting.size === 0 ? idleMs : Math.min(idleMs, yield* this.serveOnce())
        if (waitMs <= 0) continue
        answerRiders(this.riders.splice(0), false)
        const woken = yield* Effect.timeoutOption(this.changed.await, Math.ceil(waitMs))
        if (woken._tag === "None" && this.waiting.size + this.riders.length === 0) return retire()
      }
    })
    const leave = Effect.sync(() => {
      isolation.listeners.delete(wake)
      isolation.withdraw(this)
    })
    return Effect.raceAllFirst([
      this.wakeOn(this.queue.ready, (event, revision) => this.ahead.note(event, revision)),
      this.wakeOn(this.queue.claim, (event, revision) => {
        if (event._tag === "Put") {
          this.lanes.noteClaim(event.entry.leaseId ?? 0, revision, now())
          return false
        }
        noteEnded(this.queue, this.ahead.position, event.key)
        this.parts.noteGone(event.key, revision)
        // A claim that has expired leaves a suspect, which must not wait behind all that was found ahead.
        if (event._tag === "Expire") this.ahead.candidates.clear()
        return true
      }),
      Effect.ensuring(serve, leave)
    ])
  }

  /** `note` returns true for an event that may let a taker go on. */
  private wakeOn(
    prefix: string,
    note: (event: WatchEvent, revision: number) => boolean
  ): Effect.Effect<void, ServiceError> {
    return keepWatching(this.queue.kv, { prefix }, (message) => {
      if (message._tag === "Started") this.ahead.revisit(this.queue.ready)
      const mayHelp = message._tag !== "Changes" ||
        message.events.map((event) => note(event, message.revision)).includes(true)
      return mayHelp && this.waiting.size > 0 ? this.changed.open : Effect.void
    })
  }

  /** The number of elements for the next claim. */
  get wanted(): number {
    return Math.min(this.waiting.size, maxClaims)
  }

  /** Returns the milliseconds after which to try again if the queue does not change. */
  private serveOnce(): Effect.Effect<number, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { ahead, parts: { isolation, lease, now }, queue } = this
      const { candidates, suspects } = ahead
      yield* untilAvailable(queue.kv, ahead.fill(this.wanted * this.lanes.count))
      const hasWork = candidates.size + suspects.size > 0
      const leaseId = hasWork ? yield* untilAvailable(queue.kv, lease.idToClaim(queue.claim)) : null
      const others = leaseId === null ? [] : yield* this.chooseOthers(leaseId)
      const suspect = leaseId === null ? [] : this.lanes.choose([...suspects.values()], 1, leaseId, now()).chosen
      const { allows, until } = isolation.ask(this, { suspect: suspect.length > 0, others: others.length > 0 }, now())
      if (allows === "nothing") return until - now()
      const chosen = allows === "suspect" ? suspect : others
      if (leaseId === null || chosen.length === 0 || this.waiting.size === 0) {
        this.refusals = 0
        return Math.min(until - now(), ahead.nextAt - (yield* wallTime))
      }
      // The loop goes on, since the riders that it sends away may free the space.
      return yield* Effect.catchTag(
        Effect.as(this.handOut(chosen, leaseId), 0),
        "StorageFull",
        ({ message }) => Effect.as(warnSparingly(queue.kv, "full", `cannot claim a job: ${message}`), fullPauseMs)
      )
    })
  }

  private chooseOthers(lease: LeaseId): Effect.Effect<ReadonlyArray<Candidate>> {
    return Effect.gen({ self: this }, function*() {
      const { candidates } = this.ahead
      // The others leave no lane to a process until one of its claims has succeeded.
      const skipped = this.refusals < 2 ? 0 : yield* Random.next
      const choose = () => {
        const rest = [...candidates.values()].slice(Math.floor(skipped * Math.max(0, candidates.size - this.wanted)))
        return this.lanes.choose(rest, this.wanted, lease, this.parts.now())
      }
      const { chosen, isAhead } = choose()
      // The leader's claims are much faster than those of the others. Processes with slow jobs are not waited for.
      const pauseMs = Math.min(maxYieldMs, 4 * this.claimMs)
      if (!isAhead || !this.lanes.hasRivalSince(lease, this.parts.now() - 2 * pauseMs)) return chosen
      yield* Effect.sleep(pauseMs)
      return choose().chosen
    })
  }

  private handOut(candidates: ReadonlyArray<Candidate>, leaseId: LeaseId): Effect.Effect<void, ServiceError> {
    // A shutdown between a claim and its release would make suspects of elements that no handler has seen.
    return Effect.uninterruptible(Effect.suspend(() => {
      const { hold, isSole, isolation, lease, now, release } = this.parts
      const began = now()
      isolation.enter(this)
      const riders = boardRiders(this.riders.splice(0), maxTxnOperations - operationsPerClaim * candidates.length)
      return claim(this.queue, candidates, leaseId, riders.map(({ write }) => write), isSole()).pipe(
        Effect.flatMap((claims) => {
          this.claimMs = now() - began
          this.refusals = claims.length === 0 ? this.refusals + 1 : 0
          if (claims.length === 0) this.ahead.revisit(readyKey(this.queue, candidates[0]!))
          for (const { id } of claims.length === 0 ? candidates : claims) this.ahead.strike(id, Infinity)
          claims.forEach(hold)
          answerRiders(riders, claims.length > 0)
          const unwanted = claims.filter((one) => !this.give(one))
          return Effect.forEach(unwanted, release, { concurrency: "unbounded", discard: true })
        }),
        Effect.catchTag("LeaseNotFound", () => lease.abandon(leaseId)),
        Effect.ensuring(Effect.sync(() => {
          answerRiders(riders, false)
          isolation.leave(this, now())
        }))
      )
    }))
  }

  /** Returns false if no taker waits any more. */
  private give(claim: Claim): boolean {
    const [taker] = this.waiting
    if (taker === undefined) return false
    this.waiting.delete(taker)
    if (isSuspect(claim)) {
      const isLastChance = claim.losses === maxLosses - 1 || claim.attempts >= taker.maxAttempts
      this.parts.isolation.startSuspect(claim, isLastChance, this.parts.now())
    }
    return Deferred.doneUnsafe(taker.given, Effect.succeed(claim))
  }
}
