/**
 * Puts each node in its own network namespace, all on one bridge. The neighbour tables are static. To silence a link,
 * its entry gets an unused hardware address, so that packets vanish as they would behind a broken switch.
 */
import { Bridge, inNamespace, pinNeighbour, toMacAddress, unusedMacAddress } from "@distkv/harness"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { named, trySystem } from "../run/Resources.ts"
import type { Network } from "./Network.ts"

const ipAddress = (node: number): string => `10.77.0.${node + 1}`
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
  const sources = Array.from({ length: 20 }, (_, i) => `10.77.0.${200 + i}`)
  const bridge = new Bridge(hub, sources)
  const all = Array.from({ length: nodes }, (_, node) => node)
  for (const node of all) bridge.attach(namespaceName(node), ipAddress(node))
  const route = (from: number, to: number, mac = toMacAddress(ipAddress(to))): void =>
    pinNeighbour(namespaceName(from), ipAddress(to), mac)
  for (const from of all) for (const to of all) if (from !== to) route(from, to)
  const resets = await canReset(namespaceName(0))
  const silent = new Map<string, () => void>()
  return {
    kind: "namespaces",
    raftFlags: (node) => ["--raft", `${ipAddress(node)}:${raftPort}`],
    raftAddress: (node) => `${ipAddress(node)}:${raftPort}`,
    outside: { at: (command) => inNamespace(hub, command), sources },
    at: (node, command) => inNamespace(namespaceName(node), command),
    started: () => undefined,
    silence: (from, to) => {
      route(from, to, unusedMacAddress)
      silent.set(`${from}-${to}`, () => route(from, to))
    },
    heal: () => {
      for (const restore of silent.values()) restore()
      silent.clear()
    },
    reset: resets ? (one, other) => resetConnections(namespaceName(one), ipAddress(other)) : null
  }
}
