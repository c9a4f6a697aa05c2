/** Faults as a service sees them. They may overlap, and each ends by itself. */
import type { Fault } from "../explore/Contract.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimNode } from "../world/SimNode.ts"

/** Outlasts the default timeout of a call, which is 5 s. */
export const pastTimeoutMs = 8000
/** Outlasts an election and then the default lease of a lock or job, which is 30 s. */
export const pastLeaseMs = 40_000

const slowLinkMs = 300

/** How a story tells the beginning of each fault, which its duration follows, and its end. */
export const faultTexts: Readonly<Record<Fault, readonly [begin: string, end: string]>> = {
  crash: ["crashes, and is down for", "starts again"],
  crashAll: ["all nodes crash, and are down for", "all nodes start again"],
  restart: ["shuts down gracefully, and starts again after", "starts again"],
  freeze: ["freezes for", "wakes up"],
  block: ["blocks its service, but not its store, for", "runs its service again"],
  isolate: ["is cut off for", "is connected again"],
  isolateAll: ["all nodes are cut off from each other for", "all nodes are connected again"],
  deafen: ["can send, but receives nothing for", "receives again"],
  slow: ["has slow links for", "has fast links again"],
  skew: ["has a clock that is ahead by", "has the right time again"]
}

interface ActiveFault {
  readonly fault: Fault
  readonly node: string
}

export class Faults<App = never> {
  readonly active: Set<ActiveFault> = new Set()
  readonly #cluster: SimCluster<App>
  readonly #shutDown: (node: SimNode<App>) => void

  constructor(cluster: SimCluster<App>, shutDown: (node: SimNode<App>) => void) {
    this.#cluster = cluster
    this.#shutDown = shutDown
  }

  begin(fault: Fault, id: string, ms: number, onEnd?: () => void): void {
    const { nodes, world } = this.#cluster
    const node = this.#cluster.node(id)
    const { host } = node
    const active = { fault, node: id }
    const stopped = fault === "crashAll" ? [...nodes.values()] : fault === "crash" || fault === "restart" ? [node] : []
    this.active.add(active)
    this.#updateLinks()
    for (const each of stopped) fault === "restart" ? this.#shutDown(each) : each.crash()
    if (fault === "freeze") node.pause()
    if (fault === "skew") host?.jumpWallClock(ms)
    world.after(ms, () => {
      this.active.delete(active)
      onEnd?.()
      this.#updateLinks()
      for (const each of stopped) this.startIfDue(each)
      if (fault === "freeze" && !this.#has("freeze", id)) node.resume()
      if (fault === "skew") host?.jumpWallClock(-ms)
    })
  }

  /** Starts a node that is down, unless a fault keeps it so. */
  startIfDue(node: SimNode<App>): void {
    if (!this.#has("crashAll") && !this.#has("crash", node.id) && !this.#has("restart", node.id)) node.start()
  }

  /** The time that faults add to a message between two nodes. */
  readDelayMs(from: string, to: string): number {
    return this.#has("slow", from, to) ? slowLinkMs : 0
  }

  #has(kind: Fault, ...ids: ReadonlyArray<string>): boolean {
    return [...this.active].some(({ fault, node }) => fault === kind && (ids.length === 0 || ids.includes(node)))
  }

  #updateLinks(): void {
    const { ids, network } = this.#cluster
    for (const from of ids) {
      for (const to of ids.filter((id) => id !== from)) {
        if (this.#has("isolateAll") || this.#has("isolate", from, to) || this.#has("deafen", to)) network.cut(from, to)
        else network.heal(from, to)
        network.slow(from, to, this.readDelayMs(from, to))
      }
    }
  }
}
