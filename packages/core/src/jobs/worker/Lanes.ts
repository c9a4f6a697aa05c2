/**
 * Divides a backlog among the processes that work on it. If all reached for the oldest elements, most claims would be
 * refused, and the leader's process would get the rest.
 *
 * Each process sees the others' claims, so all know the same leases, and take the elements whose hash matches their
 * rank among them. This only avoids collisions: the guards of a claim decide.
 */
import type { Candidate } from "./Search.ts"

/** A process that has claimed nothing for this long has no lane. */
const activeMs = 1000

interface Rival {
  readonly seenAt: number
  /** The revision of its latest claims, and their number. */
  readonly revision: number
  readonly claims: number
}

export interface Choice {
  readonly chosen: ReadonlyArray<Candidate>
  /** True if this process has run out of its own elements, while the others have more than it wants. */
  readonly isAhead: boolean
}

/** Jobs added in a row go to the lanes in turn. Those that were each the first of a process are spread too. */
const findLane = ({ turn, visibleAt }: Candidate, lanes: number): number => (turn + visibleAt) % lanes

export class Lanes {
  private readonly rivals = new Map<number, Rival>()

  /** About the number of processes that are at work. */
  get count(): number {
    return Math.max(1, this.rivals.size)
  }

  noteClaim(lease: number, revision: number, now: number): void {
    const known = this.rivals.get(lease)
    this.rivals.set(lease, { seenAt: now, revision, claims: known?.revision === revision ? known.claims + 1 : 1 })
  }

  hasRivalSince(ownLease: number, since: number): boolean {
    return [...this.rivals].some(([lease, { seenAt }]) => lease !== ownLease && seenAt >= since)
  }

  choose(candidates: ReadonlyArray<Candidate>, wanted: number, ownLease: number, now: number): Choice {
    for (const [lease, { seenAt }] of this.rivals) if (now - seenAt > activeMs) this.rivals.delete(lease)
    const others = [...this.rivals].filter(([lease]) => lease !== ownLease)
    const rank = others.filter(([lease]) => lease < ownLease).length
    const own = candidates.filter((one) => findLane(one, others.length + 1) === rank)
    if (own.length > 0) return { chosen: own.slice(0, wanted), isAhead: false }
    // It helps out behind the elements that the others will take next, or may have taken already.
    const reserved = (3 + rank) * others.reduce((sum, [, { claims }]) => sum + claims, 0) + rank * wanted
    return { chosen: candidates.slice(0, reserved + wanted).slice(-wanted), isAhead: candidates.length > wanted }
  }
}
