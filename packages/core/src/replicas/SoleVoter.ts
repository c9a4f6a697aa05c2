/**
 * Keeps a sole voter from serving beside a rival. It needs no other vote, so Raft cannot stop two copies of its
 * directory from both leading.
 *
 * Invariant (I75): a sole voter with peers campaigns only after it has tried each of them. It stops if it meets a twin,
 * unless it already serves and the twin does not, so starting a copy never stops the original. Each answers meetings
 * before it asks, so of two that start together and reach each other, at least one sees the other.
 */
import { Effect } from "effect"
import { StorageFailed } from "../DistKvError.ts"
import type { Address } from "../domain/Identity.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import type { Presence } from "./Meeting.ts"
import { hasLeader, isSurveying, isTwin } from "./Presence.ts"
import { describeOtherCluster } from "./Report.ts"
import { meetingMs, type Survey } from "./Survey.ts"

/** In time limits of a meeting: enough for a lookup and a meeting, even if discovery keeps giving new addresses. */
const longestSurvey = 6

const remedy = "Keep this directory on one replica at most, and start the others with empty ones. " +
  "If it came with an image, name it in .dockerignore"

export class SoleVoter {
  private readonly node: RaftNode
  private readonly replica: ReplicaState
  private stopReason: string | null = null
  private warning: string | null = null
  private warnedOfRun: number | null = null

  constructor(node: RaftNode, replica: ReplicaState) {
    this.node = node
    this.replica = replica
  }

  /** Notes a replica that has asked or answered. Returns true if `step` is due. */
  meet(from: Presence, address: Address | null): boolean {
    const { state } = this.node
    if (!state.ownMembership.isSoleVoter || from.clusterId !== state.clusterId) return false
    const other = address === null ? "another replica" : `the replica at ${address}`
    if (isTwin(state, from)) {
      const found = `${other} and this one run on copies of one data directory`
      if (isSurveying(state) || from.hasLeader) {
        this.stopReason ??= `${found}, so both would accept writes and grant the same locks. ${remedy}`
      } else if (from.run !== this.warnedOfRun) {
        this.warnedOfRun = from.run
        this.warning = `${found}; this one was first, and goes on serving. ${remedy}`
      }
    } else if (from.commit > state.log.last) {
      // Nothing commits without a sole voter's disk.
      this.stopReason ??= `this data directory is an old copy: ${other} has committed entries that it lacks. ` +
        "Start this replica with its current directory, or with an empty one"
    }
    return this.stopReason !== null || this.warning !== null
  }

  /** Stops the node, or lets it campaign, if either is due. Returns what it waits for. */
  readonly step = Effect.fnUntraced({ self: this }, function*(
    this: SoleVoter,
    survey: Survey
  ): Effect.fn.Return<string | null> {
    const { node, replica, warning } = this
    this.warning = null
    if (warning !== null) yield* Effect.logWarning(warning)
    if (this.stopReason !== null) {
      yield* Effect.logError(`this node is stopping: ${this.stopReason}`)
      replica.report = { ...replica.report, waiting: this.stopReason }
      node.fail(new StorageFailed({ message: this.stopReason }))
      return this.stopReason
    }
    const wasSurveying = isSurveying(node.state)
    const waiting = wasSurveying ? this.describeWait(survey) : null
    replica.hasSurveyed = waiting === null && (wasSurveying || replica.hasSurveyed || !this.awaitsPeers(survey))
    if (wasSurveying && waiting === null) node.offer({ _tag: "ElectionDue" })
    return waiting
  })

  /** Other members also try their peers before their first campaign, since one may be a successor (`Successor.ts`). */
  private awaitsPeers(survey: Survey): boolean {
    const { state } = this.node
    return state.clusterId !== null && !hasLeader(state) && !survey.hasTriedAll &&
      state.parts.clock() - state.election.startedAt < meetingMs(state)
  }

  private describeWait(survey: Survey): string | null {
    const { state } = this.node
    for (const { address, from } of survey.present) {
      const { clusterId } = from
      if (clusterId === null || clusterId === state.clusterId || !(from.hasLeader || from.isSoleVoter)) continue
      return `this sole voter does not serve while ${describeOtherCluster({ address, clusterId })}`
    }
    const isOverdue = state.parts.clock() - state.election.startedAt >= longestSurvey * meetingMs(state)
    return isOverdue || survey.hasTriedAll ? null : "this sole voter is looking for copies of itself among its peers"
  }
}
