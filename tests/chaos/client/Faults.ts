/** The faults that a client must not notice. */
import { shrinkDisk } from "../faults/Disks.ts"
import type { Host, Hosts } from "../replicas/Hosts.ts"
import type { ClusterNode, Nodes } from "./Nodes.ts"

export interface Stage {
  readonly hosts: Hosts
  readonly nodes: Nodes
  /** The hosts that connect to the nodes: that of the clients, and that of nginx. */
  readonly callers: readonly [clients: Host, nginx: Host]
}

/** Begins a fault, and returns the function that ends it. */
export type Fault = (stage: Stage, node: ClusterNode) => Promise<() => Promise<void> | void>

const findHost = ({ host, id }: ClusterNode): Host => {
  if (host === undefined) throw new Error(`${id} is on loopback, where it has no link of its own`)
  return host
}

const listPeers = ({ nodes }: Stage, node: ClusterNode): ReadonlyArray<Host> =>
  nodes.all.filter((other) => other !== node).map(findHost)

const cutFrom =
  (listOthers: (stage: Stage, node: ClusterNode) => ReadonlyArray<Host>): Fault => async (stage, node) => {
    const heals = listOthers(stage, node).map((other) => stage.hosts.silence(findHost(node), other))
    return () => heals.forEach((heal) => heal())
  }

export const faults = {
  "killed": async ({ nodes }, node) => {
    await nodes.kill(node)
    return () => nodes.start(node)
  },
  "stopped": async (_, { child }) => {
    child?.kill("SIGSTOP")
    return () => void child?.kill("SIGCONT")
  },
  "cut-from-clients": cutFrom(({ callers }) => callers),
  "cut-from-peers": cutFrom(listPeers),
  "cut-from-all": cutFrom((stage, node) => [...stage.callers, ...listPeers(stage, node)]),
  "slow-clients": async ({ callers: [clients], hosts }) => hosts.throttle(clients, "1mbit"),
  "slow-node": async ({ hosts }, node) => hosts.throttle(findHost(node), "512kbit"),
  "full-disk": async ({ nodes }, node) => {
    const empty = shrinkDisk(node.dataDir)
    return async () => {
      empty()
      // A node stops if a commit fails.
      if (!nodes.isRunning(node)) await nodes.start(node)
    }
  }
} satisfies Record<string, Fault>

export type FaultName = keyof typeof faults
