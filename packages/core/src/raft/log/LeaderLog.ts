/**
 * The entries that a leader adds to its log: which writes it accepts, and how much of the log is not committed yet.
 *
 * Invariant: a leader adds entries only at the end of its log, and only with its own term.
 */
import { Overloaded, StorageFull } from "../../DistKvError.ts"
import type { Command } from "../../domain/Command.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { stamp } from "../../formats/RecordCodec.ts"
import { decodeCommand, encodeCommand, freesSpace } from "../../store/Commands.ts"
import { findAttachedLeases } from "../leases/LongLeases.ts"
import { awaitsLostLeases, grantedTtl, mayServe, type Permit } from "../leases/Permit.ts"
import { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { commitIndex } from "../rules/Commitment.ts"
import type { ClusterSpace } from "../space/ClusterSpace.ts"
import { FullDiskAllowance } from "../space/FullDiskAllowance.ts"
import { EmptyClaims } from "../writes/EmptyClaims.ts"
import { IntakeBudget } from "../writes/IntakeBudget.ts"
import { LargeCopies } from "../writes/LargeCopies.ts"
import { MemoryPacing } from "../writes/MemoryPacing.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"
import type { WriteTraces } from "../writes/WriteTraces.ts"
import { HistoryCutter } from "./HistoryCutter.ts"
import type { UploadHold } from "./UploadHold.ts"

/** Why a leader is overloaded. */
const causes = {
  callers: ["limit", "too many were forwarded at once", "make fewer calls at once"],
  log: ["limit", "the voters' disks or links do not keep up", "write less at once"],
  bucket: ["bucket", "their uploads to the bucket do not keep up", "write less at once"],
  applying: ["cpu", "its CPU does not keep up", "give it more CPU time"],
  checkpoints: ["disk", "its disk does not keep up with the checkpoints", "give it a faster disk or more space"]
} as const

export class LeaderLog {
  uncommittedBytes = 0
  readonly history: HistoryCutter
  readonly intake: IntakeBudget
  readonly memory: MemoryPacing
  readonly notes: NoteWriter
  private readonly node: NodeState
  private readonly traces: WriteTraces
  private readonly space: ClusterSpace
  private readonly uploads: UploadHold
  private readonly copies: LargeCopies
  private readonly emptyClaims: EmptyClaims
  private readonly firstIndex: LogIndex
  /** The last entry that a quorum holds, once that is one of this term. */
  private agreed: LogIndex
  /** New entries that the observer has not seen yet. */
  private fresh: Array<LogEntry> = []
  /** Null while data is accepted. */
  private allowance: FullDiskAllowance | null = null

  /** Begins with an entry of the leader's own term, without which it can commit nothing (§5.4.2, thesis §6.4). */
  constructor(node: NodeState, traces: WriteTraces, space: ClusterSpace, uploads: UploadHold) {
    this.uploads = uploads
    this.agreed = node.commit
    this.space = space
    this.node = node
    this.traces = traces
    this.copies = new LargeCopies(node)
    this.intake = new IntakeBudget(node)
    this.memory = new MemoryPacing(node)
    this.emptyClaims = new EmptyClaims(node, this.intake)
    this.history = new HistoryCutter(node, this, space)
    this.firstIndex = this.add({ _tag: "NoOp" })
    this.notes = new NoteWriter(node, this.firstIndex, (command) => {
      const index = this.add(command)
      this.observe()
      return index
    })
  }

  /** True if an entry of the leader's own term is committed. */
  get isSettled(): boolean {
    return this.node.commit >= this.firstIndex
  }

  /** True if this node has applied its first entry, and so all that earlier leaders have left. */
  get hasAppliedOwn(): boolean {
    return this.node.machine.applied >= this.firstIndex
  }

  /** Adds one of the leader's own commands. */
  add(command: Command): LogIndex {
    return this.append(encodeCommand(command)).index
  }

  /** Answers a claim that would find no job. Returns the index that its caller waits for, or null for other writes. */
  answerEmptyClaim(write: PendingWrite): LogIndex | null {
    return this.hasAppliedOwn ? this.emptyClaims.answer(write) : null
  }

  /** Adds a write to the log, refuses it, or lets it wait for space. Returns true if it was added. */
  take(write: PendingWrite): boolean {
    const { machine, parts, term, writes } = this.node
    const { isOverrun, refusal } = this.space
    if (parts.permit !== undefined && !this.isPermitted(parts.permit, write)) return false
    if (this.copies.absorb(write)) return false
    if (!this.space.headroom.admit(write)) return false
    if (refusal === null) this.allowance = null
    else if (!this.fitsFullDisk(write)) {
      if (this.space.giveUpNewest()) writes.park(write)
      else writes.refuse(write, new StorageFull({ message: refusal }))
      return false
    }
    // A single write is always accepted, however small the limit is.
    const exceeds = this.uncommittedBytes > 0 &&
      this.uncommittedBytes + write.record.length > parts.limits.uncommittedBytes
    // On a full disk, the changes would fill the memory. If applying is slower than committing, callers would give up
    // before their writes are applied.
    if (exceeds || isOverrun || machine.dirtyBytes > parts.maxDirtyBytes || this.node.applying.isBehind()) {
      const slow = this.agreed > this.node.commit ? causes.bucket : causes.log
      this.refuse(write, exceeds ? slow : this.node.applying.isBehind() ? causes.applying : causes.checkpoints)
      return false
    }
    const { index } = this.append(write.record)
    writes.log(write, index, term)
    write.hasEntry = true
    if (write.trace !== null) this.traces.logged(write.trace, { index, term })
    return true
  }

  private fitsFullDisk(write: PendingWrite): boolean {
    const { log, machine } = this.node
    const allowance = this.allowance ??= new FullDiskAllowance()
    return this.intake.spend(() => allowance.admit(machine, write, log.last + 1, freesSpace(write.record)))
  }

  /** Otherwise the write waits for the next record in the bucket, or is refused. */
  private isPermitted(permit: Permit, write: PendingWrite): boolean {
    const { machine, writes } = this.node
    const ttl = grantedTtl(write.record)
    if (awaitsLostLeases(machine) && (ttl > 0 || findAttachedLeases(decodeCommand(write.record)).length > 0)) {
      const message = "this cluster has taken over from one that may have granted locks and leases, and grants none " +
        "until those are over; try again later"
      writes.refuse(write, new Overloaded({ message, reason: "takeover", retryAfterMs: 500 }))
      return false
    }
    const verdict = permit.allowsLease(ttl) && mayServe(this.node) ? this.uploads.checkHistory(write) : "wait"
    if (verdict === "go") return true
    if (verdict === "wait") writes.park(write)
    else writes.refuse(write, verdict)
    return false
  }

  /** Refuses a write because the leader is overloaded. */
  refuse(write: PendingWrite, [reason, cause, remedy]: (typeof causes)[keyof typeof causes] = causes.callers): void {
    const message = `the leader has too many writes in progress, because ${cause}; try again later, or ${remedy}`
    this.node.writes.refuse(write, new Overloaded({ message, reason, retryAfterMs: 100 }))
  }

  /** Shows new entries to the observer. */
  observe(): void {
    if (this.fresh.length === 0) return
    this.node.observeAppended(this.fresh)
    this.fresh = []
  }

  /** Commits what a quorum holds, and the bucket if it must. `match` returns the last durable index of a node. */
  advanceCommit(match: (id: NodeId) => LogIndex): void {
    const { commit, log, membership, term } = this.node
    if (commit === log.last) return
    this.agreed = commitIndex({ membership, match, termAt: (at) => log.termAt(at) }, term, this.agreed)
    const index = this.uploads.limit(this.agreed)
    if (index === commit) return
    for (let i = Math.max(commit + 1, this.firstIndex); i <= index; i++) {
      this.uncommittedBytes -= log.entryAt(i as LogIndex)?.record.length ?? 0
    }
    this.node.commitTo(index)
  }

  private append(record: Uint8Array): LogEntry {
    const { log, term } = this.node
    const entry = stamp(record, term, (log.last + 1) as LogIndex)
    this.node.append(entry)
    this.memory.logged(entry)
    this.copies.note(entry)
    this.emptyClaims.note(entry)
    this.fresh.push(entry)
    this.uncommittedBytes += entry.record.length
    return entry
  }
}
