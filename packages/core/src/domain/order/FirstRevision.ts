/**
 * The revision at which a cluster begins that replicas found, or that is restored.
 *
 * Invariant (I86): it is above all that earlier clusters have reached, so fencing tokens never fall. Only the wall
 * clock orders clusters that do not know of each other. It is counted in steps of 10 µs since 2026, so this holds while
 * a cluster averages under 100,000 entries a second. The numbers have at most 14 digits until 2057; Lua's clients keep
 * no more. A random part of up to 0.1 s separates clusters that begin at the same time.
 *
 * Versions up to 0.3.0 restored at the clock in microseconds since 1970. They may have restored an old backup before,
 * so that rule stays for their backups, and for those that are ahead of the steps.
 *
 * The numbers end at 2^52, because a session id is twice such a number and must be a safe integer. A wrong clock, or
 * many restores by version 0.2.0, can put a backup ahead of the microseconds too. Then the distance is a share of the
 * remaining numbers. It still grows with the clock, but more slowly, and it allows thousands of such restores in a row.
 */
import type { Revision } from "../Position.ts"

/** 2026-01-01, in milliseconds since 1970. */
const epochMs = 1_767_225_600_000
export const stepsPerMs = 100
const randomMs = 100

const numbers = 2 ** 52
/** A later clock is read as this, so that numbers remain. In microseconds, it is the year 2103. */
const latest = numbers * 15 / 16
/** The highest `minRevision`. */
export const maxFirstRevision: number = latest
/** For a backup that is ahead of the clock: the largest share of the numbers, and the smallest part of that. */
const largestShare = 1 / 8
const smallestPart = 1 / 16
/** A backup is refused if the largest distance would be below this. */
const fewestNumbers = 2 ** 32

/** The time at which a cluster begins. */
export interface Beginning {
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMs: number
  /** Drawn for this cluster only, evenly from 0 (inclusive) to 1 (exclusive). */
  readonly chance: number
  /** Begin at the clock's steps whatever the backup is, but above the backup and not below this. */
  readonly minRevision?: number | undefined
}

/** The data from which a cluster is restored. */
export interface Predecessor {
  /** The highest revision or number of a session in it. */
  readonly reached: number
  /** True if it comes from a cluster of version 0.3.0 or older. */
  readonly isOld: boolean
}

export interface FirstRevision {
  readonly revision: Revision
  /** True if the clock is before 2026 or behind the data, so that an earlier cluster may have gone higher. */
  readonly isClockBehind: boolean
}

const clamp = (ticks: number): number => Math.min(Math.max(0, ticks), latest)

const first = (revision: number, isClockBehind: boolean): FirstRevision => ({
  revision: Math.ceil(revision) as Revision,
  isClockBehind
})

/** Null only if the predecessor has left too few numbers. */
export function chooseFirstRevision(beginning: Beginning): FirstRevision
export function chooseFirstRevision(beginning: Beginning, predecessor: Predecessor): FirstRevision | null
export function chooseFirstRevision(
  { chance, minRevision, nowMs }: Beginning,
  predecessor?: Predecessor
): FirstRevision | null {
  const steps = clamp(stepsPerMs * (nowMs - epochMs))
  const drawn = 1 + stepsPerMs * randomMs * chance
  const { isOld = false, reached = 0 } = predecessor ?? {}
  if (minRevision !== undefined) {
    return reached >= latest ? null : first(Math.max(Math.max(steps, reached) + drawn, minRevision), false)
  }
  if (predecessor === undefined || (!isOld && reached < steps)) return first(steps + drawn, steps === 0)
  const micros = clamp(1000 * nowMs) + 1000 * randomMs * chance
  // Microseconds have had 16 digits since 2001. A lower number that is ahead of the steps comes from another clock.
  if (reached < clamp(1000 * nowMs)) return first(micros, !isOld && reached < 10 ** 14)
  const left = numbers - reached
  const most = left * (left / numbers) * largestShare
  if (left < 0 || most < fewestNumbers) return null
  return first(reached + Math.floor(most * (smallestPart + (1 - smallestPart) * micros / numbers)), true)
}
