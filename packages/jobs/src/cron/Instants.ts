/** The instants of a cron pattern in a time zone, in milliseconds since 1970. Croner only computes them. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import { Cron } from "croner"
import { DateTime, Predicate, Result } from "effect"
import { expandPattern, nicknames } from "./Patterns.ts"

export interface Instants {
  /** The first instant after a time, or Infinity. */
  readonly findNext: (after: number) => number
  /** The zone's offset at a time, by this process's rules. Undefined if the instants do not depend on the hour. */
  readonly findOffset?: (time: number) => number
}

const maxPatternLength = 1000

const refuse = (message: string): Result.Result<never, InvalidRequest> => Result.fail(new InvalidRequest({ message }))

const isZone = (timeZone: unknown): boolean =>
  timeZone === "UTC" ||
  (Predicate.isString(timeZone) && Result.isSuccess(Result.try(() => new Intl.DateTimeFormat("en", { timeZone }))))

/** A `Cron` takes 80 KB, so only the latest few are kept, and no schedule holds its own. */
const compiled = new Map<string, Cron>()
const maxCompiled = 8

/** Throws if the pattern is invalid. */
const compile = (pattern: string, timeZone: string): Cron => {
  const key = `${timeZone} ${pattern}`
  const zone = timeZone === "UTC" ? { utcOffset: 0 } : { timezone: timeZone }
  const cron = compiled.get(key) ?? new Cron(pattern, { ...zone, fixedTimeRule: "no-wildcard" })
  if (compiled.set(key, cron).size > maxCompiled) compiled.delete(compiled.keys().next().value!)
  return cron
}

export const parseInstants = (pattern: string, timeZone: string): Result.Result<Instants, InvalidRequest> => {
  if (!isZone(timeZone)) {
    return refuse(`timeZone "${timeZone}" is unknown: give an IANA name, such as "Europe/Berlin"`)
  }
  if (!Predicate.isString(pattern) || expandPattern(pattern).length > maxPatternLength) {
    return refuse(`the cron pattern must be a string of at most ${maxPatternLength} characters, such as "30 2 * * *"`)
  }
  const title = `the cron pattern ${JSON.stringify(pattern)}`
  const fields = expandPattern(pattern).trim().split(/\s+/)
  const text = fields.join(" ")
  if (text.startsWith("@")) return refuse(`${title} is unknown: the names are ${[...nicknames.keys()].join(", ")}`)
  // Croner would take a text with a colon for a date.
  if (fields.length < 5 || fields.length > 6 || pattern.includes(":")) {
    return refuse(`${title} must have five fields (minute, hour, day, month, weekday), or six with seconds first`)
  }
  const parsed = Result.try(() => void compile(text, timeZone))
  if (Result.isFailure(parsed)) {
    return refuse(`${title} is invalid: ${String(parsed.failure).replace(/^\w*Error: (CronPattern: )?/, "")}`)
  }
  // A ticker asks many times between two instants.
  const known = { after: 0, next: 0 }
  const findNext = (after: number): number => {
    if (after >= known.after && after < known.next) return known.next
    known.after = after
    const next = compile(text, timeZone).nextRun(DateTime.toDateUtc(DateTime.makeUnsafe(after)))
    return known.next = next?.getTime() ?? Infinity
  }
  if (findNext(0) === Infinity) return refuse(`${title} names a day that never comes`)
  if (timeZone === "UTC" || text.endsWith(" * * * *")) return Result.succeed({ findNext })
  const findOffset = (time: number): number => DateTime.zonedOffset(DateTime.makeZonedUnsafe(time, { timeZone }))
  return Result.succeed({ findNext, findOffset })
}

/** The latest instant after `after` and up to `until`, or null. It bisects, since an outage may miss millions. */
export const findLatest = ({ findNext }: Instants, after: number, until: number): number | null => {
  let latest = findNext(after)
  if (latest > until) return null
  for (let end = until; findNext(latest) <= end;) {
    const middle = Math.floor((latest + end) / 2)
    const next = findNext(middle)
    if (next <= end) latest = next
    else end = middle
  }
  return latest
}
