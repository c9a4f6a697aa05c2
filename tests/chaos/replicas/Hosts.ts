/** Hosts on one bridge, each with its own network namespace, host name and hosts file. One name stands for them all. */
import { type Attachment, Bridge, type Command, pinNeighbour, runIp, system, unusedMacAddress } from "@distkv/harness"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"

export const serviceName = "kv"

export interface Host {
  readonly name: string
  /** The last part of its address. */
  readonly number: number
  readonly ip: string
}

const toIpv6 = (number: number): string => `fd78::${number}`
const toIp = (number: number): string => `10.78.0.${number}`

/** A hosts file is overwritten in place with a text of this length, so that no lookup finds it empty. */
const hostsFileBytes = 4096

/** Takes the hosts file, the host name, the working directory, and the command. */
const enter = `mount -n --bind "$1" /etc/hosts && hostname "$2" && cd "$3" && shift 3 && exec "$@"`

export class Hosts {
  /** Later hosts also get an IPv6 address, and all names have only that. */
  usesIpv6 = false
  private isListing = true
  private readonly directory: string
  private readonly present = new Set<Host>()
  private readonly callers = new Set<Host>()
  private readonly bridge = new Bridge(null, [toIp(254)])
  private readonly links = new Map<Host, Attachment>()
  private created = 0

  constructor(directory: string) {
    this.directory = join(directory, "hosts")
    mkdirSync(this.directory)
  }

  /** Creates a host, and adds its address to the name. Without a number, it gets an address that was never used. */
  add(name: string, number: number = this.created + 1): Host {
    const host = { name, number, ip: toIp(number) }
    this.created++
    writeFileSync(join(this.directory, name), "")
    this.links.set(host, this.bridge.attach(name, host.ip))
    if (this.usesIpv6) runIp(name, "address", "add", `${toIpv6(number)}/64`, "dev", "eth0", "nodad")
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

  /** With false, the name has no address, like a service of ready pods before the first is ready. */
  setListing(isListing: boolean): void {
    this.isListing = isListing
    this.publish()
  }

  /** Drops all packets between two hosts, by sending them to an unused hardware address. Returns the undo. */
  silence(one: Host, other: Host): () => void {
    const directions = [[one, other], [other, one]] as const
    for (const [from, to] of directions) pinNeighbour(from.name, to.ip, unusedMacAddress)
    return () => directions.forEach(([from, to]) => runIp(from.name, "neighbour", "delete", to.ip, "dev", "eth0"))
  }

  /** Limits a host's link in both directions to a rate of `tc`, with a queue of half a second. Returns the undo. */
  throttle(host: Host, rate: string): () => void {
    const change = (action: string, ...queue: ReadonlyArray<string>) => {
      system("tc", "-n", host.name, "qdisc", action, "dev", "eth0", "root", ...queue)
      system("tc", "qdisc", action, "dev", this.links.get(host)!.port, "root", ...queue)
    }
    change("add", "tbf", "rate", rate, "burst", "4kb", "latency", "500ms")
    return () => change("delete")
  }

  /** From now on the host sends nothing, not even the resets of its connections. */
  unplug({ name }: Host): void {
    system("ip", "-n", name, "link", "set", "eth0", "down")
  }

  remove(host: Host): void {
    this.links.get(host)!.remove()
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
    const addressOf = ({ ip, number }: Host): string => this.usesIpv6 ? toIpv6(number) : ip
    const service = [...this.present].filter((host) => this.isListing && !this.callers.has(host))
      .map((host) => `${addressOf(host)} ${serviceName}`)
    const own = [...this.present].map((host) => `${addressOf(host)} ${host.name}`)
    for (const { name } of this.present) {
      const text = ["127.0.0.1 localhost", ...own, ...service].join("\n")
      writeFileSync(join(this.directory, name), text.padEnd(hostsFileBytes, "\n"), { flag: "r+" })
    }
  }
}
