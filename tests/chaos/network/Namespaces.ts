/**
 * Puts each node in its own network namespace, all on one bridge. The neighbour tables are static. To silence a link,
 * its entry gets an unused hardware address, so that packets vanish as they would behind a broken switch.
 */
import { atExit } from "@distkv/harness"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { named, system, trySystem } from "../run/Resources.ts"
import type { Network } from "./Network.ts"

const ipAddress = (node: number): string => `10.77.0.${node + 1}`
const macAddress = (node: number): string => `02:00:00:00:4b:${(node + 1).toString(16).padStart(2, "0")}`
const unusedMac = "02:00:00:00:4b:ff"
const raftPort = 12_000

/** Tries to create a namespace. Being root is not always enough. */
export const canUseNamespaces = (): boolean => {
  const name = named("try")
  if (trySystem("ip", "netns", "add", name) === undefined) return false
  const works = trySystem("ip", "-n", name, "link", "add", "probe", "type", "bridge") !== undefined &&
    trySystem("ip", "-n", name, "link", "add", "end0", "type", "veth", "peer", "name", "end1") !== undefined
  trySystem("ip", "netns", "delete", name)
  return works
}

const makeNamespace = (name: string): void => {
  system("ip", "netns", "add", name)
  atExit(() => system("ip", "netns", "delete", name))
  system("ip", "-n", name, "link", "set", "lo", "up")
}

/** Resets a namespace's connections to an address, as a router that lost its state would. Returns their number. */
const resetConnections = (namespace: string, address: string): number => {
  const ended = trySystem("ip", "netns", "exec", namespace, "ss", "--kill", "-H", "-tn", "dst", address) ?? ""
  return ended.split("\n").filter((line) => line !== "").length
}

/** A script that keeps a connection to itself open. */
const holder = `const { connect, createServer } = require("node:net")
const server = createServer((socket) => socket.on("error", () => {})).listen(0, "127.0.0.1", () => {
  connect(server.address().port, "127.0.0.1").on("connect", () => console.log("connected")).on("error", () => {})
})
process.stdin.on("end", () => process.exit()).resume()`

/** Tries to reset a connection. A kernel without support for it reports no error. */
const canReset = async (namespace: string): Promise<boolean> => {
  const child = spawn("ip", ["netns", "exec", namespace, process.execPath, "-e", holder], {
    stdio: ["pipe", "pipe", "ignore"]
  })
  try {
    await once(child.stdout, "data")
    return resetConnections(namespace, "127.0.0.1") > 0
  } finally {
    child.stdin.end()
  }
}

export const makeNamespaces = async (nodes: number): Promise<Network> => {
  const hub = named("hub")
  const namespaceName = (node: number): string => named(`n${node + 1}`)
  makeNamespace(hub)
  system("ip", "-n", hub, "link", "add", "br0", "type", "bridge")
  system("ip", "-n", hub, "link", "set", "br0", "up")
  const sources = Array.from({ length: 20 }, (_, i) => `10.77.0.${200 + i}`)
  for (const source of sources) system("ip", "-n", hub, "address", "add", `${source}/24`, "dev", "br0")
  const all = Array.from({ length: nodes }, (_, node) => node)
  for (const node of all) {
    const name = namespaceName(node)
    makeNamespace(name)
    system("ip", "-n", hub, "link", "add", `p${node}`, "type", "veth", "peer", "name", "eth0", "netns", name)
    system("ip", "-n", hub, "link", "set", `p${node}`, "master", "br0", "up")
    system("ip", "-n", name, "link", "set", "eth0", "address", macAddress(node))
    system("ip", "-n", name, "address", "add", `${ipAddress(node)}/24`, "dev", "eth0")
    system("ip", "-n", name, "link", "set", "eth0", "up")
  }
  const route = (from: number, to: number, hardware: string): void => {
    const entry = [ipAddress(to), "lladdr", hardware, "dev", "eth0", "nud", "permanent"]
    system("ip", "-n", namespaceName(from), "neighbour", "replace", ...entry)
  }
  for (const from of all) for (const to of all) if (from !== to) route(from, to, macAddress(to))
  const resets = await canReset(namespaceName(0))
  const silent = new Map<string, () => void>()
  return {
    kind: "namespaces",
    raftFlags: (node) => ["--raft", `${ipAddress(node)}:${raftPort}`],
    raftAddress: (node) => `${ipAddress(node)}:${raftPort}`,
    outside: { at: (command) => ["ip", "netns", "exec", hub, ...command], sources },
    at: (node, command) => ["ip", "netns", "exec", namespaceName(node), ...command],
    started: () => undefined,
    silence: (from, to) => {
      route(from, to, unusedMac)
      silent.set(`${from}-${to}`, () => route(from, to, macAddress(to)))
    },
    heal: () => {
      for (const restore of silent.values()) restore()
      silent.clear()
    },
    reset: resets ? (one, other) => resetConnections(namespaceName(one), ipAddress(other)) : null
  }
}
