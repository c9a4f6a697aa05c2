/** Selects members of a sorted set by rank, score or name, for `ZRANGE` and its relatives. */
import type { Database } from "../keyspace/Database.ts"
import { type Scored, SortedSet } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { parseAnyDouble } from "../protocol/Numbers.ts"
import { fail } from "../protocol/Reply.ts"
import { Options } from "./arguments/Options.ts"
import { type Span, syntaxError, toInteger, toSpan } from "./arguments/Parsing.ts"

export type RangeKind = "BYRANK" | "BYSCORE" | "BYLEX"

/** What the name of a command has decided. Its options may decide the rest. */
export interface RangeForm {
  readonly by?: RangeKind
  readonly reversed?: boolean
  readonly stores?: boolean
}

export interface Selection {
  readonly items: Array<Scored>
  readonly withScores: boolean
}

/** Parses one end of a range into a test of whether an item lies before that end. */
type ParseBound = (text: Bytes, isMin: boolean) => (item: Scored) => boolean

const emptySortedSet = new SortedSet()

export const getSortedSet = (db: Database, key: Bytes): SortedSet => db.get(key, "zset") ?? emptySortedSet

const parseScoreBound: ParseBound = (text, isMin) => {
  const excluded = text.startsWith("(")
  const number = excluded ? text.slice(1) : text
  const bound = number === "" ? 0 : parseAnyDouble(number.trimStart()) ?? fail("min or max is not a float")
  return excluded === isMin ? ({ score }) => score <= bound : ({ score }) => score < bound
}

const parseNameBound: ParseBound = (text, isMin) => {
  if (text === "-" || text === "+") return () => text === "+"
  const excluded = text.startsWith("(")
  const bound = excluded || text.startsWith("[") ? text.slice(1) : fail("min or max not valid string range item")
  return excluded === isMin ? ({ member }) => member <= bound : ({ member }) => member < bound
}

/** The ranks between two bounds. */
export const findSpan = (db: Database, key: Bytes, by: RangeKind, min: Bytes, max: Bytes): Span => {
  if (by === "BYRANK") return toSpan(toInteger(min), toInteger(max), db.sizeOf(key, "zset"))
  const parse = by === "BYSCORE" ? parseScoreBound : parseNameBound
  const [isBeforeStart, isBeforeEnd] = [parse(min, true), parse(max, false)]
  const { order } = getSortedSet(db, key)
  const start = order.countBefore(isBeforeStart)
  return [start, Math.max(start, order.countBefore(isBeforeEnd))]
}

/** The items in a span of ranks, which count from the highest score if `reversed`. */
export const readSpan = ({ order, size }: SortedSet, [start, end]: Span, reversed: boolean): Array<Scored> =>
  reversed ? order.slice(Math.max(size - end, 0), size - start).reverse() : order.slice(start, end)

/** Takes `key from to [options]`. */
export const selectRange = (db: Database, args: ReadonlyArray<Bytes>, form: RangeForm): Selection => {
  const options = new Options(args, 0)
  const [key, from, to] = [options.next(), options.next(), options.next()]
  let { by = "BYRANK", reversed = false } = form
  let [offset, count, withScores] = [0, -1, false]
  while (options.remaining > 0) {
    if (form.stores !== true && options.accept("WITHSCORES")) withScores = true
    else if (options.accept("LIMIT", 2)) [offset, count] = [toInteger(options.next()), toInteger(options.next())]
    else if (form.by !== undefined) syntaxError()
    else if (!reversed && options.accept("REV")) reversed = true
    else by = (by === "BYRANK" ? options.acceptAny(["BYSCORE", "BYLEX"]) : undefined) ?? syntaxError()
  }
  if (withScores && by === "BYLEX") fail("syntax error, WITHSCORES not supported in combination with BYLEX")
  if (by === "BYRANK") {
    if (count !== -1) fail("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
    const span = findSpan(db, key, by, from, to)
    return { items: readSpan(getSortedSet(db, key), span, reversed), withScores }
  }
  const [low, high] = reversed ? findSpan(db, key, by, to, from) : findSpan(db, key, by, from, to)
  const set = getSortedSet(db, key)
  const start = (reversed ? set.size - high : low) + offset
  const length = Math.min(high - low - offset, count < 0 ? Infinity : count)
  return { items: offset < 0 || length <= 0 ? [] : readSpan(set, [start, start + length], reversed), withScores }
}
