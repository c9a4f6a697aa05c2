/** Finds collections that share keys by mistake, with distkv itself or with each other. */
import { ownPrefixes } from "../domain/indexes/Definition.ts"
import { identifyStore } from "../requests/StoreIdentity.ts"

/** A program may make a collection for each of its users. */
const maxPrefixes = 1000
const maxWarnings = 10

interface Known {
  readonly prefixes: Set<string>
  /** The prefixes that a warning has told the user to change. */
  readonly warned: Set<string>
}

const knownByStore = new WeakMap<object, Known>()

/** Any other last character counts as a separator. The empty prefix selects all keys on purpose. */
const endsWithinName = (prefix: string): boolean => /[\p{L}\p{M}\p{N}]$/u.test(prefix)

type Overlap = readonly [prefixToChange: string, warning: string]

const findOwnOverlap = (prefix: string): Overlap | null => {
  const own = ownPrefixes.find((one) => prefix.startsWith(one) || (prefix !== "" && one.startsWith(prefix)))
  return own === undefined ? null : [
    prefix,
    `the collection ${JSON.stringify(prefix)} overlaps distkv's own keys below "${own}", so it may list or ` +
    "overwrite them: choose another prefix"
  ]
}

const findOtherOverlap = (prefix: string, { prefixes, warned }: Known): Overlap | null => {
  for (const other of prefixes) {
    const [outer, inner] = other.length < prefix.length ? [other, prefix] : [prefix, other]
    if (!inner.startsWith(outer) || !endsWithinName(outer) || warned.has(outer)) continue
    return [
      outer,
      `the collection ${JSON.stringify(outer)} also contains the keys of the collection ${JSON.stringify(inner)}: ` +
      'end each prefix with a separator, such as "/". That changes the keys, so move any stored records'
    ]
  }
  return null
}

/** Notes a new collection of this store. Returns a warning at most once for each prefix that should change. */
export const noteCollection = (kv: object, prefix: string): string | null => {
  const store = identifyStore(kv)
  const known = knownByStore.get(store) ?? { prefixes: new Set(), warned: new Set() }
  knownByStore.set(store, known)
  const { prefixes, warned } = known
  if (prefixes.has(prefix) || warned.has(prefix) || warned.size >= maxWarnings) return null
  const overlap = findOwnOverlap(prefix) ?? findOtherOverlap(prefix, known)
  if (prefixes.size < maxPrefixes) prefixes.add(prefix)
  if (overlap === null) return null
  warned.add(overlap[0])
  return overlap[1]
}
