/**
 * A leader's view of the disk space of all members. As room runs out, the history gives way first, then writes wait for
 * checkpoints, then caches and new jobs are refused (`Headroom.ts`), and at last only deletes are accepted.
 *
 * Invariant: data is accepted only if the leader and a quorum had room at their last report. An entry that no quorum
 * can store would block the deletes behind it.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { insertInOrder, isHigher } from "../../domain/order/insertInOrder.ts"
import type { SpaceReport } from "../../domain/PeerMessage.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { majority } from "../rules/Quorum.ts"
import { Headroom } from "./Headroom.ts"
import { countBelowQuota, limitBacklog } from "./OwnSpace.ts"
import { StalledFollowers } from "./StalledFollowers.ts"

/** This much history stays on a full disk, so that watches which keep up do not fail. */
const leastHistoryBytes = 1024 * 1024
/** How long writes wait for a cut of the history to free space, in milliseconds. */
const reliefMs = 1500
/** How long the newest revision is kept if no write needs its space, in milliseconds. */
const sparedMs = 10_000

const remedy = "only deletes are accepted until there is more space"
/** Free pages may be too scattered for large values. */
const lastRemedy = "if deleting does not help, run `distkv defrag`"

export class ClusterSpace {
  /** Why data is refused; null if it is not. */
  refusal: string | null = null
  /** The history may take as much as the fullest voter has left. */
  historyBytes = Number.POSITIVE_INFINITY
  readonly headroom: Headroom
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly resume: () => void
  private readonly stalled: StalledFollowers
  private readonly reports = new Map<NodeId, SpaceReport>()
  /** Writes wait while the log's total size is above this. */
  private logLimit = Number.POSITIVE_INFINITY
  private hadRoomAt = Number.NEGATIVE_INFINITY
  private spared = { revision: -1, until: 0 }
  private awaitsCut = false
  private cutAt = Number.NEGATIVE_INFINITY

  /** `resume` takes the writes that have waited, before any new ones. */
  constructor(node: NodeState, replication: Replication, resume: () => void) {
    this.resume = resume
    this.node = node
    this.replication = replication
    this.headroom = new Headroom(node)
    this.stalled = new StalledFollowers(node, replication.progress)
    this.update()
  }

  /** True if writes must wait until a checkpoint shows whether there is room for them. */
  get holdsWrites(): boolean {
    if (this.headroom.holdsWrites) return true
    return this.refusal === null ? this.node.log.totalBytes > this.logLimit : this.awaitsCut
  }

  /** True if even deletes come faster than checkpoints. */
  get isOverrun(): boolean {
    return this.refusal !== null && this.node.log.totalBytes > this.logLimit + limitBacklog(0)
  }

  /**
   * Returns true if the newest revision stays for now, although it is too large. So watches see a large range delete,
   * and its caller can still compact up to it.
   */
  spareNewest(): boolean {
    const { machine: { revision }, now } = this.node
    if (this.spared.revision !== revision) this.spared = { revision, until: now + sparedMs }
    return now < this.spared.until && !this.headroom.holdsWrites
  }

  /** A write is about to be refused. Returns true if it should wait instead, until the newest revision is cut. */
  giveUpNewest(): boolean {
    const { machine: { revision }, now } = this.node
    if (this.spared.revision !== revision || now >= this.spared.until) return false
    this.spared.until = now
    this.hadRoomAt = now
    this.cutAt = now
    this.awaitsCut = true
    return true
  }

  reported(from: NodeId, report: SpaceReport | undefined): void {
    if (report === undefined) return void this.reports.delete(from)
    this.reports.set(from, report)
    this.stalled.reported(from, report)
    this.update()
  }

  /** Called with every heartbeat, report and measurement. */
  update(): void {
    const { node, replication, reports } = this
    const { diskSpace, log, machine, membership, now, parts, space } = node
    const wasHolding = this.holdsWrites
    for (const id of reports.keys()) if (!replication.progress.has(id)) reports.delete(id)
    const own = { room: space.room, checkpointed: diskSpace.checkpointed }
    const roomsOfVoters: Array<number> = []
    const backlogsLeft: Array<number> = []
    const countedRooms: Array<number> = []
    // An entry of an index may be as long as the write that makes it.
    const findBacklogLeft = ({ checkpointed, room }: SpaceReport): number =>
      limitBacklog(room) / (1 + machine.tables.indexes.mostPerKey) - log.bytesAfter(checkpointed)
    let voters = 0
    let leastRoom = own.room
    for (const { id, standing } of membership.members) {
      if (standing === "voter") voters++
      if (standing === "learner" || !replication.isLive(id, parts.electionTimeout)) continue
      // A member that tells nothing has no limit.
      const report = id === node.id ? own : reports.get(id) ?? { ...own, room: Number.POSITIVE_INFINITY }
      leastRoom = Math.min(leastRoom, report.room)
      if (standing !== "voter") continue
      insertInOrder(roomsOfVoters, report.room, isHigher)
      insertInOrder(backlogsLeft, findBacklogLeft(report), isHigher)
      insertInOrder(countedRooms, Number.isFinite(report.room) ? report.room : own.room, isHigher)
    }
    const quorum = majority(voters)
    this.logLimit = log.totalBytes + Math.min(findBacklogLeft(own), ...backlogsLeft.slice(0, quorum))
    this.refusal = this.explain(Math.min(own.room, ...roomsOfVoters.slice(0, quorum)) > 0)
    if (this.refusal === null) this.hadRoomAt = now
    this.headroom.update(countedRooms[quorum - 1] ?? own.room)
    this.historyBytes = Math.max(leastHistoryBytes, Math.min(leastRoom, this.headroom.historyBytes))
    const { historyBytes, historyCutBytes } = machine.counters
    if (historyBytes - historyCutBytes > this.historyBytes) this.cutAt = now
    this.awaitsCut = now - Math.min(this.hadRoomAt, this.cutAt) < reliefMs
    if (wasHolding && !this.holdsWrites) this.resume()
  }

  private explain(quorumHasRoom: boolean): string | null {
    const { diskSpace: { isFull, state }, space } = this.node
    if (countBelowQuota(state) <= 0) return `the data has reached its quota of ${state!.quotaBytes} bytes: ${remedy}`
    if (isFull && space.room > 0) return `free disk space is below the reserve while a snapshot is sent: ${remedy}`
    if (isFull) return `free disk space is below the reserve: ${remedy}; ${lastRemedy}`
    if (quorumHasRoom) return null
    const full = [...this.reports].filter(([, { room }]) => room === 0).map(([id]) => id).join(", ")
    return `the disk reserve or the quota is reached on ${full}, and the other voters are no quorum: ${remedy}`
  }
}
