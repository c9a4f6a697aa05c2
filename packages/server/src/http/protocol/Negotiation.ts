/** Chooses the representation of an entry by the `Accept` header (RFC 9110 §12.5.1). */

/** Splits a list, or the parameters of an element, outside of quoted strings. */
const split = (text: string, separator: "," | ";"): ReadonlyArray<string> => {
  if (!text.includes('"')) return text.split(separator)
  const parts: Array<string> = []
  let from = 0
  let quoted = false
  for (let i = 0; i < text.length; i++) {
    const char = text[i]
    if (quoted && char === "\\") i++
    else if (char === '"') quoted = !quoted
    else if (char === separator && !quoted) {
      parts.push(text.slice(from, i))
      from = i + 1
    }
  }
  parts.push(text.slice(from))
  return parts
}

/** Finds the most specific media range that matches a type. Its weight counts. */
const weightOf = (ranges: ReadonlyArray<Range>, type: string): Range => {
  const any = `${type.slice(0, type.indexOf("/"))}/*`
  let best: Range = { type: "", closeness: 0, weight: 0 }
  for (const range of ranges) {
    const fits = range.type === type || range.type === any || range.type === "*/*"
    if (fits && range.closeness > best.closeness) best = range
  }
  return best
}

interface Range {
  readonly type: string
  /** How specific the range is, from all types (1) to exactly one type (4). */
  readonly closeness: number
  readonly weight: number
}

const rangeOf = (text: string): Range => {
  const [type = "", ...parameters] = split(text, ";").map((part) => part.trim().toLowerCase())
  const quality = parameters.find((parameter) => parameter.startsWith("q="))
  const plain = parameters.every((parameter) => parameter === "" || parameter === quality)
  return {
    type,
    closeness: type === "*/*" ? 1 : type.endsWith("/*") ? 2 : plain ? 4 : 3,
    // A malformed weight is ignored.
    weight: quality !== undefined && /^q=(?:0(?:\.[0-9]{0,3})?|1(?:\.0{0,3})?)$/.test(quality)
      ? Number(quality.slice(2))
      : 1
  }
}

/**
 * True if the caller prefers this type of stream. It must be named explicitly. With equal weights, JSON wins if it is
 * named too: generated clients name every type of the OpenAPI document.
 */
const wantsStream = (type: string) => (accept: string | undefined): boolean => {
  if (accept === undefined || !accept.toLowerCase().includes(type)) return false
  const ranges = split(accept, ",").map(rangeOf)
  const stream = weightOf(ranges, type)
  const json = weightOf(ranges, "application/json")
  return stream.closeness > 2 &&
    (stream.weight > json.weight || (stream.weight > 0 && stream.weight === json.weight && json.closeness <= 2))
}

export const wantsLines = wantsStream("application/x-ndjson")
export const wantsEvents = wantsStream("text/event-stream")

const parse = (accept: string): boolean => {
  const ranges = split(accept, ",").map(rangeOf)
  const json = weightOf(ranges, "application/json")
  const bytes = weightOf(ranges, "application/octet-stream")
  // With equal weights, JSON must be named explicitly. Wildcards stand for the bytes.
  return json.weight > bytes.weight || (json.weight > 0 && json.weight === bytes.weight && json.closeness > 2)
}

/** The last header. Most callers send the same one repeatedly. */
let last = { accept: "*/*", json: false }

/** True if the caller prefers the JSON entry to the bytes of the value. */
export const wantsJson = (accept: string | undefined): boolean => {
  if (accept === undefined) return false
  if (accept !== last.accept) last = { accept, json: parse(accept) }
  return last.json
}
