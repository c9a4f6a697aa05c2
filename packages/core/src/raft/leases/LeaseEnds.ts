/**
 * When leases end, by a leader's monotonic clock. Keep-alives are not in the log, so a new leader gives each lease its
 * whole time again, less the age of its mark (`LeaseMarking.ts`).
 *
 * Invariant: a lease is due only after its time has passed since it was granted, kept alive, marked or taken over,
 * whatever the difference between the clocks of leader and holder.
 */
import type { LeaseId } from "../../domain/Lease.ts"
import type { Lease } from "../../store/tables/Leases.ts"
import { Deadlines } from "../roles/Deadlines.ts"

interface LeaseEnd {
  readonly lease: Lease
  deadline: number
  /** It is in `deadlines`, and not among those that were due. */
  isQueued: boolean
  /** Its end is in the log, so it can no longer be kept alive. */
  isDecided: boolean
}

export class LeaseEnds {
  private readonly allowance: number
  private readonly all = new Map<LeaseId, LeaseEnd>()
  private readonly deadlines = new Deadlines<LeaseEnd>()

  /** Times are lengthened by the factor `allowance`. */
  constructor(allowance: number) {
    this.allowance = allowance
  }

  get size(): number {
    return this.all.size
  }

  /** Gives the lease its whole time from `now` on. Returns its time to live; null if its end is decided. */
  renew(lease: Lease, now: number): number | null {
    let end = this.all.get(lease.id)
    if (end === undefined) this.all.set(lease.id, end = { lease, deadline: 0, isQueued: false, isDecided: false })
    if (end.isDecided) return null
    if (end.isQueued) this.deadlines.remove(end)
    end.deadline = now + lease.ttl * this.allowance
    end.isQueued = true
    this.deadlines.add(end)
    return lease.ttl
  }

  /** Begins to time an inherited lease, of whose time to live `ageMs` have passed. */
  takeOver(lease: Lease, now: number, ageMs: number): void {
    this.renew(lease, now - ageMs * this.allowance)
  }

  get nextDeadline(): number {
    return this.deadlines.next
  }

  /** The earliest end of a lease that is not kept alive. It examines all leases, so it is only for tests. */
  findNextEnd(isKept: (id: LeaseId) => boolean): number {
    return this.listUnkept(isKept).reduce((least, { deadline }) => Math.min(least, deadline), Infinity)
  }

  /** Like `takeDue` for such leases, but exact to the millisecond. */
  takeExactlyDue(now: number, isKept: (id: LeaseId) => boolean): ReadonlyArray<Lease> {
    return this.listUnkept(isKept).filter(({ deadline, isQueued }) => isQueued && deadline <= now).map((end) => {
      this.deadlines.remove(end)
      end.isQueued = false
      return end.lease
    })
  }

  private listUnkept(isKept: (id: LeaseId) => boolean): ReadonlyArray<LeaseEnd> {
    return [...this.all.values()].filter(({ isDecided, lease }) => !isDecided && !isKept(lease.id))
  }

  has(id: LeaseId): boolean {
    return this.all.has(id)
  }

  /** The time until the lease ends; null if its end is decided, or it is not known. */
  left(id: LeaseId, now: number): number | null {
    const end = this.all.get(id)
    if (end === undefined || end.isDecided) return null
    return Math.min(end.lease.ttl, Math.max(0, Math.floor(end.deadline - now)))
  }

  /** Takes the leases whose time has passed. Each stays due until it is renewed. */
  takeDue(now: number): ReadonlyArray<Lease> {
    const due = this.deadlines.expire(now)
    for (const end of due) end.isQueued = false
    return due.map(({ lease }) => lease)
  }

  /** Decides the end of a lease that was due. Returns false if it was renewed, or has ended already. */
  decide({ id }: Lease): boolean {
    const end = this.all.get(id)
    if (end === undefined || end.isQueued || end.isDecided) return false
    end.isDecided = true
    return true
  }

  /** Leaves a lease that was due to the next `takeDue`. */
  putBack({ id }: Lease): void {
    const end = this.all.get(id)
    if (end === undefined || end.isQueued) return
    end.isQueued = true
    this.deadlines.add(end)
  }

  /** The lease has ended. */
  forget(id: LeaseId): void {
    const end = this.all.get(id)
    if (end?.isQueued === true) this.deadlines.remove(end)
    this.all.delete(id)
  }
}
