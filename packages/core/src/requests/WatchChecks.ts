/** Checks of the arguments of `watch`. Clients use them too. */
import type { WatchOptions, WatchRange } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import { compareKeys, type Key } from "../domain/Entry.ts"
import { type KeyInterval, keysWith, onlyKey } from "../domain/KeyInterval.ts"
import type { DurationInput } from "../domain/Milliseconds.ts"
import type { Revision } from "../domain/Position.ts"
import { checkBound, type Checked, checkFlag, checkRevision, invalid, isObject, keyOf, readMillis } from "./Checks.ts"

/** One key, or a range. */
export interface WatchTarget {
  readonly interval: KeyInterval
  readonly wanted: (key: Key) => boolean
  /** The key if there is only one, else the range as options of a list. */
  readonly present: Key | Pick<WatchRange, "prefix" | "from" | "to">
}

export interface CheckedWatch extends WatchTarget {
  readonly sinceRevision: Revision | null
  readonly initial: boolean
  readonly previous: boolean
  /** Milliseconds; null for no progress. */
  readonly progressMs: number | null
}

const rangeNames = new Set<string>(["key", "prefix", "from", "to", "all"] satisfies ReadonlyArray<keyof WatchRange>)
const optionNames = new Set<string>(
  ["sinceRevision", "initial", "previous", "progress"] satisfies ReadonlyArray<keyof WatchOptions>
)

const needsOneSelector = "a watch needs exactly one of: a key, a prefix, from and/or to, all"

const unknownIn = (names: ReadonlySet<string>, given: object): InvalidRequest | null => {
  const name = findUnknownName(given, names)
  return name === undefined ? null : invalid(`unknown option ${JSON.stringify(name)}`)
}

const checkTarget = (range: WatchRange): Checked<WatchTarget> => {
  if (!isObject(range)) return invalid(needsOneSelector)
  const unknown = unknownIn(rangeNames, range)
  if (unknown !== null) return unknown
  const { all, from, key, prefix, to } = range
  const ways = [key !== undefined, prefix !== undefined, from !== undefined || to !== undefined, all !== undefined]
  if (ways.filter(Boolean).length !== 1) return invalid(needsOneSelector)
  if (key !== undefined) {
    const checked = keyOf(key)
    return checked instanceof InvalidRequest
      ? checked
      : { interval: onlyKey(checked), wanted: (other) => other === checked, present: checked }
  }
  if (prefix !== undefined) {
    const checked = checkBound("prefix", prefix)
    return checked instanceof InvalidRequest
      ? checked
      : { interval: keysWith(prefix), wanted: (other) => other.startsWith(prefix), present: { prefix } }
  }
  return all === undefined
    ? checkBounds(from, to)
    : all === true
    ? { interval: keysWith(""), wanted: () => true, present: {} }
    : invalid("all must be true")
}

const checkBounds = (from: string | undefined, to: string | undefined): Checked<WatchTarget> => {
  const first = checkBound("from", from)
  if (first instanceof InvalidRequest) return first
  const end = checkBound("to", to)
  if (end instanceof InvalidRequest) return end
  if (end !== null && compareKeys(first ?? "", end) >= 0) return invalid("the range is empty: from must be below to")
  return {
    interval: { from: first ?? "", to: end },
    wanted: (key) => (first === null || compareKeys(key, first) >= 0) && (end === null || compareKeys(key, end) < 0),
    present: { from, to }
  }
}

const checkProgress = (progress: DurationInput | undefined): Checked<number | null> => {
  if (progress === undefined) return null
  const ms = readMillis("progress", progress)
  if (typeof ms !== "number") return ms
  return ms >= 1 && ms <= maxProgressMs ? ms : invalid("progress must be from 1 millisecond to 1 hour")
}

const maxProgressMs = 3_600_000

export const watchOf = (range: WatchRange, options: WatchOptions = {}): Checked<CheckedWatch> => {
  const target = checkTarget(range)
  if (target instanceof InvalidRequest) return target
  if (!isObject(options)) return invalid("options must be an object")
  const unknown = unknownIn(optionNames, options)
  if (unknown !== null) return unknown
  const sinceRevision = checkRevision("sinceRevision", options.sinceRevision, 1)
  if (sinceRevision instanceof InvalidRequest) return sinceRevision
  const initial = checkFlag("initial", options.initial)
  if (typeof initial !== "boolean") return initial
  if (initial && sinceRevision !== null) {
    return invalid("a watch begins either with the present entries (initial) or at a revision (sinceRevision)")
  }
  const previous = checkFlag("previous", options.previous)
  if (typeof previous !== "boolean") return previous
  const progressMs = checkProgress(options.progress)
  if (progressMs instanceof InvalidRequest) return progressMs
  return { ...target, sinceRevision, initial, previous, progressMs }
}
