/** An index of expiring keys that searches all rows. Its pages and cache are tiny, so that a few keys exercise them. */
import { comparePlaces, decodeExpiryRow, type ExpiringKey, type ExpiryIndex } from "@distkv/core/internal/simulator"

const pageKeys = 2

export const makeExpiryIndex = (readRows: () => Iterable<Uint8Array>, cacheBytes: number): ExpiryIndex => {
  const readKeys = (): Array<ExpiringKey> =>
    Array.from(readRows(), decodeExpiryRow).filter((found) => typeof found !== "string")
  return {
    cacheBytes,
    otherRowsUnsafe: () => [...readRows()].filter((row) => typeof decodeExpiryRow(row) === "string"),
    countsUnsafe: () =>
      Array.from(Map.groupBy(readKeys(), ({ leaseId }) => leaseId), ([lease, keys]) => [lease, keys.length] as const),
    findUnsafe: (key, revision) => readKeys().find((found) => found.key === key && found.revision === revision),
    pageUnsafe: (lease, from) =>
      readKeys().filter((found) => found.leaseId === lease && comparePlaces(found, from) >= 0)
        .sort(comparePlaces).slice(0, pageKeys)
  }
}
