/** A partition in which all nodes reach a majority, but no two the same one. */
import { majority } from "../invariants/GlobalView.ts"

/**
 * The failed links of that partition: in the ring, each node reaches only as many neighbours as it needs for a
 * majority. No link fails if all nodes are neighbours.
 */
export const cutsOfRing = <A>(ring: ReadonlyArray<A>): ReadonlyArray<readonly [A, A]> => {
  const reach = Math.ceil((majority(ring) - 1) / 2)
  return ring.flatMap((a, i) =>
    ring.slice(i + 1).flatMap((b, j) => {
      const distance = Math.min(j + 1, ring.length - (j + 1))
      return distance > reach ? [[a, b] as const] : []
    })
  )
}
