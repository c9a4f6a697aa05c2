/**
 * Keeps one declaration of this process in the store, and the newest living one in the schedule's record.
 *
 * Call `findRank` with each view, and `announce` if it finds none. `withdraw` is last.
 */
import { Op, type ServiceError } from "@distkv/core/internal/contract"
import { isTransient, type ProcessLease } from "@distkv/core/internal/jobs"
import { Effect, Random } from "effect"
import { type Declarer, findSuccessor, isSameDeclaration } from "./Declarers.ts"
import type { Declaration, Presence, StoredSchedule } from "./Layout.ts"
import { readView, type ScheduleView, writeRecord } from "./Records.ts"
import { applyDeclaration } from "./Timing.ts"

export class OwnDeclaration {
  private readonly schedule: StoredSchedule
  private readonly declaration: Declaration
  private readonly lease: ProcessLease
  /** Tells it from other declarations of the name on the same lease. */
  private suffix: string | null = null
  private key: string | null = null
  /** True while a txn that writes the entry may still be on its way. */
  private isUnconfirmed = false
  /** Its entry, as it was last read. */
  private self: Declarer | undefined

  constructor(schedule: StoredSchedule, declaration: Declaration, lease: ProcessLease) {
    this.schedule = schedule
    this.declaration = declaration
    this.lease = lease
  }

  /** The number of newer declarations, or null if this one is not stored. */
  findRank({ declarers }: ScheduleView): number | null {
    const rank = declarers.findIndex(({ key }) => key === this.key)
    if (rank < 0) return null
    this.self = declarers[rank]
    this.isUnconfirmed = false
    return rank
  }

  /** After the loss of a lease, the declaration keeps its order, and so replaces no newer one. */
  announce(view: ScheduleView): Effect.Effect<unknown, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      const { declaration, schedule, self } = this
      const { declarers, now, record } = view
      const lease = yield* this.lease.id
      this.suffix ??= Math.abs(yield* Random.nextInt).toString(36)
      this.key = `${schedule.declared}${lease}-${this.suffix}`
      this.isUnconfirmed = true
      const presence: Presence = { declaration, order: self?.order }
      const newer = declarers.find(({ order }) => order > (self?.order ?? Infinity))
      const holding = newer?.declaration ?? declaration
      const then = [Op.set(this.key, JSON.stringify(presence), { lease })]
      yield* writeRecord(schedule, view, applyDeclaration(record, holding, now), { if: [], then }).pipe(
        Effect.catchTag("LeaseNotFound", () => this.lease.abandon(lease))
      )
    })
  }

  /** Deletes the entry, whose lease may live on, and stores the declaration that holds then. It is safe to repeat. */
  withdraw(): Effect.Effect<void, ServiceError> {
    const { declaration, key, schedule } = this
    if (key === null) return Effect.void
    const deleteEntry = Effect.suspend(() => Effect.asVoid(schedule.queue.kv.delete(key)))
    const handOver = Effect.gen({ self: this }, function*() {
      for (let isDone = false; !isDone;) {
        const view = yield* readView(schedule)
        const { declarers, now, record } = view
        this.findRank(view)
        const others = declarers.filter((one) => one.key !== key)
        const isInForce = record !== null && isSameDeclaration(record, declaration)
        const successor = isInForce ? findSuccessor(record, others) : null
        if (successor === null && !this.isUnconfirmed) return yield* deleteEntry
        // Any write of the record also fails the guard of an announcement that arrives late.
        const next = applyDeclaration(record, successor ?? record ?? declaration, now)
        isDone = (yield* writeRecord(schedule, view, next, { if: [], then: [Op.delete(key)] })) !== null
      }
    })
    // A full disk or a damaged record still allows the deletion.
    return Effect.tapError(handOver, (error) => isTransient(error) ? Effect.void : deleteEntry)
  }
}
