/** The writes that reach a leader: each enters the log, waits in the order of its arrival, or is refused. */
import { needsClock } from "../../store/Commands.ts"
import type { CatchingUp } from "../catchup/CatchingUp.ts"
import type { TimeKeeper } from "../leases/TimeKeeper.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { Replication } from "../log/Replication.ts"
import type { LeaderHealth } from "../roles/LeaderHealth.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "./PendingWrite.ts"
import type { WriteGate } from "./WriteGate.ts"

interface LeaderParts {
  readonly catchingUp: Pick<CatchingUp, "spend">
  readonly health: Pick<LeaderHealth, "offer">
  readonly log: LeaderLog
  readonly replication: Pick<Replication, "awaited">
  readonly time: Pick<TimeKeeper, "clearWay" | "knowsTime" | "tellTime">
}

export class Proposals {
  private readonly node: Pick<NodeState, "diskSpace" | "now" | "parts" | "writes">
  private readonly leader: LeaderParts
  private readonly gate: Pick<WriteGate, "holdsAll">
  /** True if a write was parked before it could try to pass those that wait for memory, as before the election. */
  private hasUnjudged = true

  constructor(node: Proposals["node"], leader: LeaderParts, gate: Proposals["gate"]) {
    this.node = node
    this.leader = leader
    this.gate = gate
  }

  takeForwarded(write: PendingWrite | null): void {
    if (write === null) return
    const { limits: { pendingBytes, pendingWrites } } = this.node.parts
    const { bytes, count } = this.node.writes
    if (count > 2 * pendingWrites || bytes > 2 * pendingBytes) this.leader.log.refuse(write)
    else this.propose(write)
  }

  propose(write: PendingWrite): void {
    const { leader: { catchingUp, health, log, replication, time }, node } = this
    // The next sweep fails it, and nothing was written.
    if (write.deadline <= node.now) return
    // A write that would be refused waits for a successor with space, which need not wait for the next heartbeat.
    if (node.diskSpace.isFull) health.offer()
    const isTimed = needsClock(write.record)
    if (this.mustWait(write, isTimed && !time.knowsTime)) return node.writes.park(write)
    if (!time.clearWay(write)) {
      this.hasUnjudged = true
      return node.writes.park(write)
    }
    if (isTimed) time.tellTime(write.record)
    const answeredAt = log.answerEmptyClaim(write)
    if (answeredAt === null && !log.take(write)) return
    if (answeredAt === null) catchingUp.spend(write.record.length)
    if (write.origin !== null) replication.awaited(write.origin.from, answeredAt ?? write.index)
  }

  takeParked(): void {
    if (this.gate.holdsAll || (this.leader.log.memory.holdsWrites && !this.hasUnjudged)) return
    this.hasUnjudged = false
    for (const write of this.node.writes.takeParked()) if (write.phase === "Parked") this.propose(write)
  }

  private mustWait(write: PendingWrite, lacksClock: boolean): boolean {
    const { memory } = this.leader.log
    const holdsAll = lacksClock || this.gate.holdsAll
    const isBehind = this.node.writes.parkedCount > 0
    if (!holdsAll && memory.holdsWrites && !(isBehind && this.hasUnjudged)) return !memory.letsOvertake(write)
    // Without a comparison of their keys, no write passes a parked one.
    return this.hasUnjudged = holdsAll || isBehind
  }
}
