/**
 * Reads that wait on this node, first for a read index and then for the state to reach it.
 *
 * All reads without an index share the next request to the leader. Request ids are never reused, so a late reply to an
 * abandoned request confirms nothing (thesis §6.4).
 */
import type { ReadError } from "../../DistKvError.ts"
import { DeadlineExceeded, NoLeader } from "../../DistKvError.ts"
import type { LogIndex, Revision } from "../../domain/Position.ts"
import { waitWork } from "../../store/keys/Work.ts"
import { Deadlines } from "../roles/Deadlines.ts"
import { Thresholds } from "../roles/Thresholds.ts"
import { moveToBack } from "./TakingTurns.ts"

/**
 * Bytes that callers may read in one turn, apart from the last read. Hundreds of pages at once would hold up
 * heartbeats, and fill the memory before the first page is sent.
 */
const lookedMost = 4 * 1024 * 1024
/** The cost of answering a read of any size, in bytes. */
const answerWeight = 4096
/** Reads that skip the queue may wait so long for the disk between two turns. Later ones join the queue. */
const maxImmediateWork = 50 * waitWork

/** From so many unfinished reads on, they go first. Each holds a part of its answer, up to 16 MiB. */
const unfinishedMost = 8

/** Null if the read may be served from this node's state now. */
export type ReadSettlement = ReadError | null

export interface PendingRead {
  /** Milliseconds, monotonic. */
  readonly deadline: number
  /** The revision that the state must have reached; 0 for any. */
  readonly minRevision: Revision
  /** Called once, then cleared so that the caller can be garbage-collected. */
  settle: (settlement: ReadSettlement) => void
  /** True if the read waits only for `minRevision` and needs no confirmation by the leader. */
  readonly local: boolean
  /** The index that the state must have reached; null until the leader has answered. */
  readIndex: LogIndex | null
  settled: boolean
  /** True once it has met a key whose time has passed. */
  awaitsDeletion?: true
  /** The credential that asks; undefined for the node's own process and for admins. */
  readonly share?: object | undefined
}

/** True if the read waits only for its turn. */
export const isServable = (
  { minRevision, readIndex }: PendingRead,
  state: { readonly applied: LogIndex; readonly isReplacing: boolean; readonly revision: Revision }
): boolean => readIndex !== null && readIndex <= state.applied && minRevision <= state.revision && !state.isReplacing

const findShare = ({ share }: PendingRead): object | undefined => share

export class PendingReads {
  private readonly deadlines = new Deadlines<PendingRead>()
  /** Reads without an index that are not part of a request yet. */
  private waiting: Array<PendingRead> = []
  private asked: { readonly id: number; readonly at: number; readonly reads: ReadonlyArray<PendingRead> } | null = null
  /** Reads that got their index in this turn. */
  private confirmed: Array<PendingRead> = []
  /** Reads whose index, or then revision, the state has not reached. */
  private readonly byIndex = new Thresholds<PendingRead>()
  private readonly byRevision = new Thresholds<PendingRead>()
  /** Reads that the state can serve. Each is told when its turn comes, before its deadline. */
  private ready: Array<PendingRead> = []
  /** Reads that have begun in this turn and go on in the next one. */
  private unfinished: Array<PendingRead> = []
  /** Reads that have begun and are not finished. */
  private readonly begun = new Set<PendingRead>()
  /** Failed reads whose callers are not told yet. */
  private failed: Array<readonly [PendingRead, ReadError]> = []
  /** Bytes that callers have read in this turn. */
  private weight = 0
  /** Bytes that they have read since `release` last asked for a pause. */
  private unpaused = 0
  /** How long reads that skipped the queue have waited for the disk since the last turn, in the unit of `Work.ts`. */
  private immediateWork = 0
  /** The index that the read which is being served waits for; 0 if it does not. */
  private awaitedIndex = 0
  count = 0
  /** How often a caller was told to read. */
  servedCount = 0
  /** True if a local read waits for a revision. A request to the leader brings the entries that it has deferred. */
  lacksRevision = false

  get isIdle(): boolean {
    return this.count === 0
  }

  get nextDeadline(): number {
    return this.deadlines.next
  }

  /** The number of references to reads. Those of settled reads disappear a little later. */
  get places(): number {
    return this.waiting.length + (this.asked?.reads.length ?? 0) + this.confirmed.length + this.byIndex.size +
      this.byRevision.size + this.ready.length + this.unfinished.length + this.failed.length
  }

  admit(read: PendingRead): void {
    this.count++
    this.deadlines.add(read)
  }

  /** Waits for the next request to the leader, or for this node to lead. */
  wait(read: PendingRead): void {
    if (read.settled) return
    if (read.local) this.confirm(read, 0 as LogIndex)
    else this.waiting.push(read)
  }

  takeWaiting(): ReadonlyArray<PendingRead> {
    const waiting = this.waiting
    this.lacksRevision = false
    if (waiting.length > 0) this.waiting = []
    return waiting
  }

  /** True if a follower should ask its leader now. */
  get wantsQuestion(): boolean {
    return (this.waiting.length > 0 || this.lacksRevision) && this.asked === null
  }

  ask(id: number, at: number): void {
    this.asked = { id, at, reads: this.waiting }
    this.lacksRevision = false
    this.waiting = []
  }

  /** True if the current request has this id. */
  awaits(id: number): boolean {
    return this.asked?.id === id
  }

  /**
   * Handles the leader's reply. `index` is null if the leader could not confirm its leadership. Replies to other
   * requests are ignored.
   */
  answered(id: number, index: LogIndex | null): void {
    if (this.asked === null || this.asked.id !== id) return
    const { reads } = this.asked
    this.asked = null
    for (const read of reads) {
      if (index === null) this.wait(read)
      else this.confirm(read, index)
    }
  }

  /** Abandons the current request if it was sent before `before`. Its reads wait for the next one. */
  abandon(before: number): void {
    if (this.asked === null || this.asked.at > before) return
    for (const read of this.asked.reads) this.wait(read)
    this.asked = null
  }

  confirm(read: PendingRead, index: LogIndex): void {
    if (read.settled) return
    read.readIndex = index
    this.confirmed.push(read)
  }

  /** Finds the reads that a state at `applied` and `revision` can serve. */
  serve(applied: LogIndex, revision: Revision): void {
    if (this.confirmed.length > 0) {
      for (const read of this.confirmed) {
        if (read.readIndex! <= applied) this.look(read, revision)
        else this.byIndex.add(read.readIndex!, read)
      }
      this.confirmed = []
    }
    if (!this.byIndex.isEmpty) this.byIndex.reach(applied, (read) => this.look(read, revision))
    if (!this.byRevision.isEmpty) this.byRevision.reach(revision, (read) => this.ready.push(read))
  }

  /** The state has reached the read's index, but perhaps not its revision. */
  private look(read: PendingRead, revision: Revision): void {
    if (read.minRevision <= revision) this.ready.push(read)
    else this.byRevision.add(read.minRevision, read)
  }

  expire(now: number, leaderless: boolean): void {
    const expired = this.deadlines.expire(now)
    if (expired.length === 0) return
    for (const read of expired) {
      this.settle(
        read,
        leaderless && read.readIndex === null
          ? new NoLeader({ message: "no leader confirmed the read within the deadline" })
          : new DeadlineExceeded({
            message: read.readIndex === null
              ? "the leader could not confirm within the deadline that it is still the leader"
              : read.awaitsDeletion === true
              ? "the read has met keys whose ttl has passed, and they were not deleted within the deadline; try again"
              : "this node did not reach the required revision, or did not finish reading, within the deadline"
          })
      )
    }
    this.waiting = this.waiting.filter((read) => !read.settled)
    this.ready = this.ready.filter((read) => !read.settled)
    this.byIndex.prune((read) => read.settled)
    this.byRevision.prune((read) => read.settled)
  }

  settle(read: PendingRead, error: ReadError): void {
    if (read.settled) return
    this.leave(read)
    this.failed.push([read, error])
  }

  settleAll(error: ReadError): void {
    for (const read of this.deadlines.clear()) this.settle(read, error)
    this.waiting = []
    this.confirmed = []
    this.ready = []
    this.unfinished = []
    this.byIndex.clear()
    this.byRevision.clear()
    this.asked = null
  }

  /** Calls `settle` of a read again in a later turn, normally after the reads that wait. Its deadline stays. */
  again(read: PendingRead, settle: PendingRead["settle"]): void {
    read.settled = false
    read.settle = settle
    this.admit(read)
    if (this.awaitedIndex > 0) {
      read.awaitsDeletion = true
      return this.byIndex.add(read.readIndex = this.awaitedIndex as LogIndex, read)
    }
    this.begun.add(read)
    this.unfinished.push(read)
  }

  /** The read that is being served has met ended keys. `again` lets it wait until this index is applied. */
  awaitEntry(index: number): void {
    this.awaitedIndex = index
  }

  /** Adds the cost of a caller's read, in bytes. */
  looked(weight: number): void {
    this.weight += weight
  }

  /** False if a stale read must wait for its turn too, because a burst of them is holding up the node. */
  get allowsImmediate(): boolean {
    return this.immediateWork < maxImmediateWork
  }

  /** A read that skipped the queue has waited so long for the disk. */
  waitedImmediately(diskWork: number): void {
    this.immediateWork += diskWork
  }

  /**
   * Tells callers that their reads are settled. A caller that may be served reads the state at once, if `mayLook`.
   * Reads beyond `lookedMost` wait for another turn. Returns true if there are any, or if sockets and timers are due:
   * a caller in this process that reads again as soon as it is answered starts turn after turn without a pause.
   */
  release(mayLook: boolean): boolean {
    this.tellFailed()
    const { ready } = this
    this.unpaused += this.immediateWork
    this.immediateWork = 0
    if (!mayLook || ready.length === 0) return this.takePause()
    this.weight = 0
    let next = 0
    while (next < ready.length && this.weight < lookedMost) {
      const read = ready[next++]!
      if (read.settled) continue
      this.leave(read)
      this.weight += answerWeight
      this.servedCount++
      this.awaitedIndex = 0
      tell(read, null)
    }
    // If a read has found damaged data, the node has stopped and settled all others.
    if (this.ready === ready) {
      this.reorder(next)
      this.unpaused += this.weight
    }
    this.tellFailed()
    return this.takePause(this.ready.length > 0)
  }

  /** True if sockets and timers are due before the next turn. */
  private takePause(hasMore = false): boolean {
    if (!hasMore && this.unpaused < lookedMost) return false
    this.unpaused = 0
    return true
  }

  /** Prepares `ready` for the next turn, after its first `served` reads were told. */
  private reorder(served: number): void {
    const { ready, unfinished } = this
    const { share } = ready[served - 1]!
    const isLeft = served < ready.length
    ready.splice(0, served)
    if (unfinished.length > 0) {
      this.ready = this.begun.size < unfinishedMost ? ready.concat(unfinished) : this.putBegunFirst()
      this.unfinished = []
    }
    if (isLeft) moveToBack(this.ready, findShare, share)
  }

  /**
   * A read that went behind a long queue after each of its turns would miss its deadline, and waste its work. Only
   * those of one credential move, or two credentials could alternate and starve a third.
   */
  private putBegunFirst(): Array<PendingRead> {
    const { begun, ready, unfinished } = this
    const { share } = unfinished.at(-1)!
    const all = unfinished.concat(ready)
    const goesFirst = (read: PendingRead): boolean => read.share === share && begun.has(read)
    return all.filter(goesFirst).sort((a, b) => a.deadline - b.deadline).concat(all.filter((read) => !goesFirst(read)))
  }

  private leave(read: PendingRead): void {
    read.settled = true
    this.count--
    if (this.begun.size > 0) this.begun.delete(read)
    this.deadlines.remove(read)
  }

  private tellFailed(): void {
    if (this.failed.length === 0) return
    const { failed } = this
    this.failed = []
    for (const [read, error] of failed) tell(read, error)
  }
}

const tell = (read: PendingRead, settlement: ReadSettlement): void => {
  const { settle } = read
  read.settle = settled
  settle(settlement)
}

const settled = (): void => undefined
