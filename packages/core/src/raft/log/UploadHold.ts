/**
 * Holds a leader's commit index back until the bucket has the entries, for clusters whose disks do not last.
 *
 * Invariant (I311): while the hold is on, no node applies an entry that the chain lacks, so nobody sees it. Only the
 * founding entry is exempt, because the first snapshot needs a state.
 *
 * The hold is on from when any voter wants it until none does, and the note `bucket` tells that to later leaders. The
 * removal of that note is held too. So a state that was restored with the note has all that any caller has seen, unless
 * a leader without a bucket has outlived all voters that wanted the hold.
 */
import { Overloaded } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { mayAwaitUploads } from "../../domain/LogRules.ts"
import { type Membership, voterIds } from "../../domain/Membership.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { findOldestRead } from "../../store/findOldestRead.ts"
import { mayServe } from "../leases/Permit.ts"
import type { LeadershipTransfer } from "../membership/LeadershipTransfer.ts"
import type { PromotionCheck } from "../membership/PromotionCheck.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"

/** New writes stay out of the log once entries have waited this long for their upload, … */
const slowMs = 2000
/** … and are refused without waiting once the bucket has been stuck for this long. */
const outageMs = 5000
/** A write that reads the history holds up the others for this long, while a snapshot with that history is uploaded. */
const historyWaitMs = 1000

export class UploadHold {
  private isOn = false
  private stuckSince: number | null = null
  private membership: Membership | null = null
  private readonly node: NodeState
  private readonly promotion: Pick<PromotionCheck, "isLive" | "reports">

  constructor(node: NodeState, promotion: UploadHold["promotion"]) {
    this.node = node
    this.promotion = promotion
    if (node.parts.permit !== undefined) node.parts.permit.waitingSince = null
    this.decide()
  }

  /** True while the leader has no permit, or a write that entered the log would probably have an unknown outcome. */
  get holdsWrites(): boolean {
    if (!this.isOn) return false
    const { now, parts: { permit } } = this.node
    if (!mayServe(this.node)) return true
    return permit === undefined || permit.isStuck || now - (permit.waitingSince ?? now) > slowMs
  }

  get isOutage(): boolean {
    // A leader without a permit soon offers its place, and waiting writes would time out during the change.
    return this.stuckSince !== null && this.node.now - this.stuckSince > (mayServe(this.node) ? outageMs : slowMs)
  }

  /** The index up to which the entries that a quorum holds may be committed. */
  limit(agreed: LogIndex): LogIndex {
    const { commit, membership, now, parts: { permit } } = this.node
    if (membership !== this.membership) this.decide()
    if (permit === undefined) return this.isOn ? commit : agreed
    permit.agreedIndex = Math.max(permit.agreedIndex, agreed)
    const index = this.isOn ? Math.min(agreed, Math.max(commit, permit.uploadedIndex, 1)) as LogIndex : agreed
    permit.waitingSince = index === agreed ? null : index > commit ? now : permit.waitingSince ?? now
    return index
  }

  /** Called with every heartbeat. A leader without a bucket gives way to a voter that wants the hold. */
  beat(notes: NoteWriter, transfer: Pick<LeadershipTransfer, "handTo" | "isUnderWay">): void {
    const { membership, now, parts: { permit } } = this.node
    this.decide()
    this.stuckSince = this.holdsWrites ? this.stuckSince ?? now : null
    if (transfer.isUnderWay || !mayAwaitUploads(membership)) return
    if (this.isWanted) notes.write("bucket", [1])
    else if (this.listOthers().every((id) => this.promotion.reports.has(id))) notes.write("bucket", null)
    if (this.isOn && permit === undefined) transfer.handTo(this.wants)
  }

  /**
   * A write that reads the history needs a snapshot with that history before it in the chain. Returns "wait" while that
   * may come soon.
   */
  checkHistory({ deadline, record }: PendingWrite): "go" | "wait" | Overloaded {
    const { log, now, parts: { permit }, writes } = this.node
    if (!this.isOn || permit === undefined) return "go"
    const oldest = findOldestRead(record)
    if (oldest >= permit.historyFrom) {
      if (oldest < Infinity) permit.pastReaderIndex = log.last + 1
      return "go"
    }
    const isAlone = writes.count <= 1 && deadline - now > historyWaitMs
    if (now - (permit.historyWantedAt ??= now) < historyWaitMs || isAlone) return "wait"
    const message =
      "this txn writes and reads the history, which is being uploaded to the bucket first; try again later"
    return new Overloaded({ message, reason: "bucket", retryAfterMs: 1000 })
  }

  private readonly wants = (id: NodeId): boolean => this.promotion.reports.get(id)?.awaitsUploads === true

  private get isWanted(): boolean {
    return this.node.parts.permit?.wantsHold === true || this.listOthers().some(this.wants)
  }

  private listOthers(): ReadonlyArray<NodeId> {
    return voterIds(this.node.membership).filter((id) => id !== this.node.id)
  }

  private decide(): void {
    const { machine, membership, parts: { permit } } = this.node
    const { isLive, reports } = this.promotion
    const isNoted = readNote(machine.leases, "bucket") !== null
    // Without a bucket of its own, a leader waits only for a voter that can take over.
    const mayTakeOver = (id: NodeId): boolean =>
      isLive(id) && reports.get(id)?.leaving !== true && (reports.has(id) ? this.wants(id) : isNoted)
    this.membership = membership
    this.isOn = mayAwaitUploads(membership) &&
      (permit === undefined ? this.listOthers().some(mayTakeOver) : isNoted || this.isWanted)
    if (permit !== undefined) permit.holdsCommits = this.isOn
  }
}
