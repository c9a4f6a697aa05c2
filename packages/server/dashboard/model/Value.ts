/** Values as text, JSON or hexadecimal bytes. Converting there and back never changes a byte. */
import { size, visible } from "./Format.ts"

export type Bytes = Uint8Array<ArrayBuffer>
export type Format = "Text" | "JSON" | "Bytes"
export const formats: ReadonlyArray<Format> = ["Text", "JSON", "Bytes"]

export const fromBase64 = (text: string): Bytes => {
  const binary = atob(text)
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}

/** Null if the bytes are not UTF-8, or contain control characters. `isCut` allows an incomplete last character. */
export const textOf = (bytes: Bytes, isCut = false): string | null => {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut })
    return /[^\P{Cc}\t\r\n]/u.test(text) ? null : text
  } catch {
    return null
  }
}

/** Why the text is not JSON, or null. */
export const jsonFlaw = (text: string): string | null => {
  try {
    JSON.parse(text)
    return null
  } catch (error) {
    return (error as SyntaxError).message
  }
}

/** The best format to show a value in. */
export const formatOf = (text: string | null): Format =>
  text === null ? "Bytes" : /^\s*[[{]/.test(text) && jsonFlaw(text) === null ? "JSON" : "Text"

/** Splits valid JSON into tokens and indents them. Parsing it would round large numbers and drop repeated names. */
export const indentedTokens = (json: string): ReadonlyArray<string> => {
  let depth = 0
  const newLine = () => `\n${"  ".repeat(Math.min(depth, 32))}`
  return (json.match(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g) ?? []).map((token) => {
    if (token === "{" || token === "[") depth++
    if (token === "{" || token === "[" || token === ",") return token + newLine()
    if (token !== "}" && token !== "]") return token === ":" ? ": " : token
    depth--
    return newLine() + token
  })
}

const pairs = (bytes: Bytes): string => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ")

const rowsOf = (bytes: Bytes): ReadonlyArray<Bytes> =>
  Array.from({ length: Math.ceil(bytes.length / 16) }, (_, row) => bytes.subarray(row * 16, row * 16 + 16))

export const hexDump = (bytes: Bytes): string =>
  rowsOf(bytes).map((row, i) => {
    const letters = String.fromCharCode(...row).replace(/[^ -~]/g, ".")
    return `${(i * 16).toString(16).padStart(6, "0")}  ${pairs(row).padEnd(47)}  ${letters}`
  }).join("\n")

/** The beginning of a value, on one line. */
export const preview = (base64: string): string => {
  if (base64 === "") return "(empty)"
  const isCut = base64.length > 160
  const head = fromBase64(base64.slice(0, 160))
  const text = textOf(head, isCut)
  if (text !== null) return visible(text.replace(/\s+/g, " ").trim()) + (isCut ? "…" : "")
  const length = base64.length * 3 / 4 - (base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0)
  return `${pairs(head.subarray(0, 12))}${length > 12 ? " …" : ""} (${size(length)})`
}

/** A value in a text area, where every line ends with LF. `newline` is what a line ends with in the store. */
export interface Editable {
  readonly format: Format
  readonly text: string
  readonly newline: "\n" | "\r\n"
}

/** Falls back to bytes if a text area would change the value: if it is binary, or mixes line endings. */
export const toEditable = (bytes: Bytes, wanted?: Format): Editable => {
  const original = textOf(bytes)
  if (original !== null && wanted !== "Bytes") {
    const newline = original.includes("\r\n") ? "\r\n" : "\n"
    const text = original.replace(/\r\n?/g, "\n")
    if (text.replaceAll("\n", newline) === original) return { format: wanted ?? formatOf(text), text, newline }
  }
  return { format: "Bytes", text: rowsOf(bytes).map(pairs).join("\n"), newline: "\n" }
}

/** Throws if the text is not valid in its format. */
export const fromEditable = ({ format, newline, text }: Editable): Bytes => {
  if (format === "Bytes") {
    const wrong = text.split(/\s+/).find((word) => word.length % 2 === 1 || /[^0-9a-f]/i.test(word))
    if (wrong !== undefined) {
      throw new Error(`"${wrong.slice(0, 20)}" is not bytes: write two hex digits for each, like 00 ff`)
    }
    return Uint8Array.from(text.match(/\S\S/g) ?? [], (pair) => Number.parseInt(pair, 16))
  }
  const flaw = format === "JSON" ? jsonFlaw(text) : null
  if (flaw !== null) throw new Error(`this is not JSON: ${flaw}. Correct it, or save it as text`)
  if (!text.isWellFormed()) {
    throw new Error("the text contains half of a character, which UTF-8 cannot store: remove it")
  }
  return new TextEncoder().encode(text.replaceAll("\n", newline))
}
