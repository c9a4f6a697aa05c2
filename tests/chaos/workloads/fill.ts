/** Fills a store with large values, each of which can be computed from its key. */
import { createHash } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"

const concurrency = 8

/** The key of the n-th value. */
export const bulkKey = (n: number): string => `bulk/${String(n).padStart(8, "0")}`

/** The n-th value. It repeats a hash of n, so no part of it matches another value. */
export const bulkValue = (n: number, bytes: number): Buffer => {
  const block = createHash("sha256").update(`value ${n}`).digest()
  return Buffer.alloc(bytes, block)
}

/** Writes the values 0 to `keys - 1`, each until it is acknowledged. Returns the number of retries. */
export const fill = async (
  keys: number,
  bytes: number,
  put: (key: string, value: Buffer) => Promise<boolean>
): Promise<number> => {
  let next = 0
  let retries = 0
  const work = async (): Promise<void> => {
    while (next < keys) {
      const n = next++
      const value = bulkValue(n, bytes)
      while (!await put(bulkKey(n), value)) {
        retries++
        await sleep(100)
      }
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return retries
}
