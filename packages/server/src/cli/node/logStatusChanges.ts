/** Log lines for operators about changes of a node's role in its cluster. */
import { DistKv, type Shutdown, type Status } from "@distkv/core"
import { backendFor, refusalText } from "@distkv/core/internal"
import { Duration, Effect } from "effect"

/** How often the members are checked. The node reports other changes itself. */
const interval = Duration.seconds(1)
/** A state that lasts less than this is not logged, such as the moment without a leader during a transfer. */
const settling = Duration.millis(50)

/** The leader that this node knows; null before the node belongs to a cluster. */
export const describeLeadership = ({ clusterId, leader, nodeId, term }: Status): string | null => {
  if (clusterId === null) return null
  if (leader === null) return "there is no known leader"
  return leader === nodeId ? `this node is the leader in term ${term}` : `following ${leader} in term ${term}`
}

/** Logs changes of the leader and of the disk space, and refused members, until the node is closed. */
export const logStatusChanges: Effect.Effect<never, Shutdown, DistKv> = Effect.gen(function*() {
  const kv = yield* DistKv
  const backend = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
  let leadership: string | null = null
  let hasSpace = true
  let refused: ReadonlyArray<string> = []
  let wasAccepted = true
  while (true) {
    const changed = backend.nextChange()
    const status = yield* kv.status
    if (wasAccepted && status.refused !== null) {
      yield* Effect.logError(status.replica?.waiting ?? refusalText[status.refused])
    }
    wasAccepted = status.refused === null
    const rolledBack = status.members.filter((member) => member.rolledBack === true).map((member) => member.id)
    for (const id of rolledBack) {
      if (refused.includes(id)) continue
      yield* Effect.logError(
        `${id} came back without entries that it had acknowledged: its directory was replaced by an older copy. It ` +
          "receives nothing and does not count towards the quorum. Replace it with a new node that has a new id and " +
          "an empty directory"
      )
    }
    refused = rolledBack
    const now = describeLeadership(status)
    if (now !== null && now !== leadership) yield* Effect.logInfo(now)
    // A stalled or failed disk is not ready either, which says nothing about its space. The node logs those itself.
    const hadSpace = hasSpace
    if (status.disk === undefined || status.disk.state === "slow") hasSpace = status.ready.storage
    if (hadSpace && !hasSpace) {
      yield* Effect.logWarning(
        "free disk space is below the reserve, or the quota is reached: this node hands over leadership if it can, " +
          "else it accepts only deletes"
      )
    }
    if (!hadSpace && hasSpace) yield* Effect.logInfo("free disk space is above the reserve again")
    leadership = now
    yield* Effect.raceFirst(Effect.andThen(changed, Effect.sleep(settling)), Effect.sleep(interval))
  }
})
