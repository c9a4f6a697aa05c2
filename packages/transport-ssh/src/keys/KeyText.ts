/**
 * The text of key files, which OpenSSH reads byte by byte: only a line feed ends a line, only a blank or a tab ends a
 * word, and the comment after the key may have any encoding.
 */
import { decodeFile, findEncoding } from "@distkv/files/text"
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

/** A file in UTF-16 as UTF-8. Any other keeps its bytes, since its comments may have an older encoding. */
export const toUtf8 = (content: Buffer): Buffer =>
  findEncoding(content) === "utf-8" ? content : Buffer.from(decodeFile(content))
