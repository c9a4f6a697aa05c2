/** Minimum and maximum of any number of values. Spreading about 120,000 into `Math.min` overflows the stack. */

export const minimum = (values: Iterable<number>): number => {
  let result = Infinity
  for (const value of values) result = Math.min(result, value)
  return result
}

export const maximum = (values: Iterable<number>): number => {
  let result = -Infinity
  for (const value of values) result = Math.max(result, value)
  return result
}
