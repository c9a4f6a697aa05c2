/** The addresses on which HTTP may be served, and the URL that a node tells others. */
import { parseNodeUrl } from "@distkv/client/internal"
import type { HostPort } from "@distkv/core"
import { formatHostPort, isLoopback } from "@distkv/core/internal"
import { hostname } from "node:os"
import type { TlsFiles } from "../../options/ServerConfig.ts"

export interface Exposure {
  /** The name or address to listen on. All but loopback need `tls` or `insecure`. Default: `127.0.0.1`. */
  readonly host?: string | undefined
  readonly tls?: TlsFiles | undefined
  /** Serve plain HTTP, because a proxy terminates TLS. */
  readonly insecure?: boolean | undefined
  /** The URL at which clients reach this node, if it differs from the address to listen on. */
  readonly advertise?: string | undefined
  /** The host at which other nodes reach this one. It replaces a wildcard address in the URL. */
  readonly nodeHost?: string | undefined
}

export const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::"

/** The host of a URL, without the brackets of an IPv6 address. */
export const hostOf = (url: string): string => URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, "$1") ?? url

const roles: ReadonlyArray<string> = ["read", "write", "admin"]

export const flawOfClientRole: string = "--tls-client-role must be read, write or admin, and needs --tls-client-ca " +
  "(tls.clientRole and tls.clientCaFile in code)"

/** The reason to refuse these options, or undefined. */
export const flawOfExposure = ({ advertise, host = "127.0.0.1", insecure, tls }: Exposure): string | undefined => {
  if (tls !== undefined && insecure === true) {
    return "--insecure-http and --tls-cert cannot be used together (insecureHttp and tls in code)"
  }
  if (tls === undefined && insecure !== true && !isLoopback(host)) {
    return `cannot serve HTTP on ${host} without TLS, because it is not a loopback address: add --tls-cert and ` +
      "--tls-key, or --insecure-http if a proxy terminates TLS (tls or insecureHttp in code)"
  }
  if (tls?.clientRole !== undefined && (tls.clientCaFile === undefined || !roles.includes(tls.clientRole))) {
    return flawOfClientRole
  }
  if (advertise === undefined) return undefined
  const url = parseNodeUrl(advertise)
  return url?.startsWith("http") !== true || isWildcard(hostOf(url))
    ? `--advertise-http must be a URL at which clients reach this node, such as https://kv1:11000, not ${advertise}` +
      " (advertiseHttp in code)"
    : undefined
}

/** The URL of a listener that is bound to this address. */
export const urlOf = ({ advertise, host, nodeHost, tls }: Exposure, bound: HostPort): string => {
  const scheme = tls === undefined ? "http://" : "https://"
  if (advertise !== undefined) {
    return new URL(advertise.includes("://") ? advertise : scheme + advertise).href.replace(/\/+$/, "")
  }
  const machine = nodeHost === undefined || isLoopback(nodeHost) || isWildcard(nodeHost) ? hostname() : nodeHost
  // A certificate is for the name that was given, not for the address behind it.
  const given = tls === undefined || host === undefined || host.includes(":") ? bound.host : host
  return scheme + formatHostPort({ host: isWildcard(bound.host) ? machine : given, port: bound.port })
}
