import type { Bytes } from "./Bytes.ts"

/** A word may end in a quoted part, which a space or the end of the line must follow. */
const word = /([^ \t\r"']*)(?:"((?:\\.|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')?(?:[ \t\r]+|$)/sy

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" }

const unescape = (quoted: Bytes): Bytes =>
  quoted.replace(
    /\\(x[\da-fA-F]{2}|.)/gs,
    (_, code: string) => code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : escapes[code] ?? code
  )

/** Splits a command that was typed by hand, such as `SET a "b c"`. Returns undefined if its quotes are unbalanced. */
export const splitInline = (line: Bytes): Array<Bytes> | undefined => {
  const words: Array<Bytes> = []
  word.lastIndex = line.search(/[^ \t\r]|$/)
  while (word.lastIndex < line.length) {
    const found = word.exec(line)
    if (found === null) return undefined
    const [, bare = "", double = "", single = ""] = found
    words.push(bare + unescape(double) + single.replaceAll("\\'", "'"))
  }
  return words
}
