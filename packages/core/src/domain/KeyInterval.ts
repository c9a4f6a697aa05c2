/** The keys from `from` (inclusive) to `to` (exclusive; null is the end), in the order of their UTF-8 bytes. */
import { compareKeys } from "./Entry.ts"

export interface KeyInterval {
  readonly from: string
  readonly to: string | null
}

/** One key alone. */
export const onlyKey = (key: string): KeyInterval => ({ from: key, to: `${key}\0` })

/** All keys that begin with a prefix. */
export const keysWith = (prefix: string): KeyInterval => ({ from: prefix, to: afterPrefix(prefix) })

export const isWithin = ({ from, to }: KeyInterval, key: string): boolean =>
  compareKeys(key, from) >= 0 && (to === null || compareKeys(key, to) < 0)

/** The keys that are in both; null if there are none. */
export const intersect = (a: KeyInterval, b: KeyInterval): KeyInterval | null => {
  const from = compareKeys(a.from, b.from) > 0 ? a.from : b.from
  const to = a.to === null || (b.to !== null && compareKeys(b.to, a.to) < 0) ? b.to : a.to
  return to === null || compareKeys(from, to) < 0 ? { from, to } : null
}

/** A prefix of all keys in an interval: the one that defines it, or the common beginning of its bounds. */
export const findStem = ({ from, to }: KeyInterval): string => {
  if (to === afterPrefix(from)) return from
  let length = 0
  while (length < from.length && from[length] === to?.[length]) length++
  return from.slice(0, length)
}

/** The first string after all that begin with the prefix; null if there is none. */
const afterPrefix = (prefix: string): string | null => {
  const characters = Array.from(prefix)
  while (characters.length > 0) {
    const last = characters.pop()!.codePointAt(0)!
    // Surrogates are not characters.
    if (last < 0x10ffff) return characters.join("") + String.fromCodePoint(last === 0xd7ff ? 0xe000 : last + 1)
  }
  return null
}
