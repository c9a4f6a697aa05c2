/**
 * A leader's part in indexes: it fills and drops them, one small entry at a time. How far each has come is in the
 * state, so a successor continues.
 *
 * Steps go behind users' writes: none is logged while writes wait, or if it could make them wait for a checkpoint. But
 * each heartbeat allows one, so that an index also becomes ready under a load that never ends.
 */
import { chooseStep } from "../../store/commands/indexes/IndexSteps.ts"
import type { Index } from "../../store/tables/Indexes.ts"
import { mayServe } from "../leases/Permit.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { ClusterSpace } from "../space/ClusterSpace.ts"
import type { WriteGate } from "../writes/WriteGate.ts"

interface LeaderParts {
  readonly gate: Pick<WriteGate, "holdsAll">
  readonly log: Pick<LeaderLog, "add" | "hasAppliedOwn" | "memory" | "observe">
  readonly space: Pick<ClusterSpace, "refusal">
}

export class IndexBuilder {
  private readonly node: NodeState
  private readonly leader: LeaderParts
  /** The entry of the last step. The next one waits until it is applied. */
  private stepIndex = 0
  private steps = 0

  constructor(node: NodeState, leader: LeaderParts) {
    this.node = node
    this.leader = leader
  }

  /** True if `advance` would log a step. */
  get isDue(): boolean {
    return this.findNext(false) !== undefined
  }

  advance(isHeartbeat = false): void {
    const index = this.findNext(isHeartbeat)
    if (index === undefined) return
    const { leader: { log }, node: { diskSpeed, parts } } = this
    const most = Math.min(chooseStep(parts.turnWork), Math.ceil(diskSpeed.limit), log.memory.maxExpiringKeys)
    this.stepIndex = log.add({ _tag: "AdvanceIndex", id: index.id, drops: index.state === "dropping", most })
    this.steps++
    log.observe()
  }

  /** The indexes take turns. On a full disk, only drops continue. */
  private findNext(isHeartbeat: boolean): Index | undefined {
    const { leader: { gate, log, space }, node } = this
    const { unfinished } = node.machine.tables.indexes
    if (unfinished.length === 0 || node.machine.applied < this.stepIndex || !log.hasAppliedOwn) return undefined
    if (gate.holdsAll || log.memory.holdsExpiry || !mayServe(node) || !(isHeartbeat || this.hasRoom)) return undefined
    const allowed = unfinished.filter(({ state }) => state === "dropping" || space.refusal === null)
    return allowed[this.steps % allowed.length]
  }

  /** While a checkpoint is written, the next one cannot begin, so half of it is left to users. */
  private get hasRoom(): boolean {
    const { diskSpeed, machine, parts, writes } = this.node
    const memoryBound = machine.checkpointMemoryBound / (machine.isFrozen ? 2 : 1)
    return writes.parkedCount === 0 && !diskSpeed.isCheckpointFull && machine.checkpointMemory < memoryBound &&
      machine.dirtyBytes < parts.maxDirtyBytes / 2
  }
}
