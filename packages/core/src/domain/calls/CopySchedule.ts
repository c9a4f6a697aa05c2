/**
 * Tells when to replace a busy `Map` or `Set` by a copy. If its keys come and go, V8 links each of its tables to the
 * next. Once one is in the heap's old generation, all later ones are moved there too, with everything that they held.
 * A copy ends that chain.
 *
 * A loop over the original does not see later changes of the copy.
 */

const leastAdditions = 4096
/** A large collection is copied less often, so that the cost of an addition stays constant. */
const additionsPerEntry = 8

export class CopySchedule {
  #additions = 0

  /** Call it before each addition, with the collection's size. */
  isDue(size: number): boolean {
    if (++this.#additions < leastAdditions + additionsPerEntry * size) return false
    this.#additions = 0
    return true
  }
}
