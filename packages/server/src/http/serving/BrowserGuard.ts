/**
 * Refuses requests of web pages where rights come from the connection: on loopback, through an SSH tunnel, and with a
 * client certificate, which a browser sends by itself. A page cannot know a token, so requests with one need no checks.
 *
 * A page in the operator's browser can reach the loopback address too: through a host name that resolves to it (then
 * `Host` is foreign), or from another origin (then `Origin` or `Sec-Fetch-Site` says so).
 */
import { Forbidden, InvalidRequest } from "@distkv/core"
import { isLoopback } from "@distkv/core/internal"
import type { IncomingMessage } from "node:http"
import type { Source } from "../../access/Caller.ts"

/** The host of `host[:port]`, normalized. Undefined if the text has another form. */
const hostOf = (authority: string): string | undefined => {
  const host = /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(?::[0-9]{1,5})?$/.exec(authority.toLowerCase())?.[1]
  // An IPv6 address can be written in several ways.
  return host?.startsWith("[") === true ? URL.parse(`http://${host}`)?.hostname : host
}

const originOf = ({ socket }: IncomingMessage, authority: string): string =>
  `${"encrypted" in socket ? "https" : "http"}://${authority.toLowerCase()}`

const maxRemembered = 256

/** Checks each request. Callers use few host names, so the results for them are cached. */
export class BrowserGuard {
  readonly #known = new Map<string, boolean>()
  readonly #own: string

  /** `own` is the address on which the server listens. */
  constructor(own: string) {
    this.#own = own.includes(":") ? `[${own}]` : own.toLowerCase()
  }

  #isOurs(authority: string): boolean {
    const known = this.#known.get(authority)
    if (known !== undefined) return known
    const host = hostOf(authority)
    const ours = host !== undefined && (isLoopback(host) || host === this.#own)
    if (this.#known.size < maxRemembered) this.#known.set(authority, ours)
    return ours
  }

  /**
   * The reason to refuse this request, or undefined. The `authority` of an absolute request target replaces `Host`. A
   * health check in HTTP/1.0 may have neither, because no browser sends such a request. Other sites may link to a
   * public `page`.
   */
  refusal(
    request: IncomingMessage,
    authority: string | null,
    kind: "probe" | "page" | "call",
    via: Source | undefined
  ): Forbidden | InvalidRequest | undefined {
    const headers = request.headers
    const named = authority ?? headers.host
    if (headers.host === undefined ? kind !== "probe" || request.httpVersion !== "1.0" : named === "") {
      return new InvalidRequest({ message: "the Host header is missing" })
    }
    if (countHosts(request.rawHeaders) > 1) return new InvalidRequest({ message: "there is more than one Host header" })
    if (via !== "loopback" && via !== "ssh" && via !== "certificate") return undefined
    // A page under a foreign name fails at the node's own certificate.
    if (via !== "certificate" && named !== undefined && !this.#isOurs(named)) {
      return new Forbidden({ message: "the Host header must be a loopback name or this node's own address" })
    }
    const origin = headers.origin
    if (origin !== undefined && (named === undefined || origin.toLowerCase() !== originOf(request, named))) {
      return new Forbidden({ message: "requests from another origin are refused" })
    }
    const site = kind === "page" ? undefined : headers["sec-fetch-site"]
    // A tunnel ends on somebody's own machine, where any other port of localhost is the same site. For a
    // certificate, so is any other host of the domain.
    if (site === "cross-site" || (site === "same-site" && via !== "loopback")) {
      return new Forbidden({ message: "cross-site requests are refused" })
    }
    return undefined
  }
}

/** Counts `Host` headers in the raw headers, because Node drops all but the first from the parsed ones. */
const countHosts = (rawHeaders: ReadonlyArray<string>): number => {
  let count = 0
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? ""
    if (name.length === 4 && name.toLowerCase() === "host") count++
  }
  return count
}
