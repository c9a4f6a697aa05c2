/** From level 5 on, only the state machine changes the keys of indexes. */
import { indexLevel } from "../../domain/indexes/Definition.ts"
import { indexInterval } from "../../domain/indexes/Layout.ts"
import { intersect } from "../../domain/KeyInterval.ts"
import { levelOf, type Membership } from "../../domain/Membership.ts"
import type { Scan } from "../../ports/StateStore.ts"
import { toInterval } from "../keys/PageBounds.ts"

export const isClosed = (membership: Membership): boolean => levelOf(membership) >= indexLevel

const sides = [{ from: "", to: indexInterval.from }, { from: indexInterval.to!, to: null }]

/** The parts of a forward scan that a range delete may change, in order. It never passes the keys of indexes. */
export const findOpenParts = (scan: Scan, isClosed: boolean): ReadonlyArray<Scan> => {
  const whole = isClosed ? toInterval(scan) : null
  if (whole === null || intersect(whole, indexInterval) === null) return [scan]
  return sides.flatMap((side) => intersect(whole, side) ?? []).map((part) => ({ ...scan, ...part }))
}
