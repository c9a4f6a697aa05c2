/** Requests the leader's report about the cluster, once for all waiting callers. */
import { Effect } from "effect"
import type { ClusterReport } from "../domain/MemberReport.ts"
import type { AdminResult } from "../domain/PeerMessage.ts"
import type { RaftNode } from "../node/RaftNode.ts"

/** The time limit for the leader's answer, in milliseconds. After it, the report is null. */
const timeoutMs = 500

export class LeaderReports {
  private readonly node: RaftNode
  private waiting: Array<(report: ClusterReport | null) => void> = []

  constructor(node: RaftNode) {
    this.node = node
  }

  /** The leader's report; null if no leader can be reached, or it does not answer in time. */
  readonly latest: Effect.Effect<ClusterReport | null> = Effect.callback((resume) => {
    const { state } = this.node
    if (state.leadership !== null) return resume(Effect.succeed(state.leadership.report()))
    if (this.node.refusal() !== null || !this.reachesLeader()) return resume(Effect.succeed(null))
    this.waiting.push((report) => resume(Effect.succeed(report)))
    if (this.waiting.length > 1) return
    const deadline = state.parts.clock() + timeoutMs
    this.node.offer({ _tag: "Administer", command: { _tag: "Report" }, deadline, hops: 0, done: this.answer })
  })

  private reachesLeader(): boolean {
    const { leader, parts } = this.node.state
    return leader !== null && parts.transport.links().some((link) => link.id === leader && link.connected)
  }

  private readonly answer = (result: AdminResult): void => {
    const report = result._tag === "Reported" ? result.report : null
    for (const resume of this.waiting.splice(0)) resume(report)
  }
}
