/** Encodes values for JSON, and decodes them. */
import { Result } from "effect"
import { Base64 } from "effect/encoding"

/**
 * Node keeps a string of a million characters or more outside the heap, where only a full garbage collection frees it.
 * A flood of large reads would gather hundreds of them. A multiple of three, so that the parts need no padding.
 */
const partBytes = 3 * 128 * 1024

export const toBase64 = (value: Uint8Array): string => {
  if (typeof Buffer === "undefined") return Base64.encode(value)
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  let text = ""
  for (let at = 0; at < bytes.length; at += partBytes) text += bytes.toString("base64", at, at + partBytes)
  return text
}

/** Returns bytes with a buffer of their own, or null if the text is not base64. */
export const fromBase64 = (text: string): Uint8Array | null => {
  const bytes = typeof Buffer === "undefined" ? null : Buffer.from(text, "base64")
  // Node's decoder is much faster, but skips invalid characters.
  return bytes !== null && toBase64(bytes) === text ? new Uint8Array(bytes) : Result.getOrNull(Base64.decode(text))
}
