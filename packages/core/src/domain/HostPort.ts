/**
 * Addresses as people write them: `host:port`, an IPv6 address in brackets, or a URL.
 *
 * All are read in one strict way: anything that is neither a name nor a complete IP address is refused. Resolvers are
 * more lenient, and read the number 22101 as the address 0.0.86.85.
 */

/** The parts of `host:port`; an IPv6 host has no brackets here. */
export interface HostPort {
  readonly host: string
  readonly port: number
}

const hostPort = /^(?:\[([^\]\s]+)\]|([^\s:[\]/@]+)):(\d{1,5})$/

/**
 * Splits an address without checking its host; undefined for anything else. It is for the addresses of present members:
 * a stored membership may have one that a new member may not.
 */
export const splitHostPort = (address: string): HostPort | undefined => {
  const match = hostPort.exec(address)
  if (match === null) return undefined
  const port = Number(match[3])
  return port > 65_535 ? undefined : { host: (match[1] ?? match[2])!, port }
}

/** Reads `host:port` with a port of 0 to 65535; undefined for anything else. */
export const parseHostPort = (text: string): HostPort | undefined => {
  const split = splitHostPort(text)
  const isHost = text.startsWith("[") ? isIpv6 : isNameOrIpv4
  return split !== undefined && isHost(split.host) ? split : undefined
}

/** Writes `host:port`, with brackets around an IPv6 host. */
export const formatHostPort = ({ host, port }: HostPort): string =>
  host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`

/** Reads a `host:port` to connect to, so the port cannot be 0. */
export const parseReachable = (text: string): HostPort | undefined => {
  const address = parseHostPort(text)
  return address === undefined || address.port === 0 ? undefined : address
}

/** Reads a node's HTTP address, a URL without a path or `host:port`, and gives its origin; undefined for the rest. */
export const parseEndpoint = (text: string): string | undefined => {
  const match = /^(https?:\/\/)?([^/?#\s\\]+)\/?$/i.exec(text)
  if (match === null) return undefined
  const [, scheme, authority = ""] = match
  // A URL may have no port; the host is checked with any port.
  const isPlain = scheme === undefined || /:\d*$/.test(authority.replace(/^\[[^\]]*\]/, ""))
  if (parseReachable(isPlain ? authority : `${authority}:80`) === undefined) return undefined
  return URL.parse(`${scheme ?? "http://"}${authority}`)?.origin
}

/** Tells whether only this machine can be reached at, or connect from, this host. */
export const isLoopback = (host: string): boolean =>
  host === "localhost" || host === "::1" || host === "[::1]" || /^127(?:\.\d{1,3}){3}$/.test(host)

/** Tells whether a listener on this host listens on all interfaces. No other machine can connect to such a host. */
export const isWildcard = (host: string): boolean => ["", "*", "0.0.0.0", "::", "0:0:0:0:0:0:0:0"].includes(host)

/** The same for a `host:port`. */
export const isWildcardAddress = (address: string): boolean => isWildcard(splitHostPort(address)?.host ?? address)

const isIpv6 = (host: string): boolean => URL.canParse(`http://[${host.replace(/%[\w.-]+$/, "")}]`)

const isIpv4 = (host: string): boolean => /^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$/.test(host)

/** A host that ends in a number is an IPv4 address, and must have four complete parts. */
const isNameOrIpv4 = (host: string): boolean => {
  const labels = host.replace(/\.$/, "").split(".")
  if (/^(?:\d+|0x[\da-f]*)$/i.test(labels.at(-1)!)) return isIpv4(host)
  return host.length <= 253 && labels.every((label) => /^[\p{L}\p{M}\p{N}_-]{1,63}$/u.test(label))
}
