/**
 * Measures how long this thread has waited for the disk. LMDB reads through a memory map, so a page that is not cached
 * stops the thread, and only the clock shows that.
 */

/** A read that takes longer has waited. One from the cache takes microseconds. */
const minWaitMs = 0.06

const total = { ms: 0 }

/** The total of all stores in this thread, in milliseconds. */
export const readDiskWaitMs = (): number => total.ms

/** Runs a read, and adds its duration if it has waited. A read within another one counts once. */
export const timeRead = <A>(read: () => A): A => {
  const { ms: before } = total
  const began = performance.now()
  const result = read()
  const ms = performance.now() - began
  if (ms > minWaitMs) total.ms = Math.max(total.ms, before + ms)
  return result
}
