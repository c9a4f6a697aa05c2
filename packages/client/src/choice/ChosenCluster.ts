/**
 * Keeps a client with one cluster if its endpoints belong to several, as when a node that lost its volume has founded
 * another. The client still follows a restore, which replaces the cluster at the same addresses.
 *
 * Invariant: the client moves to another cluster only when no node of its own can serve.
 */
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"

/** The cluster's nodes may be silent or without a leader for this long, which is enough for an election. */
const graceMs = 3000

export interface ClusterEvents {
  /** A node serves in the cluster `other`. The client may stay with `chosen`. */
  meets(chosen: string, other: string): void
  /** The client has moved to another cluster. */
  moved(): void
}

export class ChosenCluster {
  readonly #events: ClusterEvents
  /** At first, the cluster of the first node that serves. */
  #id: string | undefined
  /** The time since which only another cluster is known to serve, or infinity. */
  #outageSince = Infinity

  constructor(events: ClusterEvents) {
    this.#events = events
  }

  /** A node has reported that it serves in this cluster. Returns the chosen cluster, which may be a new one. */
  noteServing(id: string, nodes: ReadonlyArray<KnownNode<Probed>>, now: number): string {
    const chosen = this.#id ??= id
    if (id !== chosen) {
      this.#events.meets(chosen, id)
      if (this.#isWorthStaying(nodes, now)) return chosen
      this.#id = id
      for (const node of nodes) node.compareCluster(id)
      this.#events.moved()
    }
    this.#outageSince = Infinity
    return id
  }

  #isWorthStaying(nodes: ReadonlyArray<KnownNode<Probed>>, now: number): boolean {
    // A node that has not answered yet may belong to the chosen cluster.
    const own = nodes.filter(({ clusterId = this.#id, failure }) => clusterId === this.#id && failure === null)
    const isServed = own.some((node) => node.role !== null && node.canServe(true, now))
    this.#outageSince = isServed ? Infinity : Math.min(this.#outageSince, now)
    return own.length > 0 && now - this.#outageSince < graceMs
  }
}
