/** Describes a slow or stalled disk for the status and the log. */
import type { Status } from "../../DistKvStatus.ts"
import type { NodeState } from "../roles/NodeState.ts"

const remedy = "write less, or use disks with more IOPS"

/** Undefined while the disk keeps up. */
export const readDiskStatus = ({ diskSpeed, leadership }: NodeState): Status["disk"] => {
  if (diskSpeed.isStalled) {
    return { state: "stalled", problem: "the disk has stalled: this node is not ready until its writes complete" }
  }
  if (leadership !== null && leadership.disks.slowedSince !== null) {
    const whose = diskSpeed.isLimited ? "this node's disk is" : "the voters' disks are"
    return { state: "slow", problem: `writes wait, because ${whose} too slow: ${remedy}` }
  }
  return diskSpeed.isLimited && diskSpeed.isSlow
    ? { state: "slow", problem: `the disk is slow, and its checkpoints delay writes: ${remedy}` }
    : undefined
}
