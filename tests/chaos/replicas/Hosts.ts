/** Hosts on one bridge, each with its own network namespace, host name and hosts file. One name stands for them all. */
import type { Command } from "@distkv/harness"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { system } from "../run/Resources.ts"

export const serviceName = "kv"

export interface Host {
  readonly name: string
  /** The last part of its address. */
  readonly number: number
  readonly ip: string
}

const toIp = (number: number): string => `10.78.0.${number}`

/** A hosts file is overwritten in place with a text of this length, so that no lookup finds it empty. */
const hostsFileBytes = 1024

/** Takes the hosts file, the host name, the working directory, and the command. */
const enter = `mount -n --bind "$1" /etc/hosts && hostname "$2" && cd "$3" && shift 3 && exec "$@"`

export class Hosts {
  private readonly directory: string
  private readonly present = new Set<Host>()
  private readonly callers = new Set<Host>()
  /** Each host's port of the bridge. */
  private readonly ports = new Map<Host, string>()
  private created = 0

  constructor(directory: string) {
    this.directory = join(directory, "hosts")
    mkdirSync(this.directory)
    system("ip", "link", "add", "br0", "address", "02:00:00:00:4c:fe", "up", "type", "bridge")
    system("ip", "address", "add", `${toIp(254)}/24`, "dev", "br0")
  }

  /** Creates a host, and adds its address to the name. Without a number, it gets an address that was never used. */
  add(name: string, number: number = this.created + 1): Host {
    const host = { name, number, ip: toIp(number) }
    const port = `p${++this.created}`
    // An address keeps its hardware address, so that no neighbour's entry is stale if it is used again.
    const mac = `02:00:00:00:4c:${number.toString(16).padStart(2, "0")}`
    system("ip", "netns", "add", name)
    system("ip", "link", "add", port, "master", "br0", "up", "type", "veth", "peer", "name", "eth0", "netns", name)
    system("ip", "-n", name, "address", "add", `${host.ip}/24`, "dev", "eth0")
    system("ip", "-n", name, "link", "set", "eth0", "address", mac, "up")
    system("ip", "-n", name, "link", "set", "lo", "up")
    writeFileSync(join(this.directory, name), "")
    this.ports.set(host, port)
    this.present.add(host)
    this.publish()
    return host
  }

  /** Creates a host that can look up the name, but is not one of its addresses. */
  addCaller(name: string): Host {
    const host = this.add(name)
    this.callers.add(host)
    this.publish()
    return host
  }

  /** Drops all packets between two hosts, by sending them to an unused hardware address. Returns the undo. */
  silence(one: Host, other: Host): () => void {
    const change = (action: string, ...entry: ReadonlyArray<string>) => {
      for (const [from, to] of [[one, other], [other, one]] as const) {
        system("ip", "-n", from.name, "neighbour", action, to.ip, "dev", "eth0", ...entry)
      }
    }
    change("replace", "lladdr", "02:00:00:00:4c:ff", "nud", "permanent")
    return () => change("delete")
  }

  /** Limits a host's link in both directions to a rate of `tc`, with a queue of half a second. Returns the undo. */
  throttle(host: Host, rate: string): () => void {
    const change = (action: string, ...queue: ReadonlyArray<string>) => {
      system("tc", "-n", host.name, "qdisc", action, "dev", "eth0", "root", ...queue)
      system("tc", "qdisc", action, "dev", this.ports.get(host)!, "root", ...queue)
    }
    change("add", "tbf", "rate", rate, "burst", "4kb", "latency", "500ms")
    return () => change("delete")
  }

  /** From now on the host sends nothing, not even the resets of its connections. */
  unplug({ name }: Host): void {
    system("ip", "-n", name, "link", "set", "eth0", "down")
  }

  remove(host: Host): void {
    system("ip", "-n", host.name, "link", "delete", "eth0")
    system("ip", "netns", "delete", host.name)
    this.present.delete(host)
    this.publish()
  }

  /** Wraps a command so that it runs on the host. The process keeps its id. */
  at({ name }: Host, workingDirectory: string, command: Command): Command {
    const shell = ["sh", "-c", enter, "sh", join(this.directory, name), name, workingDirectory]
    return ["ip", "netns", "exec", name, "unshare", "--mount", "--uts", ...shell, ...command]
  }

  /** Like a headless service, the name also has the addresses of replicas that are not ready. */
  private publish(): void {
    const service = [...this.present].filter((host) => !this.callers.has(host)).map(({ ip }) => `${ip} ${serviceName}`)
    for (const { ip, name } of this.present) {
      const text = ["127.0.0.1 localhost", `${ip} ${name}`, ...service].join("\n")
      writeFileSync(join(this.directory, name), text.padEnd(hostsFileBytes, "\n"), { flag: "r+" })
    }
  }
}
