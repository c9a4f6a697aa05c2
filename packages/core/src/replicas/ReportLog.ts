/** Logs what a replica waits for, the other clusters that it meets, and the changes that its leaders make. */
import { Effect } from "effect"
import type { ReplicaStatus } from "../DistKvStatus.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { describeChange, describeOtherCluster } from "./Report.ts"

/** In election timeouts. A shorter wait is not logged, nor a later reason that passes sooner, as in a start. */
const settlesIn = 3

/** Returns the function to call with each new status. */
export const makeReportLog = (node: NodeState): (status: ReplicaStatus) => Effect.Effect<void> => {
  const { clock, electionTimeout } = node.parts
  let said: string | null = null
  let last: string | null = null
  let quietUntil = clock() + settlesIn * electionTimeout
  let clusters: ReadonlyArray<string> = []
  // A replica that catches up passes changes that others have logged long ago.
  let changeCount: number | null = null
  return Effect.fnUntraced(function*({ changeCount: count, changes, otherClusters, waiting }: ReplicaStatus) {
    const isCurrent = node.leader !== null && node.commit >= node.commitLag.committed
    if (changeCount !== null && count > changeCount) {
      for (const change of changes.slice(changeCount - count)) yield* Effect.logInfo(describeChange(change))
    }
    if (changeCount !== null || isCurrent || node.role === "Leader") changeCount = count
    for (const other of otherClusters) {
      if (!clusters.includes(other.clusterId)) yield* Effect.logError(describeOtherCluster(other))
      clusters = [...clusters, other.clusterId]
    }
    clusters = otherClusters.map(({ clusterId }) => clusterId)
    if (said !== null && waiting !== last) quietUntil = clock() + settlesIn * electionTimeout
    last = waiting
    if (waiting !== null && (waiting === said || clock() < quietUntil)) return
    if (waiting !== null) yield* Effect.logWarning(`waiting: ${waiting}`)
    said = waiting
    quietUntil = clock() + settlesIn * electionTimeout
  })
}
