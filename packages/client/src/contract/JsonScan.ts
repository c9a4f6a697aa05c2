/**
 * Checks the syntax, depth and size of JSON in one pass over its bytes, without allocating.
 *
 * Parsing and decoding take time for each value, and a node sends no heartbeat meanwhile. So a server scans a body
 * first. The scan also names the position of a syntax error, which `JSON.parse` often omits.
 */
import { InvalidRequest } from "@distkv/core/internal/contract"
import { Result } from "effect"

export interface JsonLimits {
  /** The most arrays and objects inside each other, up to 32. */
  readonly depth: number
  /** The most values. Arrays and objects count, the names of fields do not. */
  readonly values: number
}

const code = (character: string): number => character.charCodeAt(0)

const quote = code('"')
const backslash = code("\\")
const comma = code(",")
const colon = code(":")
const openArray = code("[")
const closeArray = code("]")
const openObject = code("{")
const closeObject = code("}")
const newline = code("\n")
const minus = code("-")
const zero = code("0")

/** The kinds of the open containers are the bits of one integer. */
const maxDepth = 32

/** Room for a key with every byte escaped. Errors of decoders repeat the name of an unknown field. */
const maxNameBytes = 8192

/** The byte at an index; -1 after the end. */
const peek = (bytes: Uint8Array, at: number): number => at < bytes.length ? bytes[at]! : -1

const makeTable = (characters: string): Uint8Array =>
  Uint8Array.from({ length: 256 }, (_, byte) => Number(characters.includes(String.fromCharCode(byte))))

const spaces = makeTable(" \t\r\n")
const digits = makeTable("0123456789")
const hexDigits = makeTable("0123456789abcdefABCDEF")
const escapes = makeTable('"\\/bfnrt')
const unescaped = makeTable('"\\').map((isSpecial, byte) => Number(isSpecial === 0 && byte >= 0x20))

const skipAll = (table: Uint8Array, bytes: Uint8Array, from: number): number => {
  let at = from
  while (at < bytes.length && table[bytes[at]!] === 1) at++
  return at
}

// Each of the following functions returns the index after its token, or `~index` of the byte that does not fit.

const skipString = (bytes: Uint8Array, from: number): number => {
  for (let at = from + 1; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (unescaped[byte] === 1) continue
    if (byte === quote) return at + 1
    if (byte !== backslash) return ~at
    if (escapes[peek(bytes, ++at)] === 1) continue
    if (peek(bytes, at) !== code("u")) return ~at
    for (let count = 0; count < 4; count++) if (hexDigits[peek(bytes, ++at)] !== 1) return ~at
  }
  return ~bytes.length
}

const skipDigits = (bytes: Uint8Array, from: number): number => {
  const end = skipAll(digits, bytes, from)
  return end === from ? ~from : end
}

const skipNumber = (bytes: Uint8Array, from: number): number => {
  let at = peek(bytes, from) === minus ? from + 1 : from
  at = peek(bytes, at) === zero ? at + 1 : skipDigits(bytes, at)
  if (at >= 0 && peek(bytes, at) === code(".")) at = skipDigits(bytes, at + 1)
  if (at < 0 || (peek(bytes, at) !== code("e") && peek(bytes, at) !== code("E"))) return at
  const sign = peek(bytes, at + 1)
  return skipDigits(bytes, sign === minus || sign === code("+") ? at + 2 : at + 1)
}

const skipWord = (bytes: Uint8Array, from: number, word: string): number => {
  for (let at = 0; at < word.length; at++) if (peek(bytes, from + at) !== word.charCodeAt(at)) return ~from
  return from + word.length
}

const skipScalar = (bytes: Uint8Array, from: number): number => {
  const first = peek(bytes, from)
  if (first === quote) return skipString(bytes, from)
  if (first === minus || digits[first] === 1) return skipNumber(bytes, from)
  return skipWord(bytes, from, first === code("t") ? "true" : first === code("f") ? "false" : "null")
}

/** `TextDecoder` drops a byte order mark, so one is allowed. */
const skipMark = (bytes: Uint8Array): number => bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0

const syntaxError = (bytes: Uint8Array, at: number, expected: string): InvalidRequest => {
  let line = 1
  let column = 1
  for (let before = skipMark(bytes); before < at; before++) {
    if (bytes[before] === newline) {
      line++
      column = 1
    } else if ((bytes[before]! & 0xc0) !== 0x80) column++
  }
  const found = at < bytes.length ? "" : ", but the text ends"
  return new InvalidRequest({ message: `invalid JSON at line ${line}, column ${column}: expected ${expected}${found}` })
}

const inString = "a closing quote, a printable character or a valid escape"

const scalarError = (bytes: Uint8Array, from: number, at: number): InvalidRequest =>
  syntaxError(bytes, at, at === from ? "a value" : bytes[from] === quote ? inString : "a digit")

const longName = (): InvalidRequest =>
  new InvalidRequest({ message: `the JSON has a name of more than ${maxNameBytes} bytes`, tooLarge: true })

/** Undefined if the bytes are JSON within the limits. It does not check that they are UTF-8. */
export const scanJson = (bytes: Uint8Array, limits: JsonLimits): InvalidRequest | undefined => {
  const deepest = Math.min(limits.depth, maxDepth)
  let at = skipAll(spaces, bytes, skipMark(bytes))
  let values = 0
  let depth = 0
  // One bit for each open container, set for an object. The lowest bit is the innermost.
  let objects = 0
  while (true) {
    if ((objects & 1) === 1) {
      if (peek(bytes, at) !== quote) return syntaxError(bytes, at, "a name in double quotes")
      const end = skipString(bytes, at)
      if (end < 0) return syntaxError(bytes, ~end, inString)
      if (end - at > maxNameBytes) return longName()
      at = skipAll(spaces, bytes, end)
      if (peek(bytes, at) !== colon) return syntaxError(bytes, at, "a colon")
      at = skipAll(spaces, bytes, at + 1)
    }
    if (++values > limits.values) {
      return new InvalidRequest({ message: `the JSON has more than ${limits.values} values; send fewer in one call` })
    }
    const first = peek(bytes, at)
    if (first === openArray || first === openObject) {
      if (++depth > deepest) return new InvalidRequest({ message: `the JSON is nested deeper than ${deepest} levels` })
      objects = (objects << 1) | Number(first === openObject)
      at = skipAll(spaces, bytes, at + 1)
      if (peek(bytes, at) !== (first === openObject ? closeObject : closeArray)) continue
    } else {
      const end = skipScalar(bytes, at)
      if (end < 0) return scalarError(bytes, at, ~end)
      at = skipAll(spaces, bytes, end)
    }
    while (depth > 0 && peek(bytes, at) === ((objects & 1) === 1 ? closeObject : closeArray)) {
      depth--
      objects >>>= 1
      at = skipAll(spaces, bytes, at + 1)
    }
    if (depth === 0) return at === bytes.length ? undefined : syntaxError(bytes, at, "nothing after the value")
    if (peek(bytes, at) !== comma) return syntaxError(bytes, at, (objects & 1) === 1 ? "a comma or }" : "a comma or ]")
    at = skipAll(spaces, bytes, at + 1)
  }
}

/** `JSON.parse`, with the position of a syntax error. It has no limits, so a server must scan the text first. */
export const parseJson = (text: string): Result.Result<unknown, InvalidRequest> =>
  Result.try({
    try: (): unknown => JSON.parse(text),
    catch: () =>
      scanJson(Buffer.from(text), { depth: maxDepth, values: Infinity }) ??
        // Only the scan allows a byte order mark.
        syntaxError(Buffer.from(text), 0, "a value")
  })
