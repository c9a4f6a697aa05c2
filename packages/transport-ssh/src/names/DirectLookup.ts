/**
 * Looks up a name without libuv's pool: in the hosts file, then in DNS. Node's DNS client runs on the event loop, but
 * knows neither that file nor the search domains. Other sources of the system, such as mDNS, are not asked.
 */
import { readFileIfPresent } from "@distkv/files"
import type { LookupAddress } from "node:dns"
import { Resolver } from "node:dns/promises"
import { isIP } from "node:net"

export interface NameSources {
  readonly hostsFile: string
  readonly resolverFile: string
  /** Default: those of the system. */
  readonly servers?: ReadonlyArray<string>
}

const systemSources: NameSources = {
  hostsFile: process.platform === "win32"
    ? `${process.env["SystemRoot"] ?? "C:\\Windows"}\\System32\\drivers\\etc\\hosts`
    : "/etc/hosts",
  resolverFile: "/etc/resolv.conf"
}

type Lines = ReadonlyArray<ReadonlyArray<string>>

/** The words of each line, without comments. */
const readLines = async (file: string): Promise<Lines> =>
  String(await readFileIfPresent(file) ?? "").split("\n").map((line) => line.replace(/[#;].*/, "").trim().split(/\s+/))

const findInHosts = (lines: Lines, host: string): ReadonlyArray<string> =>
  lines.flatMap(([address = "", ...names]) =>
    isIP(address) !== 0 && names.some((name) => name.toLowerCase() === host) ? [address] : []
  )

/** The full names to ask for, in the order of resolv.conf(5). */
const listFullNames = (lines: Lines, host: string): ReadonlyArray<string> => {
  if (host.endsWith(".")) return [host]
  const domains = lines.findLast(([word]) => word === "search" || word === "domain")?.slice(1) ?? []
  const option = lines.filter(([word]) => word === "options").flat().findLast((word) => word.startsWith("ndots:"))
  const searched = domains.map((domain) => domain === "." ? host : `${host}.${domain}`)
  return host.split(".").length > Number(option?.split(":")[1] ?? 1) ? [host, ...searched] : [...searched, host]
}

/** Any other failure ends the search: under the next domain, the name may be that of another host. */
const allowAbsent = (error: NodeJS.ErrnoException): Array<string> => {
  if (error.code === "ENOTFOUND" || error.code === "ENODATA") return []
  throw error
}

const askServers = async (host: string, { resolverFile, servers }: NameSources): Promise<ReadonlyArray<string>> => {
  const resolver = new Resolver({ timeout: 500, tries: 2 })
  if (servers !== undefined) resolver.setServers(servers)
  for (const name of listFullNames(await readLines(resolverFile), host)) {
    const queries = [resolver.resolve4(name).catch(allowAbsent), resolver.resolve6(name).catch(allowAbsent)]
    const found = (await Promise.allSettled(queries)).flatMap((one) => one.status === "fulfilled" ? one.value : [])
    if (found.length > 0) return found
    await Promise.all(queries)
  }
  return []
}

/** Empty if the name is unknown. Rejects if a source cannot be read. */
export const lookUpDirectly = async (
  host: string,
  sources: NameSources = systemSources
): Promise<ReadonlyArray<LookupAddress>> => {
  const name = host.toLowerCase()
  const listed = findInHosts(await readLines(sources.hostsFile), name)
  // The hosts file of Windows does not list localhost.
  const found = listed.length > 0
    ? listed
    : name === "localhost"
    ? ["::1", "127.0.0.1"]
    : await askServers(name, sources)
  return found.map((address) => ({ address, family: isIP(address) }))
}
