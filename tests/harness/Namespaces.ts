/** Network namespaces on a bridge, which stand for machines on a switch. They need root on Linux. */
import { atExit } from "./Cleanup.ts"
import type { Command } from "./Processes.ts"
import { system } from "./System.ts"

/** Runs `ip` in a namespace. */
export const runIp = (namespace: string, ...args: ReadonlyArray<string>): string =>
  system("ip", "-n", namespace, ...args)

/** Wraps a command so that it runs in a namespace. */
export const inNamespace = (
  namespace: string,
  command: Command
): Command => ["ip", "netns", "exec", namespace, ...command]

/** Creates a namespace, which is deleted when this process exits. The returned function deletes it earlier. */
const addNamespace = (name: string): () => void => {
  system("ip", "netns", "add", name)
  const remove = atExit(() => system("ip", "netns", "delete", name))
  runIp(name, "link", "set", "lo", "up")
  return remove
}

/** An address always has the same hardware address, so that no neighbour's entry is stale if it is used again. */
export const toMacAddress = (address: string): string =>
  `02:00:${address.split(".").map((part) => Number(part).toString(16).padStart(2, "0")).join(":")}`

/** Packets to this hardware address vanish, as they would behind a broken switch. */
export const unusedMacAddress = "02:00:00:00:00:ff"

/** Makes a namespace send its packets for `address` to the hardware address `mac`. */
export const pinNeighbour = (namespace: string, address: string, mac: string): void => {
  runIp(namespace, "neighbour", "replace", address, "lladdr", mac, "dev", "eth0", "nud", "permanent")
}

export interface Attachment {
  /** The name of the bridge's end of the link. The other end is `eth0`. */
  readonly port: string
  /** Deletes the link and the namespace. */
  readonly remove: () => void
}

export class Bridge {
  private readonly scope: ReadonlyArray<string>
  private ports = 0

  /**
   * Creates a bridge with its own addresses, all of one /24 network, in the new namespace `hub`. Only a process that
   * has a network namespace to itself may pass null, for that namespace.
   */
  constructor(hub: string | null, addresses: ReadonlyArray<string>) {
    if (hub !== null) addNamespace(hub)
    this.scope = hub === null ? [] : ["-n", hub]
    // Without a hardware address of its own, a bridge would take another whenever its ports change.
    system("ip", ...this.scope, "link", "add", "br0", "address", "02:00:00:00:00:fe", "up", "type", "bridge")
    for (const address of addresses) system("ip", ...this.scope, "address", "add", `${address}/24`, "dev", "br0")
  }

  /** Creates a namespace with a link to the bridge. */
  attach(name: string, address: string): Attachment {
    const removeNamespace = addNamespace(name)
    const port = `p${this.ports++}`
    const link = ["type", "veth", "peer", "name", "eth0", "netns", name]
    system("ip", ...this.scope, "link", "add", port, "master", "br0", "up", ...link)
    runIp(name, "address", "add", `${address}/24`, "dev", "eth0")
    runIp(name, "link", "set", "eth0", "address", toMacAddress(address), "up")
    const remove = (): void => {
      runIp(name, "link", "delete", "eth0")
      removeNamespace()
    }
    return { port, remove }
  }
}
