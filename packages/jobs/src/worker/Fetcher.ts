/**
 * Claims the jobs of one queue for the free slots of a process. A claim rides on the txn that adds or ends a job if
 * there is one (`carry`), and otherwise has its own (`fetch`). An idle fetcher has no fiber and makes no calls.
 *
 * Call `wake` after anything that may allow a claim.
 */
import type { JobClaim, Key, LeaseId, ServiceError, WatchEvent } from "@distkv/core/internal/contract"
import { isTransient, maxClaimedJobs, untilAvailable } from "@distkv/core/internal/jobs"
import { Deferred, Effect, Exit, type Fiber } from "effect"
import type { QueueListener } from "../JobWatches.ts"
import type { StoredQueue } from "../Layout.ts"
import type { Carrier, Write } from "../SharedTxns.ts"
import { type Claimed, claimInStore } from "../StoreClaim.ts"
import { Availability } from "./Availability.ts"
import { readClaims } from "./Claim.ts"
import type { Consumer, Engine } from "./Engine.ts"
import { HeldClaims } from "./HeldClaims.ts"

type Plan = Pick<JobClaim, "limit" | "maxRunning" | "suspects">

/** The wall clock may jump during a sleep. */
const longestSleepMs = 60_000
const pauseMs = { afterRefusal: 5000, afterStaleAnswer: 100 }
/** A claim that the watch has reported is looked up if its reply has not come after this time. */
const unknownClaimMs = 2000

export class Fetcher implements Carrier, QueueListener {
  readonly queue: StoredQueue
  readonly consumers: Set<Consumer> = new Set()
  readonly held: HeldClaims
  private readonly availability: Availability
  /** The claims on their way. Each ends when its jobs are handed out. */
  readonly requests: Set<Deferred.Deferred<void>> = new Set()
  /** True if the store may hold other claims of this process than `held`. */
  private needsRecovery = false
  /** True if the last claim got no reply. Other writes then go without one, so that they do not share its fate. */
  private lacksReply = false
  private readonly engine: Engine
  /** The free slots for which claims are on their way. */
  private reserved = 0
  private task: "fetch" | "recover" | null = null
  /** `claiming`: its claim is on its way. `seeking`: that has ended at its bound, and goes on from its cursors. */
  private suspect: "none" | "found" | "claiming" | "seeking" = "none"
  private isLimited = false
  private isWatched = false
  private isChecking = false
  /** The lease of the last claim. */
  lease: LeaseId | null = null
  /** These times are monotonic. */
  private pausedUntil = -Infinity
  private timer: { readonly at: number; readonly fiber: Fiber.Fiber<unknown> } | null = null

  constructor(queue: StoredQueue, engine: Engine) {
    this.queue = queue
    this.engine = engine
    this.availability = new Availability(queue)
    this.held = new HeldClaims(queue, (claim) => engine.isolation.leave(claim, engine.now()))
  }

  onChanges(events: ReadonlyArray<WatchEvent>, revision: number): void {
    this.isWatched = true
    this.availability.noteChanges(events, revision, this.isLimited)
    if (this.held.noteChanges(events, revision, this.lease)) this.checkLater(revision)
    this.wake()
  }

  onStart(revision: number): void {
    this.needsRecovery ||= this.isWatched || this.held.claims.size > 0
    this.isWatched = true
    this.availability.reset(revision)
    this.wake()
  }

  /** Without a watch, nothing is known. So the next consumer tries a claim, and does not wait in vain. */
  onFailure(error: ServiceError): void {
    this.availability.reset()
    for (const consumer of this.consumers) consumer.fail(error)
  }

  get isUncertain(): boolean {
    return this.needsRecovery || this.task === "recover"
  }

  /** For a change that the watch reports later or never, such as another `maxRunning`. */
  searchAgain(): void {
    this.availability.reset()
    this.wake()
  }

  readonly wake = (): void => {
    if (this.task !== null) return
    if (this.engine.now() < this.pausedUntil) return this.wakeAt(this.pausedUntil)
    if (!this.needsRecovery) return this.plan(0, 0) === null ? undefined : this.run("fetch", this.fetch())
    if (this.requests.size > 0) return
    const recover = Effect.suspend(() => {
      this.needsRecovery = false
      return Effect.tapError(this.held.recover(this.lease), () => Effect.sync(() => this.needsRecovery = true))
    })
    this.run("recover", Effect.map(recover, (claims) => this.engine.handOut(this, claims)))
  }

  carry(txn: Write, writes: ReadonlyArray<Write>): Effect.Effect<boolean, ServiceError> | null {
    const { engine } = this
    if (engine.leaseId === null || this.isUncertain || this.lacksReply) return null
    const slots = writes.flatMap(({ freeSlot }) => freeSlot ?? [])
    const plan = this.plan(slots.length, writes.length - slots.length)
    return plan === null || plan.suspects === "take" ? null : this.send(plan, engine.leaseId, txn, slots)
  }

  /** What to claim in a txn that frees so many slots, and adds so many due jobs. If nothing, it sets the timer. */
  private plan(freed: number, added: number): Plan | null {
    const { availability, engine: { isolation, now, wallNow } } = this
    let [free, maxRunning] = [-this.reserved, 0]
    for (const consumer of this.consumers) {
      free += consumer.countFree()
      maxRunning = Math.min(maxRunning || consumer.maxRunning, consumer.maxRunning || maxRunning)
      if (free >= maxClaimedJobs) break
    }
    const slots = this.consumers.size === 0 ? 0 : Math.min(maxClaimedJobs, Math.max(0, free) + freed)
    const waitMs = availability.dueAt - wallNow()
    const wanted = waitMs <= 0 ? slots : Math.min(slots, added)
    if (this.suspect === "claiming") return null
    const hasSuspect = this.suspect !== "none"
    const { allows, until } = isolation.ask(this, { suspect: hasSuspect && slots > 0, others: wanted > 0 }, now())
    if (allows === "suspect") return { limit: 1, maxRunning, suspects: "take" }
    if (allows === "others" && wanted > 0) return { limit: wanted, maxRunning, suspects: hasSuspect ? "skip" : "stop" }
    if (slots > 0) this.wakeAt(Math.min(until, allows === "others" ? now() + waitMs : Infinity))
    return null
  }

  private run(task: "fetch" | "recover", call: Effect.Effect<unknown, ServiceError>): void {
    this.task = task
    const pause = (error: ServiceError): void => {
      this.onFailure(error)
      if (this.consumers.size > 0 || this.needsRecovery) this.pausedUntil = this.engine.now() + pauseMs.afterRefusal
      // A transient error only gets here if the store has stopped.
      if (this.consumers.size > 0 && isTransient(error)) this.pausedUntil = Infinity
    }
    // Slots that become free in the same turn share one claim.
    this.engine.fork(Effect.yieldNow.pipe(
      Effect.andThen(untilAvailable(this.queue.kv, call)),
      Effect.catch((error) => Effect.sync(() => pause(error))),
      Effect.map(() => {
        this.task = null
        this.wake()
      })
    ))
  }

  private fetch(): Effect.Effect<unknown, ServiceError> {
    return Effect.suspend(() =>
      this.consumers.size === 0 ? Effect.void : Effect.flatMap(this.engine.obtainLease(this.queue), (lease) => {
        const plan = this.needsRecovery ? null : this.plan(0, 0)
        if (plan === null) return Effect.void
        return Effect.catchTag(
          this.send(plan, lease, undefined, []),
          "LeaseNotFound",
          () => this.engine.lease.abandon(lease)
        )
      })
    )
  }

  /** The caller must run it at once. It returns false if the guards of `txn` do not hold. */
  private send(
    plan: Plan,
    lease: LeaseId,
    txn: Write | undefined,
    slots: ReadonlyArray<() => void>
  ): Effect.Effect<boolean, ServiceError> {
    const { availability, engine, queue } = this
    // The cursors of other claims may lie behind the suspect.
    if (plan.suspects === "take" && this.suspect !== "seeking") availability.reset()
    if (plan.suspects === "take") this.suspect = "claiming"
    const now = Math.max(0, engine.wallNow())
    const [claimant, sole] = [engine.describeClaimant(now), engine.isSole()]
    const claim: JobClaim = { ...plan, queue: queue.base as Key, lease, now, sole, claimant, after: availability.after }
    const [request, settle, reserved] = [
      Deferred.makeUnsafe<void>(),
      availability.track(),
      Math.max(0, plan.limit - slots.length)
    ]
    this.lease = lease
    this.isLimited ||= plan.maxRunning > 0
    this.reserved += reserved
    this.requests.add(request)
    engine.isolation.enter(request)
    const end = (response: Claimed | null, isUnknown: boolean): void => {
      if (!settle(response)) this.pausedUntil = engine.now() + pauseMs.afterStaleAnswer
      this.needsRecovery ||= isUnknown
      this.lacksReply = isUnknown
      if (response !== null) {
        for (const freeSlot of slots) freeSlot()
        engine.handOut(this, readClaims(queue, response.entries, { claimant, lease, revision: response.revision }))
      }
      this.noteSuspect(plan, response)
      this.reserved -= reserved
      this.requests.delete(request)
      engine.isolation.leave(request, engine.now())
      Deferred.doneUnsafe(request, Exit.void)
      this.wake()
    }
    return Effect.mapBoth(claimInStore(queue, claim, txn), {
      onSuccess: (response) => (end(response, false), response !== null),
      onFailure: (error) => (end(null, error.applied !== "no" || error._tag === "SessionExpired"), error)
    })
  }

  /** A claim that takes a suspect, or stops at one, says nothing about the jobs behind it. */
  private noteSuspect({ suspects }: Plan, response: Claimed | null): void {
    if (suspects === "take") {
      this.suspect = response?.more === false ? "none" : response?.entries.length === 0 ? "seeking" : "found"
    } else if (suspects === "skip" || response?.hasSuspect !== true) return
    else if (this.suspect === "none") this.suspect = "found"
    if (this.suspect !== "seeking") this.availability.reset()
  }

  /** A copy of a claim may arrive long after its caller has given up, so the watch has the last word. */
  private checkLater(revision: number): void {
    if (this.isChecking) return
    this.isChecking = true
    this.engine.fork(Effect.map(Effect.sleep(unknownClaimMs), () => {
      const unknown = this.held.findUnknown()
      this.isChecking = false
      this.needsRecovery ||= unknown <= revision
      if (unknown > revision && unknown < Infinity) this.checkLater(unknown)
      this.wake()
    }))
  }

  private wakeAt(time: number): void {
    const now = this.engine.now()
    const at = Math.min(time, now + this.engine.limitSleep(longestSleepMs))
    if (time === Infinity || at >= (this.timer?.at ?? Infinity)) return
    this.timer?.fiber.interruptUnsafe()
    const ring = Effect.map(Effect.sleep(Math.max(1, Math.ceil(at - now))), () => {
      this.timer = null
      this.wake()
    })
    this.timer = { at, fiber: this.engine.fork(ring) }
  }
}
