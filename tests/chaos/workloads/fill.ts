/** Fills a store with large values, each of which can be computed from its key. */
import { createHash } from "node:crypto"

const concurrency = 8

/** The key of the n-th value. */
export const bulkKey = (n: number): string => `bulk/${String(n).padStart(8, "0")}`

/** The n-th value. It repeats a hash of n, so no part of it matches another value. */
export const bulkValue = (n: number, bytes: number): Buffer => {
  const block = createHash("sha256").update(`value ${n}`).digest()
  return Buffer.alloc(bytes, block)
}

/** Writes the values 0 to `keys - 1`. Returns how many of those writes have failed. */
export const fill = async (
  keys: number,
  bytes: number,
  put: (key: string, value: Buffer) => Promise<boolean>
): Promise<number> => {
  let next = 0
  let failed = 0
  const work = async (): Promise<void> => {
    while (next < keys) {
      const n = next++
      if (!await put(bulkKey(n), bulkValue(n, bytes))) failed++
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return failed
}
