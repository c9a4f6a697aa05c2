/** How names and numbers become segments of keys. Segments are separated by `/`. */
import { countUtf8Bytes, hashUtf16 } from "@distkv/core/internal/jobs"

/** A longer segment is hashed, so that three of them and a prefix fit into a key. */
const maxSegmentBytes = 256

/** Escapes `%` and `/`, so that a name stays one segment. */
export const escape = (name: string): string => name.replaceAll("%", "%25").replaceAll("/", "%2F")

export const unescape = (escaped: string): string => escaped.replaceAll("%2F", "/").replaceAll("%25", "%")

/**
 * The SHA-256 of a name, as a segment that no escaped name equals. It hashes UTF-16, since UTF-8 would turn all lone
 * surrogates into the same character.
 */
export const hash = (name: string): string => `%%${hashUtf16(name)}`

export const isHash = (text: string): boolean => /^%%[\w-]{43}$/.test(text)

/** A segment for any name: escaped, or hashed if it is too long or malformed. Different names get different ones. */
export const segment = (name: string): string => {
  const escaped = escape(name)
  const fits = 3 * escaped.length <= maxSegmentBytes || countUtf8Bytes(escaped) <= maxSegmentBytes
  return fits && escaped.isWellFormed() ? escaped : hash(name)
}
