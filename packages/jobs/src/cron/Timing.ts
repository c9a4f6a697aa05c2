/**
 * Decides which instant of a schedule is due, from its record and one process's clock.
 *
 * An instant is open if it lies after `last`, or inside a gap. Taking it closes it for good, whatever any clock says.
 * Gaps exist because a clock that is a year ahead looks like an outage of a year: without them, the processes whose
 * clocks are right would then wait for that year.
 */
import { findLatest, type Instants } from "./Instants.ts"
import type { Declaration, ScheduleRecord } from "./Layout.ts"

/** An instant that is later than this was missed. */
export const graceMs = 60_000
/** Clocks that differ by less than this only wait for each other. */
const skewMs = 600_000
const maxGaps = { long: 4, short: 8 }

export const isFarBehind = ({ last }: ScheduleRecord, now: number): boolean => now < last - skewMs

/** Short gaps are kept too, since several short jumps can take a clock far ahead. They never displace a long one. */
const addGap = ({ gaps, last }: Pick<ScheduleRecord, "gaps" | "last">, end: number): ScheduleRecord["gaps"] => {
  if (end - last <= graceMs) return gaps
  const all = [...gaps, { from: last, to: end }].toSorted((a, b) => a.from - b.from)
  const long = all.filter(({ from, to }) => to - from > skewMs).slice(-maxGaps.long)
  const short = all.filter(({ from, to }) => to - from <= skewMs).slice(-maxGaps.short)
  return all.filter((gap) => long.includes(gap) || short.includes(gap))
}

/** Closes all instants up to now. */
export const closeUntil = (stored: ScheduleRecord, now: number): ScheduleRecord => ({
  ...stored,
  last: Math.max(stored.last, now),
  gaps: addGap(stored, now)
})

/** A new pattern or zone begins now, so that it runs nothing at once. */
export const applyDeclaration = (stored: ScheduleRecord | null, declared: Declaration, now: number): ScheduleRecord => {
  if (stored === null) return { ...declared, last: now, gaps: [] }
  return stored.pattern === declared.pattern && stored.timeZone === declared.timeZone
    ? { ...stored, ...declared }
    : closeUntil({ ...stored, ...declared, taken: undefined }, now)
}

/**
 * The time after which instants are open. The process that took the last one may have other rules for the zone. Its
 * local time then comes again by the rules of this one, and must not give a second job.
 */
const findClosedUntil = ({ last, taken }: ScheduleRecord, { findOffset }: Instants): number =>
  taken === undefined || findOffset === undefined
    ? last
    : Math.max(last, taken.instant + taken.offset - findOffset(taken.instant))

export interface Due {
  readonly instant: number
  /** The record in which the instant is closed. */
  readonly record: ScheduleRecord
}

/** `since` is the time at which this process declared the schedule. */
export const findDue = (record: ScheduleRecord, instants: Instants, now: number, since: number): Due | null => {
  const { gaps, missed } = record
  const punctual = Math.max(since, now - graceMs)
  if (isFarBehind(record, now)) {
    const gap = gaps.find(({ from, to }) => from < now && now < to)
    if (gap === undefined) return null
    const instant = findLatest(instants, Math.max(gap.from, punctual), now)
    if (instant === null) return null
    const rest = gaps.map((one) => one === gap ? { ...one, from: instant } : one)
    // This clock may be ahead too, so the instants that it has passed stay open.
    const isSplit = instants.findNext(gap.from) < instant
    return { instant, record: { ...record, gaps: isSplit ? addGap({ gaps: rest, last: gap.from }, instant) : rest } }
  }
  const last = findClosedUntil(record, instants)
  const instant = findLatest(instants, missed === "skip" ? Math.max(last, punctual) : last, now)
  if (instant === null) return null
  const hasPassedAny = instants.findNext(last) < instant
  const taken = instants.findOffset && { taken: { instant, offset: instants.findOffset(instant) } }
  const closed = { ...record, ...taken, last: instant, gaps: hasPassedAny ? addGap(record, instant) : gaps }
  return { instant, record: closed }
}

/** The next open instant after `now`. */
export const findUpcoming = (record: ScheduleRecord, instants: Instants, now: number): number => {
  const { findNext } = instants
  for (const { from, to } of record.gaps) {
    const next = to > now ? findNext(Math.max(from, now)) : Infinity
    if (next < to && isFarBehind(record, next)) return next
  }
  return findNext(Math.max(findClosedUntil(record, instants), now))
}
