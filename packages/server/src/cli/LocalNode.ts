/** Decides whether an endpoint is the node of a data directory on this machine. */
import { networkInterfaces } from "node:os"

/** The contents of the operator's files. */
export interface LocalNode {
  /** The URL that the node advertises. */
  readonly url: string
  /** The `HOST:PORT` that it listens on. Default: that of the URL. */
  readonly listen: string | undefined
}

/** The hosts, as a URL spells them, at which a listener on `host` accepts connections. */
const listHosts = (host: string): ReadonlyArray<string> => {
  if (host === "127.0.0.1" || host === "[::1]") return [host, "localhost"]
  if (host !== "0.0.0.0" && host !== "[::]") return [host]
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.flatMap(({ address, family }) => family === "IPv4" ? [address] : host === "[::]" ? [`[${address}]`] : [])
  )
  return [host, "localhost", ...own]
}

const readPort = ({ port, protocol }: URL): string => port !== "" ? port : protocol === "https:" ? "443" : "80"

/** Other names of the node do not count, because they may resolve to another machine. */
export const reachesNode = (endpoint: string, node: LocalNode): boolean => {
  const [asked, advertised] = [URL.parse(endpoint), URL.parse(node.url)]
  if (asked === null || advertised === null || asked.protocol === "ssh:") return false
  if (asked.href === advertised.href) return true
  const bound = node.listen === undefined ? advertised : URL.parse(`http://${node.listen}`)
  return bound !== null && readPort(asked) === readPort(bound) && listHosts(bound.hostname).includes(asked.hostname)
}
