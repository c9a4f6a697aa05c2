import { parseDouble, parseInt64 } from "./Numbers.ts"
import { double, map, nullArray, push, type Reply, ReplyError, set, status, verbatim } from "./Reply.ts"

export interface ParsedReply {
  readonly reply: Reply
  /** The offset after the reply. */
  readonly end: number
}

const maxDepth = 200

const refuse = (): never => {
  throw new ReplyError("ERR The server's answer is not in Redis' protocol")
}

const parseLength = (line: string): number => /^\d{1,10}$/.test(line) ? Number(line) : refuse()

const parseLine = (type: string, line: string): Reply => {
  if (type === "+") return status(line)
  if (type === "-") return new ReplyError(line)
  if (type === ":") return parseInt64(line) ?? refuse()
  if (type === ",") return double(parseDouble(line) ?? NaN)
  if (type === "#") return line === "t"
  if (type === "(") return { kind: "bigNumber", text: line }
  if (type === "*") return nullArray
  return type === "_" || type === "$" ? null : refuse()
}

/** Reads a server's reply in RESP 2 or 3. Returns undefined if it is incomplete, and throws if it is malformed. */
export const parseReply = (buffer: Buffer, offset: number, depth: number = 0): ParsedReply | undefined => {
  if (depth > maxDepth) refuse()
  const lineEnd = buffer.indexOf("\r\n", offset)
  if (lineEnd < 0) return undefined
  const type = String.fromCharCode(buffer[offset]!)
  const line = buffer.toString("latin1", offset + 1, lineEnd)
  let end = lineEnd + 2
  if (line === "-1" || !"$=*%~>".includes(type)) return { reply: parseLine(type, line), end }
  const length = parseLength(line)
  if (type === "$" || type === "=") {
    if (end + length + 2 > buffer.length) return undefined
    const text = buffer.toString("latin1", end, end + length)
    return { reply: type === "$" ? text : verbatim(text.slice(4)), end: end + length + 2 }
  }
  const items: Array<Reply> = []
  while (items.length < (type === "%" ? 2 * length : length)) {
    const item = parseReply(buffer, end, depth + 1)
    if (item === undefined) return undefined
    items.push(item.reply)
    end = item.end
  }
  return { reply: type === "%" ? map(items) : type === "~" ? set(items) : type === ">" ? push(items) : items, end }
}
