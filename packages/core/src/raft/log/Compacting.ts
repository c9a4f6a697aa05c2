/** Drops the beginning of a node's log. */
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { dropUpTo, roomForFollowers } from "../rules/Compaction.ts"

/** The most bytes of log that this node keeps for a follower whose snapshot has `snapshotBytes`. */
export const findLogRoom = ({ diskSpace, log, parts }: NodeState, snapshotBytes: number): number =>
  roomForFollowers(parts.limits, snapshotBytes, log.bytesAfter(0) + (diskSpace.left ?? Number.POSITIVE_INFINITY))

/**
 * Drops entries that a checkpoint holds and no follower in contact needs. They leave the memory first, then the disk.
 */
export const compact = (node: NodeState): void => {
  const { log, machine, parts } = node
  const { after = Number.POSITIVE_INFINITY, snapshotBytes = null } = node.leadership?.needed() ?? {}
  const index = dropUpTo({
    base: log.base.index,
    last: log.last,
    lowestWithin: (bytes) => log.lowestWithin(bytes),
    // After a snapshot was installed, the state may be ahead of the log on disk.
    checkpointed: Math.min(machine.checkpointed, node.durable.index) as LogIndex,
    needed: Math.min(after, parts.permit?.neededAfter ?? after),
    roomBytes: findLogRoom(node, snapshotBytes ?? 0),
    isAwaited: snapshotBytes !== null
  }, parts.limits)
  if (index === null) return
  log.dropUpTo(index)
  parts.compact(index)
}
