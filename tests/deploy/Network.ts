/** A network namespace for each replica, all on one bridge. The bridge has its own namespace, for clients. */
import { atExit } from "@distkv/harness"
import { system } from "./Run.ts"

export interface Network {
  /** The namespace of clients and probes. */
  readonly hub: string
  readonly namespaces: ReadonlyArray<string>
  /** Gives each replica an address that none had before, and returns them. */
  readonly assignAddresses: () => ReadonlyArray<string>
}

const ip = (namespace: string, ...args: ReadonlyArray<string>): string => system("ip", "-n", namespace, ...args)

const makeNamespace = (suffix: string): string => {
  const name = `distkv-deploy-${process.pid}-${suffix}`
  system("ip", "netns", "add", name)
  atExit(() => system("ip", "netns", "delete", name))
  ip(name, "link", "set", "lo", "up")
  return name
}

export const makeNetwork = (replicas: number): Network => {
  const hub = makeNamespace("hub")
  ip(hub, "link", "add", "br0", "type", "bridge")
  ip(hub, "address", "add", "10.78.0.1/24", "dev", "br0")
  ip(hub, "link", "set", "br0", "up")
  const namespaces = Array.from({ length: replicas }, (_, i) => {
    const name = makeNamespace(String(i))
    ip(hub, "link", "add", `p${i}`, "type", "veth", "peer", "name", "eth0", "netns", name)
    ip(hub, "link", "set", `p${i}`, "master", "br0", "up")
    ip(name, "link", "set", "eth0", "up")
    return name
  })
  let last = 1
  const assignAddresses = (): ReadonlyArray<string> =>
    namespaces.map((name) => {
      const address = `10.78.0.${++last}`
      ip(name, "-4", "address", "flush", "dev", "eth0")
      ip(name, "address", "add", `${address}/24`, "dev", "eth0")
      return address
    })
  return { hub, namespaces, assignAddresses }
}
