/**
 * Adds the jobs of one schedule. Every process that declares it may do so, without an election: the txn that adds a job
 * also closes its instant, and is guarded by the revision of the record, so only one succeeds.
 *
 * To save the txns that would fail, only the newest declarer and the one that closed the last instant act at once. The
 * others act as if their clocks lagged, and so normally find the instant closed.
 */
import { type InvalidRequest, type ServiceError, warnSparingly } from "@distkv/core/internal/contract"
import { untilAvailable } from "@distkv/core/internal/jobs"
import { type Context, Effect, Fiber, Random, type Result } from "effect"
import { wallTime } from "../Layout.ts"
import { chooseLag, findSuccessor } from "./Declarers.ts"
import { type Instants, parseInstants } from "./Instants.ts"
import type { ScheduleRecord, StoredSchedule } from "./Layout.ts"
import type { OwnDeclaration } from "./OwnDeclaration.ts"
import { formatInstant, makeJobTxn, readView, type ScheduleView, writeRecord } from "./Records.ts"
import { applyDeclaration, type Due, findDue, findUpcoming, graceMs, isFarBehind } from "./Timing.ts"
import type { Sleeper, Wakeups } from "./Wakeups.ts"

const pauseAfterRefusalMs = 5000
/** Of the instants that are skipped within this time, only the first is logged as a warning. */
const skipWarningMs = 600_000

/** It runs from its construction until `stop`. While it sleeps, it has no fiber and makes no calls. */
export class Ticker implements Sleeper {
  dueAt: number = Infinity
  viewedAt: number = -Infinity
  private readonly schedule: StoredSchedule
  private readonly own: OwnDeclaration
  private readonly wakeups: Wakeups
  /** That of its declarer, for the logger. */
  private readonly context: Context.Context<never>
  private fiber: Fiber.Fiber<unknown> | null = null
  /** True if it was woken since its last read began. */
  private isWoken = false
  private isStopped = false
  private isTicking = true
  /** The time of its first view. */
  private since = Infinity
  private jitter: number | null = null
  /** The revision at which it last closed an instant. */
  private closedAt: number | null = null
  private parsed: { readonly text: string; readonly instants: Result.Result<Instants, InvalidRequest> } | null = null
  private lastWarning: string | null = null
  private warnedOfSkipAt = -Infinity

  constructor(schedule: StoredSchedule, own: OwnDeclaration, wakeups: Wakeups, context: Context.Context<never>) {
    this.schedule = schedule
    this.own = own
    this.wakeups = wakeups
    this.context = context
    wakeups.subscribe(schedule.key, this)
    this.wake()
  }

  wake(): void {
    this.isWoken = true
    if (this.fiber !== null || this.isStopped) return
    this.dueAt = Infinity
    const tick = Effect.provideContext(Effect.withTracerEnabled(this.tick(), false), this.context)
    this.fiber = this.wakeups.fork(Effect.map(Effect.andThen(Effect.yieldNow, tick), (dueAt) => {
      this.fiber = null
      this.dueAt = dueAt
      if (this.isWoken) this.wake()
      else this.wakeups.setTimer(this)
    }))
  }

  stop(): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.isStopped = true
      this.wakeups.unsubscribe(this.schedule.key, this)
      return this.fiber === null ? Effect.void : Fiber.interrupt(this.fiber)
    })
  }

  /** While it is not ticking, it leaves the instants to other processes. */
  setTicking(isTicking: boolean): void {
    this.isTicking = isTicking
    this.wake()
  }

  /** Does all that is due, and returns the time of the next tick. A refusal is logged, and tried again. */
  private tick(): Effect.Effect<number> {
    const { kv } = this.schedule.queue
    const steps: Effect.Effect<number, ServiceError> = Effect.flatMap(
      this.step(),
      (next) => next === null ? steps : Effect.succeed(next)
    )
    const report = ({ message }: ServiceError): Effect.Effect<number> =>
      this.warn(`adds no jobs, and tries again: ${message}`).pipe(
        Effect.andThen(wallTime),
        Effect.map((now) => (this.viewedAt = now) + pauseAfterRefusalMs)
      )
    return Effect.catch(this.wakeups.permits.withPermit(untilAvailable(kv, steps)), report)
  }

  /** Returns the time of the next step, or null if it follows at once. It is safe to repeat. */
  private step(): Effect.Effect<number | null, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { own, schedule } = this
      this.isWoken = false
      this.viewedAt = -Infinity
      if (!this.isTicking) return Infinity
      const view = yield* readView(schedule)
      const { now, record } = view
      this.viewedAt = now
      this.since = Math.min(this.since, now)
      const rank = own.findRank(view)
      if (record === null || rank === null) return yield* Effect.as(own.announce(view), null)
      const successor = findSuccessor(record, view.declarers)
      if (successor !== null) {
        return yield* Effect.as(writeRecord(schedule, view, applyDeclaration(record, successor, now)), null)
      }
      const instants = yield* Effect.fromResult(this.parse(record))
      const lagMs = view.modRevision === this.closedAt ? 0 : chooseLag(rank, this.jitter ??= yield* Random.next)
      const due = findDue(record, instants, now - lagMs, this.since)
      if (due !== null) return yield* Effect.as(this.closeInstant(view, due), null)
      if (isFarBehind(record, now)) yield* this.warn("is over 10 minutes ahead of this process: check all clocks")
      else this.lastWarning = null
      return findUpcoming(record, instants, now - lagMs) + lagMs
    })
  }

  /** During a pause, or while a job is unfinished, the instant is closed without a job. */
  private closeInstant(view: ScheduleView, { instant, record }: Due): Effect.Effect<void, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { schedule } = this
      const { hasUnfinishedJob, isPaused, now } = view
      if (!isPaused && !hasUnfinishedJob) {
        this.closedAt = yield* writeRecord(schedule, view, record, makeJobTxn(schedule, instant, now))
        if (this.closedAt !== null) return yield* this.warnIfLate(instant, now)
        // If the record is unchanged, a pause or another job has come between, or a failed job has the id.
        if ((yield* readView(schedule)).modRevision !== view.modRevision) return
      }
      this.closedAt = yield* writeRecord(schedule, view, record)
      if (this.closedAt !== null && hasUnfinishedJob && !isPaused) yield* this.logSkip(instant)
    })
  }

  /** Parsing is slow, and the pattern rarely changes. */
  private parse(record: ScheduleRecord): Result.Result<Instants, InvalidRequest> {
    const text = `${record.timeZone} ${record.pattern}`
    if (this.parsed?.text !== text) this.parsed = { text, instants: parseInstants(record.pattern, record.timeZone) }
    return this.parsed.instants
  }

  private warnIfLate(instant: number, now: number): Effect.Effect<void> {
    if (now - instant <= graceMs) return Effect.void
    const trouble = `makes up for ${formatInstant(instant)}, ${Math.round((now - instant) / 1000)} s late`
    return warnSparingly(this.schedule.queue.kv, "late schedule", this.describe(trouble))
  }

  private logSkip(instant: number): Effect.Effect<void> {
    const message = this.describe(`skips ${formatInstant(instant)}: its last job is unfinished`)
    if (Math.abs(instant - this.warnedOfSkipAt) < skipWarningMs) return Effect.logInfo(message)
    this.warnedOfSkipAt = instant
    return Effect.logWarning(`${message}; if its handler hangs, set the option timeout and obey the signal`)
  }

  /** Logs a trouble once while it lasts. */
  private warn(trouble: string): Effect.Effect<void> {
    if (trouble === this.lastWarning) return Effect.void
    this.lastWarning = trouble
    return Effect.logWarning(this.describe(trouble))
  }

  private describe(trouble: string): string {
    return `the schedule ${JSON.stringify(this.schedule.name)} ${trouble}`
  }
}
