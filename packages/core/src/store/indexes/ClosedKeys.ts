/** Keeps range deletes away from the keys of indexes, which only the state machine changes. */
import { indexInterval } from "../../domain/indexes/Layout.ts"
import { intersect } from "../../domain/KeyInterval.ts"
import type { Scan } from "../../ports/StateStore.ts"
import { toInterval } from "../keys/PageBounds.ts"

const sides = [{ from: "", to: indexInterval.from }, { from: indexInterval.to!, to: null }]

/** The parts of a forward scan that a range delete may change, in order. It never passes the keys of indexes. */
export const findOpenParts = (scan: Scan, isClosed: boolean): ReadonlyArray<Scan> => {
  const whole = isClosed ? toInterval(scan) : null
  if (whole === null || intersect(whole, indexInterval) === null) return [scan]
  return sides.flatMap((side) => intersect(whole, side) ?? []).map((part) => ({ ...scan, ...part }))
}
