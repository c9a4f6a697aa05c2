/** One fault can cause a problem in each of a million calls. Only the first ones are worth reading. */

export const maxProblems = 20

/** The first problems, and the number of the others. */
export const limitProblems = (problems: Iterable<string>): ReadonlyArray<string> => {
  const first: Array<string> = []
  let count = 0
  for (const problem of problems) if (++count <= maxProblems) first.push(problem)
  return count > maxProblems ? [...first, `… and ${count - maxProblems} more of this kind`] : first
}
