/**
 * Mends the header `:authority` of requests. etcd's Go client sends `http://host:port` in it for the calls of one
 * endpoint (up to 3.4), or `#initially=[…]` for all calls (3.5.0). etcd does not look at it, but Node resets such a
 * stream, and has no option against that.
 */

/** HPACK's Huffman code is canonical (RFC 7541, appendix B). These are its symbols of 5 to 13 bits, by length. */
const symbolsByLength = [
  "012aceiost",
  " %-./3456789=A_bdfghlmnpru",
  ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
  "&*,;XZ",
  "",
  '!"()?',
  "'+|",
  "#>",
  "\0$@[]~"
]

/** By the code, with a set bit before it. */
const symbols = new Map<number, string>()
symbolsByLength.reduce((first, ofLength, place) => {
  for (let i = 0; i < ofLength.length; i++) symbols.set(2 ** (5 + place) + first + i, ofLength[i]!)
  return 2 * (first + ofLength.length)
}, 0)

/** Stops at a longer symbol, which no address has. */
const decodeHuffman = (bytes: Uint8Array): string => {
  let [text, code] = ["", 1]
  for (let bit = 0; bit < 8 * bytes.length && code < 2 ** 13; bit++) {
    code = code << 1 | bytes[bit >> 3]! >> 7 - (bit & 7) & 1
    const symbol = symbols.get(code)
    if (symbol !== undefined) [text, code] = [text + symbol, 1]
  }
  return text
}

/** The place of `:authority` in HPACK's static table. */
const authorityIndex = 1

/**
 * It is no larger than the authority that it replaces. So Node's table of headers never drops an entry before the
 * client's does, and their indexes agree.
 */
const replacement = Buffer.from([1, "-".charCodeAt(0)])

/** The block of headers with a valid authority. The same object if nothing was wrong, or if it is malformed. */
export const mendAuthority = (block: Buffer): Buffer => {
  let at = 0
  const readInteger = (prefixBits: number): number => {
    const most = 2 ** prefixBits - 1
    let value = block[at++]! & most
    if (value < most) return value
    for (let factor = 1; at < block.length; factor *= 128) {
      value += (block[at]! & 127) * factor
      if (block[at++]! < 128) break
    }
    return value
  }
  const skipString = (): Buffer => {
    const length = readInteger(7)
    return block.subarray(at, at += length)
  }
  while (at < block.length) {
    const kind = block[at]!
    // An indexed header, or a new size of the table.
    if (kind >= 0x80 || kind >> 5 === 1) {
      readInteger(kind >= 0x80 ? 7 : 5)
      continue
    }
    const index = readInteger(kind >= 0x40 ? 6 : 4)
    if (index === 0) skipString()
    const start = at
    const value = skipString()
    if (index !== authorityIndex || !(at <= block.length)) continue
    const isValid = !/[/#]/.test(block[start]! >= 0x80 ? decodeHuffman(value) : value.toString("latin1"))
    return isValid ? block : Buffer.concat([block.subarray(0, start), replacement, block.subarray(at)])
  }
  return block
}
