/**
 * Adds the jobs of one schedule. Every process that declares it does so, without an election: the txn that adds a job
 * also closes its instant, and is guarded by the revision of the record, so one of them wins.
 */
import { DateTime, Effect, Latch, Option, type Result } from "effect"
import type { InvalidRequest, ServiceError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"
import { refuse } from "../../recipes/Arguments.ts"
import type { ProcessLease } from "../../recipes/leases/ProcessLease.ts"
import { keepWatching, untilAvailable } from "../../recipes/Outages.ts"
import type { Alarm } from "../../TimeSkips.ts"
import { Guard, Op } from "../../Txn.ts"
import { makeAddOps } from "../Adding.ts"
import { wallTime } from "../Layout.ts"
import { type Instants, parseInstants } from "./Instants.ts"
import { type Declaration, readSchedule, type ScheduleRecord, type StoredSchedule } from "./Layout.ts"
import { applyDeclaration, type Due, findDue, findUpcoming, isFarBehind } from "./Timing.ts"

/** The wall clock may jump during a sleep. */
const longestSleepMs = 30_000

const formatTime = (ms: number): string => DateTime.formatIso(DateTime.makeUnsafe(ms))

/** If a job is unfinished, the instant is closed without one. */
const takeInstant = Effect.fnUntraced(function*({ key, name, queue }: StoredSchedule, entry: Entry, due: Due) {
  const unchanged = Guard.modRevision(key, "=", entry.modRevision)
  const close = Op.set(key, JSON.stringify(due.record))
  const id = formatTime(due.instant)
  // A job that waited for a clock that was ahead would hold up all later ones, so it is due at any time.
  const add = makeAddOps(queue, { id, json: JSON.stringify(id), visibleAt: 0, turn: 0 })
  const added = yield* queue.kv.txn({
    if: [unchanged, Guard.empty({ prefix: queue.ready }), Guard.absent(queue.element + id)],
    then: [close, ...add],
    else: [Op.get(key)]
  })
  if (added.succeeded || added.responses[0]?.modRevision !== entry.modRevision) return
  const { succeeded } = yield* queue.kv.txn({ if: [unchanged], then: [close] })
  if (succeeded) yield* Effect.logInfo(`the schedule ${JSON.stringify(name)} skips ${id}: its last job is unfinished`)
})

export class Ticker implements Alarm {
  /** The instant for which it sleeps. */
  dueAt = Infinity
  private readonly schedule: StoredSchedule
  private readonly declaration: Declaration
  private readonly lease: ProcessLease
  private readonly changed = Latch.makeUnsafe()
  /** The time of this process's declaration. From then on, it follows the store. */
  private since: number | null = null
  private presence: string | null = null
  private parsed: { readonly text: string; readonly instants: Result.Result<Instants, InvalidRequest> } | null = null
  private lastWarning: string | null = null

  constructor(schedule: StoredSchedule, declaration: Declaration, lease: ProcessLease) {
    this.schedule = schedule
    this.declaration = declaration
    this.lease = lease
  }

  /** Runs until it is interrupted. What waiting cannot mend, such as a missing right, is logged and tried again. */
  run(): Effect.Effect<never> {
    const { key, queue: { kv } } = this.schedule
    const tick = Effect.gen({ self: this }, function*() {
      this.changed.closeUnsafe()
      this.dueAt = Infinity
      const next = yield* Effect.catch(
        untilAvailable(kv, this.step()),
        ({ message }) => Effect.as(this.warn(`adds no jobs, and tries again: ${message}`), Infinity)
      )
      if (next === null) return
      this.dueAt = next
      const waitMs = Math.min(longestSleepMs, next - (yield* wallTime))
      if (waitMs > 0) yield* Effect.timeoutOption(this.changed.await, waitMs)
    })
    // The watch only saves time. A step meets the same failure, and reports it.
    const watch = Effect.catch(keepWatching(kv, { key }, () => this.changed.open), () => Effect.sleep(longestSleepMs))
    return Effect.withTracerEnabled(Effect.raceFirst(Effect.forever(tick), Effect.forever(watch)), false)
  }

  /** Returns the next instant, or null if the record must be read again. It is safe to repeat. */
  private step(): Effect.Effect<number | null, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { key, queue: { kv } } = this.schedule
      const { entries: [entry = null, present] } = yield* kv.getMany(this.presence ? [key, this.presence] : [key])
      const record = entry && Option.getOrUndefined(readSchedule(entry.value))
      if (record === undefined) {
        return yield* refuse(`the key ${JSON.stringify(key)} holds something else: delete it, or choose another name`)
      }
      const now = yield* wallTime
      if (entry === null || record === null || this.since === null) return yield* this.store(entry, record, now)
      if (present == null) return yield* this.announce()
      this.since = Math.min(this.since, now)
      const instants = yield* Effect.fromResult(this.parse(record))
      if (isFarBehind(record, now)) yield* this.warn("is over 10 minutes ahead of this process: check all clocks")
      else this.lastWarning = null
      const due = findDue(record, instants, now, this.since)
      if (due === null) return findUpcoming(record, instants, now)
      return yield* Effect.as(takeInstant(this.schedule, entry, due), null)
    })
  }

  /** Parsing is slow, and the pattern rarely changes. */
  private parse(record: ScheduleRecord): Result.Result<Instants, InvalidRequest> {
    const text = `${record.timeZone} ${record.pattern}`
    if (this.parsed?.text !== text) this.parsed = { text, instants: parseInstants(record.pattern, record.timeZone) }
    return this.parsed.instants
  }

  private store(entry: Entry | null, stored: ScheduleRecord | null, now: number): Effect.Effect<null, ServiceError> {
    const { key, queue: { kv } } = this.schedule
    const txn = kv.txn({
      if: [Guard.modRevision(key, "=", entry?.modRevision ?? 0)],
      then: [Op.set(key, JSON.stringify(applyDeclaration(stored, this.declaration, now)))]
    })
    return Effect.map(txn, ({ succeeded }) => {
      if (succeeded) this.since = now
      return null
    })
  }

  /** Shows that a living process declares the schedule. */
  private announce(): Effect.Effect<null, ServiceError> {
    return Effect.flatMap(this.lease.id, (lease) => {
      this.presence = this.schedule.declared + lease
      return this.schedule.queue.kv.txn({ then: [Op.set(this.presence, "", { lease })] }).pipe(
        Effect.catchTag("LeaseNotFound", () => this.lease.abandon(lease)),
        Effect.as(null)
      )
    })
  }

  /** Logs a trouble once while it lasts. */
  private warn(trouble: string): Effect.Effect<void> {
    if (trouble === this.lastWarning) return Effect.void
    this.lastWarning = trouble
    return Effect.logWarning(`the schedule ${JSON.stringify(this.schedule.name)} ${trouble}`)
  }
}
