/** Compares an index of expiring keys with the rows that it was derived from, without keeping them in memory. */
import type { LeaseId } from "../../domain/Lease.ts"
import type { ExpiryIndex } from "../../ports/ExpiryIndex.ts"
import { decodeExpiryRow } from "./ExpiryRows.ts"
import { comparePlaces, firstPlace, stepPast } from "./Places.ts"

const countListed = (index: ExpiryIndex, lease: LeaseId | null): number => {
  let count = 0
  for (let page = index.pageUnsafe(lease, firstPlace); page.length > 0;) {
    count += page.length
    page = index.pageUnsafe(lease, stepPast(page.at(-1)!))
  }
  return count
}

export const countRows = (rows: Iterable<Uint8Array>): number => {
  let count = 0
  for (const _ of rows) count++
  return count
}

/** Returns the first difference; null if there is none. Throws `StorageFailed`. */
export const checkExpiryIndex = (index: ExpiryIndex, rows: Iterable<Uint8Array>): string | null => {
  const counts = new Map<LeaseId | null, number>()
  let others = 0
  for (const row of rows) {
    const expiring = decodeExpiryRow(row)
    if (typeof expiring === "string") {
      others++
      continue
    }
    const { key, leaseId, revision } = expiring
    const found = index.findUnsafe(key, revision)
    if (found === undefined || comparePlaces(found, expiring) !== 0) return `it lacks the key ${JSON.stringify(key)}`
    counts.set(leaseId, (counts.get(leaseId) ?? 0) + 1)
  }
  for (const [lease, count] of index.countsUnsafe()) {
    if (count !== counts.get(lease) || count !== countListed(index, lease)) {
      return `it has a wrong number of keys with ${lease === null ? "a time to live" : `the lease ${lease}`}`
    }
    counts.delete(lease)
  }
  if (counts.size > 0) return "it does not count all keys"
  return countRows(index.otherRowsUnsafe()) === others ? null : "it has a wrong number of other rows"
}
