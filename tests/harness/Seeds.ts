/** How much of the random tests runs. */

/** True in the third tier, where the longest tests run in their long form. */
export const isFull: boolean = process.env["DISTKV_TESTS"] === "full"

/** The seeds from 1 to `count`, or to the number in `DISTKV_SEEDS`. */
export const listSeeds = (count: number): Array<number> => {
  const text = process.env["DISTKV_SEEDS"] ?? String(count)
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`DISTKV_SEEDS must be a number of seeds, not "${text}"`)
  return Array.from({ length: Number(text) }, (_, i) => i + 1)
}
