/** Faults that close connections: with a dead process at their other end, and with a living one. */
import type { Acts, Adversary } from "./Adversary.ts"
import { FaultMaker } from "./FaultMaker.ts"

class ClosedLinkFaults<App> extends FaultMaker<App> {
  private readonly links = this.cluster.network.closedLinks

  readonly kill = (): boolean => {
    const node = this.adversary.anyNode()
    if (!node.isRunning) return false
    node.crash()
    this.links.closeAll(node.id)
    this.adversary.revive(node)
    return true
  }

  /** Resets some links of a node, all of them, or all links of the cluster. */
  readonly reset = (): boolean => {
    const { adversary, cluster: { ids }, random } = this
    const { id } = adversary.anyNode()
    const scope = random.pick(["some", "node", "node", "cluster"] as const)
    const pairs = ids.flatMap((a, i) => ids.slice(i + 1).map((b) => [a, b] as const))
      .filter((pair) => scope === "cluster" || (pair.includes(id) && (scope === "node" || random.chance(0.5))))
    const longestMs = random.pick([0.05, 0.3, 2]) * this.electionTimeoutMs
    adversary.note(`reset of ${pairs.map((pair) => pair.join("-")).join(" ")}`)
    for (const [a, b] of pairs) this.links.reset(a, b, random.between(0, longestMs))
    return pairs.length > 0
  }
}

export const closedLinkFaults = <App>(adversary: Adversary<App>): Acts => {
  const { kill, reset } = new ClosedLinkFaults(adversary)
  return { kill, reset }
}
