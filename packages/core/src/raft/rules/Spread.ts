/**
 * Spreading the voters over zones, so that the loss of one zone takes as few votes as possible (thesis §4.4).
 *
 * Invariant: a replica is chosen from a zone that has the fewest voters so far. Between equal ones, the incarnation
 * decides. It is random and never changes, whereas addresses and host names are often in the order of their zones.
 * Replicas without a zone count as being in the same one.
 */
import { majority } from "./Quorum.ts"

export interface Located {
  readonly incarnation: string | null
  readonly zone?: string | null | undefined
}

const countBeside = (one: Located, voters: ReadonlyArray<Located>): number =>
  voters.filter(({ zone }) => (zone ?? null) === (one.zone ?? null)).length

/** The candidates, beginning with those in whose zones there are the fewest of `voters`. */
const rank = <A extends Located>(candidates: ReadonlyArray<A>, voters: ReadonlyArray<Located>): Array<A> =>
  candidates.toSorted((a, b) =>
    countBeside(a, voters) - countBeside(b, voters) || ((a.incarnation ?? "") < (b.incarnation ?? "") ? -1 : 1)
  )

/** The best candidate to join `voters`. */
export const chooseNext = <A extends Located>(
  candidates: ReadonlyArray<A>,
  voters: ReadonlyArray<Located>
): A | undefined => rank(candidates, voters)[0]

/** The candidate that `voters`, to which it belongs, can spare best. */
export const chooseSurplus = <A extends Located>(
  candidates: ReadonlyArray<A>,
  voters: ReadonlyArray<Located>
): A | undefined => rank(candidates, voters).at(-1)

/** `count` of the candidates, or all if there are fewer, beginning with `first`. Their order has no influence. */
export const chooseSpread = <A extends Located>(
  candidates: ReadonlyArray<A>,
  count: number,
  first: ReadonlyArray<A> = []
): ReadonlyArray<A> => {
  const chosen: Array<A> = [...first]
  while (chosen.length < count) {
    const next = chooseNext(candidates.filter((one) => !chosen.includes(one)), chosen)
    if (next === undefined) break
    chosen.push(next)
  }
  return chosen
}

/** True if the voters are spread better with `candidate` in the place of one of them. */
export const improvesSpread = (candidate: Located, voters: ReadonlyArray<Located>): boolean =>
  voters.some((voter) => countBeside(voter, voters) >= countBeside(candidate, voters) + 2)

/** The zones without which the other voters are no quorum, sorted. */
export const listCriticalZones = (voters: ReadonlyArray<Located>): ReadonlyArray<string> => {
  const critical = voters.filter((voter) => voters.length - countBeside(voter, voters) < majority(voters.length))
  return [...new Set(critical.flatMap(({ zone }) => zone ?? []))].sort()
}
