/**
 * The leader's one gate for writes: the causes for which they wait outside its log, and until when. A write that waited
 * in the log would end with an unknown outcome. Here it can still be refused for certain.
 */
import { Overloaded } from "../../DistKvError.ts"
import type { OverloadReason } from "../../domain/overload/Reason.ts"
import type { CatchingUp } from "../catchup/CatchingUp.ts"
import type { DiskPacing } from "../disks/DiskPacing.ts"
import type { TimeKeeper } from "../leases/TimeKeeper.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { UploadHold } from "../log/UploadHold.ts"
import type { LeadershipTransfer } from "../membership/LeadershipTransfer.ts"
import type { MembershipChanges } from "../membership/MembershipChanges.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { ClusterSpace } from "../space/ClusterSpace.ts"

interface Refusal {
  readonly reason: OverloadReason
  readonly describe: () => string
  /**
   * A write is refused once it has only this long left. Every heartbeat has found writes waiting for `heldMs`. `bytes`
   * is the size of the write and of those ahead of it, or 0 for the first.
   */
  readonly findMarginMs: (heldMs: number, bytes: number) => number
  readonly findRetryMs: (marginMs: number) => number
}

interface Cause {
  readonly holds: () => boolean
  /** Without it, writes wait until their deadline. */
  readonly refusal?: Refusal
}

interface LeaderParts {
  readonly catchingUp: Pick<CatchingUp, "findWaitMs" | "slowdown">
  readonly changes: Pick<MembershipChanges, "isLeaving">
  readonly disks: Pick<DiskPacing, "holdsWrites" | "marginMs" | "waitsForFollowers">
  readonly log: Pick<LeaderLog, "intake" | "memory">
  readonly space: Pick<ClusterSpace, "holdsWrites">
  readonly time: Pick<TimeKeeper, "holdsCalls">
  readonly transfer: Pick<LeadershipTransfer, "isUnderWay">
  readonly uploads: Pick<UploadHold, "holdsWrites" | "isOutage">
}

type Node = Pick<NodeState, "closing" | "floor" | "id" | "machine" | "now" | "parts" | "space" | "writes">

/** The longest expected wait for a follower. Otherwise writes with long timeouts would crowd out all others. */
const maxFollowerWaitMs = 2000
const MiB = 1024 * 1024

/** The margin of a wait for a checkpoint grows from zero, so that a brief one refuses no hasty caller. */
const findCheckpointMargin = (heldMs: number): number => Math.min(1000, heldMs)

const advise = (remedy: string): string => `; try again later, write less, or ${remedy}`

/** The causes that hold all writes. */
const listCauses = (node: Node, leader: LeaderParts): ReadonlyArray<Cause> => {
  const { catchingUp, changes, disks, log, space, time, transfer, uploads } = leader
  return [
    // The successor will take them.
    { holds: () => transfer.isUnderWay || node.closing || changes.isLeaving },
    // These end with the next measurement of the disk, with the new leader's first commits, or with this turn.
    { holds: () => space.holdsWrites || time.holdsCalls || log.intake.isSpent },
    // The leader raises the level once its first entry is committed.
    { holds: () => !node.floor.isReached },
    {
      holds: () => uploads.holdsWrites,
      refusal: {
        reason: "bucket",
        describe: () =>
          "a write counts only once the bucket has it, and the leader cannot upload now; try again later. " +
          "The backup's problem in the leader's status says why",
        findMarginMs: (heldMs) => uploads.isOutage ? Number.POSITIVE_INFINITY : findCheckpointMargin(heldMs),
        findRetryMs: () => 1000
      }
    },
    {
      holds: () => disks.holdsWrites,
      refusal: {
        reason: "disk",
        describe: () =>
          `${disks.waitsForFollowers ? "the followers' disks do" : `the disk of ${node.id} does`} not keep up with ` +
          `the writes${advise("use disks with more IOPS")}`,
        findMarginMs: () => disks.marginMs,
        findRetryMs: () => 2000
      }
    },
    {
      // On a full disk, no checkpoint would end the wait, and the write is refused at once.
      holds: () => node.machine.dirtyBytes > node.parts.maxDirtyBytes && node.space.fitsCheckpoint,
      refusal: {
        reason: "disk",
        describe: () => `the disk of ${node.id} does not keep up with the checkpoints${advise("use a faster disk")}`,
        findMarginMs: findCheckpointMargin,
        findRetryMs: () => 100
      }
    },
    {
      holds: () => catchingUp.slowdown !== null,
      refusal: {
        reason: "follower",
        describe: () =>
          `writes are slowed until ${catchingUp.slowdown?.follower} has caught up, and too many are waiting; ` +
          "try again later",
        findMarginMs: (_, bytes) => {
          const waitMs = catchingUp.findWaitMs(bytes)
          return waitMs > maxFollowerWaitMs ? Infinity : 2 * waitMs
        },
        findRetryMs: (marginMs) => Math.ceil(Math.min(marginMs / 2, maxFollowerWaitMs) / 2)
      }
    }
  ]
}

/** Small writes may pass those that wait for this cause (`Overtaking.ts`). */
const makeMemoryCause = ({ id, machine, parts }: Node, { log }: LeaderParts): Cause => ({
  holds: () => log.memory.holdsWrites,
  refusal: {
    reason: "memory",
    describe: () =>
      // A read that waits for the processor looks like one that waits for the disk.
      log.memory.cold.holdsWrites && parts.cpu.isStarved
        ? `${id} is short of CPU time, so batches wait for earlier ones` + advise("give it more")
        : (log.memory.cold.holdsWrites
          ? `the store of ${id} is larger than its page cache, so batches wait for its disk`
          : `the checkpoints of ${id} do not keep up with the writes, and its memory limits each to ` +
            `${Math.ceil(machine.checkpointMemoryBound / MiB)} MiB`) + advise("give it more memory or a faster disk"),
    findMarginMs: findCheckpointMargin,
    findRetryMs: () => 500
  }
})

export class WriteGate {
  private readonly node: Node
  private readonly causes: ReadonlyArray<Cause>
  private readonly memory: Cause
  /** Since when every heartbeat has found writes waiting for a cause. */
  private readonly heldSince = new Map<Cause, number>()

  constructor(node: Node, leader: LeaderParts) {
    this.node = node
    this.causes = listCauses(node, leader)
    this.memory = makeMemoryCause(node, leader)
  }

  /** True while no write at all may enter the log. */
  get holdsAll(): boolean {
    for (const cause of this.causes) if (cause.holds()) return true
    return false
  }

  /** Refuses the waiting writes that would run out of time. Called with every heartbeat. */
  refuseLate(): void {
    const { now, writes } = this.node
    if (writes.parkedCount === 0) return this.heldSince.clear()
    for (const cause of [this.memory, ...this.causes]) {
      if (cause.refusal === undefined || !cause.holds()) {
        this.heldSince.delete(cause)
        continue
      }
      const since = this.heldSince.get(cause) ?? now
      this.heldSince.set(cause, since)
      this.refuseFor(cause.refusal, now - since)
    }
  }

  private refuseFor({ describe, findMarginMs, findRetryMs, reason }: Refusal, heldMs: number): void {
    const { now, writes } = this.node
    let ahead = 0
    for (const write of writes.waiting) {
      if (write.phase !== "Parked") continue
      // Its own size counts, so that large writes leave room for small ones. The first may have any size.
      const marginMs = findMarginMs(heldMs, ahead === 0 ? 0 : ahead + write.record.length)
      if (write.isInDoubt || write.deadline - now > marginMs) ahead += write.record.length
      else writes.refuse(write, new Overloaded({ message: describe(), reason, retryAfterMs: findRetryMs(marginMs) }))
    }
  }
}
