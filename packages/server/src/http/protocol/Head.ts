/**
 * The heads of answers as text. `writeHead` checks every name and value with several regular expressions, which is a
 * large part of the cost of a short answer. So for a success on a connection that stays open, the head is built here.
 * The headers that Node adds (`Date`, `Connection`, `Keep-Alive`) are copied once a second from a head that Node wrote.
 * If that head does not have the expected form, Node writes all heads.
 *
 * The text goes into `_header`, an undocumented field of `ServerResponse`. In a Node without it, answers are slower but
 * correct. Node does not check these headers, so they must not contain text from callers.
 */
import type { ServerResponse } from "node:http"

/**
 * Lines `Name: value`, each with CRLF. Values are constants, numbers and ids, which cannot contain the end of a line.
 * Text from callers must not be used.
 */
export type HeaderLines = string

const endOfLine = "\r\n"

/** Alternating names and values, the form that `writeHead` handles fastest. */
export const pairsOf = (lines: HeaderLines): Array<string> =>
  lines.split(endOfLine).slice(0, -1).flatMap((line) => {
    const colon = line.indexOf(": ")
    return [line.slice(0, colon), line.slice(colon + 2)]
  })

const ok = "HTTP/1.1 200 OK\r\n"

/** An undocumented field in which Node keeps the head until the body is written. */
interface LaidOut {
  _header?: unknown
}

/**
 * True if Node would keep the connection open. It closes one whose client expects `100 Continue` but gets an answer,
 * because the body may follow or not.
 */
const staysOpen = ({ req, shouldKeepAlive }: ServerResponse): boolean =>
  shouldKeepAlive && req.headers.expect === undefined

/** The successes of one server. */
export class Heads {
  /** The end of each head in this second; undefined if Node has to write the next head. */
  #rest: string | undefined
  #second = 0
  readonly #nowMs: () => number

  /** `nowMs` is the wall clock. */
  constructor(nowMs = Date.now) {
    this.#nowMs = nowMs
  }

  /** Writes the head of an answer with status 200. The lines must include `Content-Length`. */
  writeOk(response: ServerResponse, lines: HeaderLines): void {
    const second = Math.floor(this.#nowMs() / 1000)
    if (second === this.#second && this.#rest !== undefined && staysOpen(response)) {
      ;(response as LaidOut)._header = ok + lines + this.#rest
      return
    }
    response.writeHead(200, pairsOf(lines))
    const head = (response as LaidOut)._header
    if (!response.shouldKeepAlive || typeof head !== "string" || !head.startsWith(ok + lines)) return
    this.#rest = head.slice(ok.length + lines.length)
    this.#second = second
  }
}
