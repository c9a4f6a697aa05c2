/**
 * The text of key files, which OpenSSH reads byte by byte: only a line feed ends a line, only a blank or a tab ends a
 * word, and the comment after the key may have any encoding.
 */
import { isUtf8 } from "node:buffer"

const lineFeed = 0x0a

/** The file's lines, including their line feeds. */
export const splitLines = (file: Uint8Array): ReadonlyArray<Buffer> => {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  const lines: Array<Buffer> = []
  for (let from = 0; from < bytes.length;) {
    const end = bytes.indexOf(lineFeed, from)
    const next = end < 0 ? bytes.length : end + 1
    lines.push(bytes.subarray(from, next))
    from = next
  }
  return lines
}

/** Decodes text for reading only: older encodings with one byte per character are read as Latin-1. */
export const decodeText = (bytes: Uint8Array): string => Buffer.from(bytes).toString(isUtf8(bytes) ? "utf8" : "latin1")

/**
 * The first bytes of a text in encodings with several bytes per character: a byte order mark, or a first character in
 * ASCII.
 */
const beginnings: ReadonlyArray<readonly [encoding: string, begins: (bytes: Uint8Array) => boolean]> = [
  ["UTF-32", ([a, b, c, d]) => a === 0xff && b === 0xfe && c === 0 && d === 0],
  ["UTF-32", ([a, b, c, d]) => a === 0 && b === 0 && c === 0xfe && d === 0xff],
  ["UTF-16", ([a, b]) => (a === 0xff && b === 0xfe) || (a === 0xfe && b === 0xff)],
  ["UTF-16", ([a = 0, b]) => (a > 0 && a < 0x80 && b === 0) || (a === 0 && b !== undefined && b > 0 && b < 0x80)]
]

/** The reason why a file's encoding is not supported, if its ASCII characters are not single bytes; otherwise null. */
export const unreadableEncoding = (bytes: Uint8Array): string | null => {
  const encoding = beginnings.find(([, begins]) => begins(bytes))?.[0]
  return encoding === undefined ? null : `the file is in ${encoding}; save it as UTF-8`
}
