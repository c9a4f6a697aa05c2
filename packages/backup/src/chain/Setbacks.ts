/**
 * The places at which a chain's times fall, because a clock was wrong and the bucket's own was no better.
 *
 * Invariant (I155): a time that the chain has twice is not guessed.
 */
import type { Head, Mark, Setback } from "./Record.ts"

/** Times that fall by less are raised instead, since leaders' clocks always differ a little. */
export const leastSetbackMs = 5000
const setbacksKept = 16

/** The setbacks for the record after `tail`, which adds `marks`. */
export const listSetbacks = (tail: Head, [first]: ReadonlyArray<Mark>): Pick<Head, "setbacks"> => {
  const { moment: { at: from, revision }, number, setbacks = [] } = tail
  if (first === undefined || first.at >= from) return {}
  return { setbacks: [...setbacks, { record: number + 1, revision, from, to: first.at }].slice(-setbacksKept) }
}

/** A setback across a time, unless it came from the future, so that the earlier clock was the wrong one. */
export const findAmbiguity = ({ floor, setbacks = [] }: Head, at: number, now: number): Setback | undefined =>
  setbacks.find(({ from, record, to }) => record > (floor?.record ?? 0) && to <= at && at < from && from <= now)

/** All records before this one precede a time, whatever their own times are. */
export const findFirstRecord = ({ setbacks = [] }: Head, at: number): number =>
  setbacks.findLast(({ to }) => to <= at)?.record ?? 0
