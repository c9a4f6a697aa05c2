/**
 * When voters that close, but keep their disks, give up their votes without a successor (thesis §4.1).
 *
 * Invariant (I145): only a voter that has closed in order, or is doing so, loses its vote. That happens only if the
 * voters that stay are no quorum with those votes, and are one without them.
 */
import { majority } from "./Quorum.ts"

/** `closing` still runs, and `closed` has ended in order. `lost` is unreachable for any other reason. */
export type VoterState = "staying" | "closing" | "closed" | "lost"

/** In election timeouts. Closes that begin within this time of each other count as a stop of all at once. */
export const atOnceWithin = 1

export const mustShrink = (voters: ReadonlyArray<VoterState>): boolean => {
  const count = (state: VoterState): number => voters.filter((one) => one === state).length
  return count("closing") > 0 && count("staying") < majority(voters.length) && count("staying") > count("lost")
}
