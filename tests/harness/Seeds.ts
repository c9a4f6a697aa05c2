/** How much of the random tests runs. */

/** True in the queue, where the longest tests run in their long form. */
export const isFull: boolean = process.env["DISTKV_TESTS"] === "full"

const readNumber = (name: string, otherwise: number): number => {
  const text = process.env[name] ?? String(otherwise)
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} must be a positive whole number, not "${text}"`)
  return Number(text)
}

/** So many seeds, or the number in `DISTKV_SEEDS`. They count from 1, or from `DISTKV_FIRST_SEED`. */
export const listSeeds = (count: number): Array<number> => {
  const first = readNumber("DISTKV_FIRST_SEED", 1)
  return Array.from({ length: readNumber("DISTKV_SEEDS", count) }, (_, i) => first + i)
}
