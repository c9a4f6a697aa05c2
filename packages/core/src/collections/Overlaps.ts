/** Refuses collections that would share keys by mistake, with distkv itself or with each other. */
import type { InvalidRequest } from "../DistKvError.ts"
import { ownPrefixes } from "../domain/indexes/Definition.ts"
import { invalid } from "../requests/Checks.ts"
import { identifyStore } from "../requests/StoreIdentity.ts"

/** A program may make a collection for each of its users. */
const maxPrefixes = 1000

const prefixesByStore = new WeakMap<object, Set<string>>()

const findOverlap = (prefix: string, others: ReadonlySet<string>): string | null => {
  const overlaps = (other: string): boolean => prefix.startsWith(other) || other.startsWith(prefix)
  // Any other last character counts as a separator.
  if (/[\p{L}\p{M}\p{N}]$/u.test(prefix)) {
    return `does not end with a separator, such as "/", so it would have the keys of ${
      JSON.stringify(`${prefix}2`)
    } too`
  }
  const own = ownPrefixes.find(overlaps)
  if (own !== undefined) return `overlaps distkv's own keys below "${own}"`
  const other = [...others].find(overlaps)
  return other === undefined ? null : `shares keys with the collection ${JSON.stringify(other)}`
}

/** Notes the prefix of a new collection of this store. The empty one selects all keys on purpose. */
export const claimPrefix = (kv: object, prefix: string): InvalidRequest | null => {
  const store = identifyStore(kv)
  const prefixes = prefixesByStore.get(store) ?? prefixesByStore.set(store, new Set()).get(store)!
  if (prefix === "" || prefixes.has(prefix)) return null
  const overlap = findOverlap(prefix, prefixes)
  if (overlap !== null) {
    return invalid(
      `the collection ${JSON.stringify(prefix)} ${overlap}. If it has records already, or you mean that, pass ` +
        "overlaps: true. Otherwise choose another prefix"
    )
  }
  if (prefixes.size < maxPrefixes) prefixes.add(prefix)
  return null
}
