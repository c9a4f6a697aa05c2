/**
 * Brings a cluster to `floorLevel` while its leader runs 0.9.0, which would wait for 24 hours. A follower asks that
 * leader to raise the level. A leader of this version needs no request (`Upgrade.ts`).
 *
 * Invariant (I140): below `floorLevel`, this node is not ready, and neither forwards nor logs a caller's write. So no
 * code above the state machine has to ask what an older cluster supports. A joiner that knows no membership yet does
 * forward, and the leader then refuses what the level lacks.
 */
import { Effect } from "effect"
import { floorLevel, floorRelease } from "../../domain/Features.ts"
import { isBelowFloor, levelOf } from "../../domain/Membership.ts"
import type { AdminResult } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"

type Node = Pick<NodeState, "changes" | "id" | "machine" | "membership" | "now" | "parts">

export class LevelFloor {
  private readonly node: Node
  /** The time of the next request (milliseconds, monotonic); infinite while one is under way. */
  private askAt = Number.NEGATIVE_INFINITY
  /** Why the leader has refused the last request; null if it has not. */
  private refusal: string | null = null

  constructor(node: Node) {
    this.node = node
  }

  /** False until this node knows a membership with a supported level. */
  get isReached(): boolean {
    return levelOf(this.node.membership) >= floorLevel
  }

  /** False until its state machine has one too. */
  get isApplied(): boolean {
    return levelOf(this.node.machine.membership) >= floorLevel
  }

  /** Why this node cannot serve, with the remedy; null unless the leader refuses to raise the level. */
  get obstacle(): string | null {
    return this.refusal === null || this.isReached
      ? null
      : `${this.node.id} cannot serve until the cluster has finished its upgrade to ${floorRelease}: ${this.refusal}`
  }

  /** Asks the leader to raise the level, unless a request is under way or was just refused. */
  ask(): void {
    const { node } = this
    if (node.now < this.askAt) return
    this.askAt = Number.POSITIVE_INFINITY
    const done = (result: AdminResult): void => {
      this.askAt = node.now + node.parts.electionTimeout / 2
      this.refusal = result._tag === "Failed" && result.error._tag === "MembershipRejected" ? result.error.reason : null
    }
    const deadline = node.now + 2 * node.parts.electionTimeout
    node.changes.wait({
      _tag: "Administer",
      command: { _tag: "RaiseLevel", level: floorLevel },
      deadline,
      hops: 0,
      done
    })
  }
}

/** Logs each new obstacle, and the end of the way back if this node began below `floorLevel`. */
export const logLevelFloor = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<void> {
  const beganBelow = isBelowFloor(node.membership)
  let logged: string | null = null
  while (!node.floor.isApplied) {
    yield* node.conditions.until(() => node.floor.isApplied || (node.floor.obstacle ?? logged) !== logged)
    logged = node.floor.obstacle
    if (logged !== null) yield* Effect.logWarning(logged)
  }
  if (!beganBelow) return
  yield* Effect.logWarning(
    `the upgrade to ${floorRelease} is finished: this cluster can no longer be rolled back to an earlier version`
  )
})
