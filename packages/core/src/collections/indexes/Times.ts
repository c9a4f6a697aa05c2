/** A `Date` in a lookup. The index has times as text, so it must be spelled as the records spell theirs. */
import { DateTime } from "effect"
import type { IndexValue } from "../../domain/indexes/IndexKeys.ts"
import { toIsoTime } from "../fields/StoredJson.ts"

/** A time in the form of a `Date`'s JSON. */
export class Time {
  readonly iso: string

  constructor(iso: string) {
    this.iso = iso
  }
}

const isoForm = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?Z)?$/
const dateLength = "2030-01-07".length
const fullLength = "2030-01-07T10:00:00.000Z".length

/** The milliseconds between two times that can be written with so many characters. */
const steps: Readonly<Record<number, number>> = { 17: 60_000, 20: 1000, 22: 100, 23: 10 }

/** True for a plain date, and for a time in UTC of any precision. */
export const isIsoTime = (value: IndexValue | null): value is string => typeof value === "string" && isoForm.test(value)

export const toTime = (json: unknown): Time | null =>
  typeof json === "string" && json.length === fullLength && isIsoTime(json) ? new Time(json) : null

/** The time as a stored one in the form of `sample` has it. If that form cannot hold it, the result equals none. */
export const spellValue = ({ iso }: Time, sample: string | null): string => {
  if (sample === null) return iso
  const spelled = sample.length === dateLength
    ? iso.slice(0, dateLength)
    : `${iso.slice(0, -1).padEnd(sample.length - 1, "0").slice(0, sample.length - 1)}Z`
  return toIsoTime(spelled) === iso ? spelled : iso
}

/** The text that sorts after all earlier times in the form of `sample`, and after no other one. */
export const spellBound = ({ iso }: Time, sample: string | null): string => {
  const step = steps[sample?.length ?? fullLength]
  const rounded = step === undefined ? iso : toIsoTime(Math.ceil(toMs(iso) / step) * step)!
  // The last moments of the year 9999 round up to a text that sorts first.
  return isIsoTime(rounded) ? rounded.replace(/(T00:00:00\.000)?Z$/, "") : "a"
}

const toMs = (iso: string): number => DateTime.toEpochMillis(DateTime.makeUnsafe(iso))
