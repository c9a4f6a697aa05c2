/**
 * Reads and writes the parts of records and messages: integers little-endian, text as UTF-8.
 *
 * Everything here is plain synchronous code on plain `Uint8Array`s, because it runs for every command and every entry.
 */
import { Buffer, isUtf8 } from "node:buffer"

const twoTo32 = 2 ** 32

/**
 * Fresh bytes with undefined content: the caller writes all of them. Small ones share a slab, which makes them several
 * times cheaper than `new Uint8Array(size)`.
 */
export const allocate = (size: number): Uint8Array => {
  if (size > largestInSlab) return new Uint8Array(Buffer.allocUnsafeSlow(size).buffer)
  if (slabUsed + size > slabBytes) {
    slab = Buffer.allocUnsafeSlow(slabBytes).buffer
    slabUsed = 0
  }
  const bytes = new Uint8Array(slab, slabUsed, size)
  slabUsed = (slabUsed + size + 7) & ~7
  return bytes
}

const slabBytes = 64 * 1024
const largestInSlab = slabBytes / 8
let slab = new ArrayBuffer(0)
let slabUsed = slabBytes

/** A plain `Uint8Array` over the same memory; `bytes` may be any view. */
export const viewOf = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from)

/** A plain copy that keeps no other memory alive. */
export const copyOf = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  Uint8Array.prototype.slice.call(bytes, from, to)

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)

/** Compares byte by byte; negative, zero or positive. */
export const compareBytes = (a: Uint8Array, b: Uint8Array): number => Buffer.compare(a, b)

export const putU16 = (bytes: Uint8Array, at: number, value: number): number => {
  bytes[at] = value
  bytes[at + 1] = value >>> 8
  return at + 2
}

export const putU32 = (bytes: Uint8Array, at: number, value: number): number => {
  bytes[at] = value
  bytes[at + 1] = value >>> 8
  bytes[at + 2] = value >>> 16
  bytes[at + 3] = value >>> 24
  return at + 4
}

/** Writes an integer from 0 to 2^53 - 1. Throws `RangeError` for anything else, which is a bug. */
export const putU64 = (bytes: Uint8Array, at: number, value: number): number => {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not an integer from 0 to 2^53 - 1: ${value}`)
  putU32(bytes, at, value)
  putU32(bytes, at + 4, Math.floor(value / twoTo32))
  return at + 8
}

/** Copies `source` to `at`. */
export const putBytes = (bytes: Uint8Array, at: number, source: Uint8Array): number => {
  bytes.set(source, at)
  return at + source.length
}

/** Writes `text`. `length` is its length in UTF-8, as `utf8Length` returns it. */
export const putText = (bytes: Uint8Array, at: number, text: string, length: number): number => {
  const end = at + length
  if (text.length === length && length <= 48) {
    // As many bytes as code units means ASCII. For a short text, a loop is cheaper than a call into the runtime.
    for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i)
    return end
  }
  bufferOf(bytes).write(text, at, length, "utf8")
  return end
}

/** A well-formed string as UTF-8, in bytes from `allocate`. */
export const encodeText = (text: string): Uint8Array => {
  const bytes = allocate(utf8Length(text))
  putText(bytes, 0, text, bytes.length)
  return bytes
}

/** The length of a well-formed string in UTF-8. */
export const utf8Length = (text: string): number => {
  const { length } = text
  if (length > 48) return Buffer.byteLength(text, "utf8")
  // Short texts are mostly ASCII, and a loop over one is cheaper than a call into the runtime.
  for (let i = 0; i < length; i++) {
    if (text.charCodeAt(i) > 127) return Buffer.byteLength(text, "utf8")
  }
  return length
}

export const getU16 = (bytes: Uint8Array, at: number): number => byteAt(bytes, at) | (byteAt(bytes, at + 1) << 8)

export const getU32 = (bytes: Uint8Array, at: number): number =>
  (byteAt(bytes, at) | (byteAt(bytes, at + 1) << 8) | (byteAt(bytes, at + 2) << 16) | (byteAt(bytes, at + 3) << 24)) >>>
  0

/** Reads a u64. A value above 2^53 - 1 is not exact, but still above it, so that callers can refuse it. */
export const getU64 = (bytes: Uint8Array, at: number): number => {
  const high = getU32(bytes, at + 4)
  // The product would make even a small number a double, and give the objects that hold it another layout.
  return high === 0 ? getU32(bytes, at) : getU32(bytes, at) + high * twoTo32
}

// Callers have checked the length; the fallback only satisfies the compiler.
const byteAt = (bytes: Uint8Array, at: number): number => bytes[at] ?? 0

// `toString` of a buffer calls this function. It takes any array of bytes, so no buffer has to be made for each key.
const { utf8Slice } = Buffer.prototype as unknown as {
  readonly utf8Slice: (this: Uint8Array, from: number, to: number) => string
}

/** The text from `from` to `to`; null if it is not valid UTF-8. A byte order mark is kept as a character. */
export const getText = (bytes: Uint8Array, from: number, to: number): string | null => {
  const text = utf8Slice.call(bytes, from, to)
  // Decoding replaces invalid bytes with U+FFFD, so only a text that contains one needs a second check.
  return text.includes("\ufffd") && !isUtf8(viewOf(bytes, from, to)) ? null : text
}
