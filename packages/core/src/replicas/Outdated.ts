/**
 * Stops a replica whose directory its cluster can never use again, so that it can be set aside.
 *
 * Invariant (I87): this happens only while the cluster has a leader without this replica, so the directory is not
 * needed to recover it. Of two copies of a directory, one that has had a leader in this run never stops for the other.
 */
import { Context, Effect } from "effect"
import { StorageFailed } from "../DistKvError.ts"
import { outdatedData } from "../node/OutdatedData.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { hasLeader, isTwin } from "./Presence.ts"
import type { Survey } from "./Survey.ts"

/** True if whoever runs the replica sets an outdated directory aside. Otherwise a rolled-back replica stays. */
export const SetsAside = Context.Reference<boolean>("@distkv/core/SetsAside", { defaultValue: () => false })

/** In election timeouts. By then, a leader without a quorum has stepped down, and the answers say so. */
const refusedFor = 4

export class Outdated {
  private readonly node: RaftNode
  private readonly setsAside: boolean
  private refusedAt: number | null = null
  private hasHadLeader = false

  constructor(node: RaftNode, setsAside: boolean) {
    this.node = node
    this.setsAside = setsAside
  }

  /** Stops the node if that is due. */
  step(survey: Survey): Effect.Effect<void> {
    const { node, setsAside } = this
    const led = survey.present.filter(({ from }) => from.clusterId === node.state.clusterId && from.hasLeader)
    const reason = this.describeCopy(led) ?? (setsAside ? this.describeRollback(led) : null)
    if (reason === null) return Effect.void
    const error = setsAside
      ? outdatedData(reason)
      : new StorageFailed({ message: `${reason}. Start this replica with an empty directory, and without a node id` })
    return Effect.map(Effect.logWarning(`this node is stopping: ${error.message}`), () => node.fail(error))
  }

  /** A copy always stops: it would take the links of the original when that restarts. `SoleVoter` has its own rules. */
  private describeCopy(led: Survey["present"]): string | null {
    const { state } = this.node
    this.hasHadLeader ||= hasLeader(state)
    const original = led.find(({ from }) => isTwin(state, from))
    return original === undefined || this.hasHadLeader || state.ownMembership.isSoleVoter
      ? null
      : `this data directory is a copy of that of the replica at ${original.address}, which is serving`
  }

  private describeRollback(led: Survey["present"]): string | null {
    const { ownMembership, parts: { clock, electionTimeout } } = this.node.state
    if (ownMembership.refused !== "rolledBack") return null
    this.refusedAt ??= clock()
    return led.length > 0 && clock() - this.refusedAt >= refusedFor * electionTimeout
      ? "this data directory is an older copy: it lacks entries that the node had acknowledged"
      : null
  }
}
