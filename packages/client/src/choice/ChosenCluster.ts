/**
 * Keeps a client with one cluster if its endpoints belong to several, as when a node that lost its volume has founded
 * another. The client still follows a restore, which replaces the cluster at the same addresses.
 *
 * Invariant: the client moves to another cluster only when it has just seen that no node of its own serves. Unless most
 * of its endpoints answer as the other cluster, it must have seen that for a minute.
 */
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import type { Nodes } from "./Nodes.ts"

/** The cluster's nodes may be silent or without a leader for this long, which is enough for an election. */
const graceMs = 3000
/** The same if the other cluster has only a minority of the endpoints. It is enough for a restart of all nodes. */
const minorityGraceMs = 60_000
/** A node's last state counts for this long. It is more than the longest pause between its probes in an outage. */
const currentMs = 2500

/** `chosen` is the cluster that the client has used so far. */
export interface ClusterEvents {
  meets(chosen: string, other: string): void
  moves(chosen: string, other: string): void
}

export class ChosenCluster {
  readonly #events: ClusterEvents
  /** At first, the cluster of the first node that serves. */
  #id: string | undefined
  /** The time since which only another cluster is known to serve, or infinity. */
  #outageSince = Infinity
  /** For how long the client has watched that outage. While it is idle, its cluster may come and go unseen. */
  #watchedMs = 0
  #watchedAt = -Infinity

  constructor(events: ClusterEvents) {
    this.#events = events
  }

  /** A node has named its cluster. Returns the chosen cluster, which may be a new one. */
  note(id: string, serves: boolean, nodes: Nodes<Probed>, now: number): string | undefined {
    const before = this.#id
    if (before !== undefined && id !== before) {
      this.#events.meets(before, id)
      if (!serves || this.#isWorthStaying(nodes.all, now)) return before
      if (this.#watchedMs < minorityGraceMs && !nodes.areMostlyOf(id)) return before
      this.#events.moves(before, id)
    }
    if (!serves) return before
    this.#id = id
    this.#outageSince = Infinity
    if (id !== before) { for (const node of nodes.all) node.compareCluster(id) }
    return id
  }

  #isWorthStaying(nodes: ReadonlyArray<KnownNode<Probed>>, now: number): boolean {
    // An endpoint that has not answered yet may belong to the chosen cluster.
    const own = nodes.filter(({ clusterId, isSpare }) => clusterId === undefined ? !isSpare : clusterId === this.#id)
    const isServed = own.some((node) => node.role !== null && node.canServe(true, now))
    const isContinued = !isServed && this.#outageSince !== Infinity
    this.#watchedMs = isContinued ? this.#watchedMs + Math.min(now - this.#watchedAt, currentMs) : 0
    this.#watchedAt = now
    this.#outageSince = isServed ? Infinity : Math.min(this.#outageSince, now)
    // Nothing probes a follower while a leader is known, so one that was down may be back.
    const isCurrent = ({ checkedAt }: KnownNode<Probed>): boolean =>
      checkedAt >= this.#outageSince && now - checkedAt < currentMs
    if (own.every((node) => node.failure !== null && isCurrent(node))) return false
    return now - this.#outageSince < graceMs || own.some((node) => !isCurrent(node) && !node.isSilent(now))
  }
}
