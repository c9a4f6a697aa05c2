/**
 * Keeps claims that would find no job out of a leader's log. A new job wakes every idle worker, and only one gets it.
 *
 * The leader counts the due jobs against the claims that it has accepted but not applied. If none is left, it answers
 * `Done`, with the index of the last of those claims. The caller's node applies up to there, and then tells the worker
 * whether a job is still due (`service/Txns.ts`). So a wrong count only costs another call.
 *
 * Invariant: a write that is answered here has nothing but a claim, and no copy of it is in this leader's log.
 */
import type { JobClaim } from "../../domain/calls/JobClaim.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { sequenceOf, sessionOf } from "../../formats/RecordCodec.ts"
import { isOnlyClaiming, peekClaim } from "../../store/commands/GuardedTxn.ts"
import { JobSearch } from "../../store/commands/jobs/JobSearch.ts"
import { TxnView } from "../../store/commands/TxnView.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "./PendingWrite.ts"

interface Accepted extends Pick<JobClaim, "limit" | "queue"> {
  readonly index: LogIndex
  readonly session: number
  readonly sequence: number
}

export class EmptyClaims {
  private readonly node: NodeState
  private readonly unapplied: Array<Accepted> = []

  constructor(node: NodeState) {
    this.node = node
  }

  note({ index, record }: LogEntry): void {
    const claim = peekClaim(record)
    if (claim === null) return
    this.forgetApplied()
    const { limit, queue } = claim
    this.unapplied.push({ index, limit, queue, session: sessionOf(record), sequence: sequenceOf(record) })
  }

  /** Returns the index in the answer, or null if the write needs an entry. Those of earlier leaders must be applied. */
  answer(write: PendingWrite): LogIndex | null {
    if (!isOnlyClaiming(write.record)) return null
    this.forgetApplied()
    if (this.mayBeRepeated(write.record)) return null
    const { commit, machine, writes } = this.node
    const claim = peekClaim(write.record)!
    const earlier = this.unapplied.filter(({ queue }) => queue === claim.queue)
    if (claim.limit > 0 && this.mayFindJob(claim, earlier.reduce((sum, { limit }) => sum + limit, 0))) return null
    const index = Math.max(commit, earlier.at(-1)?.index ?? 0) as LogIndex
    writes.answer(write, index, { _tag: "Done", revision: machine.revision }, machine.applied)
    return index
  }

  private forgetApplied(): void {
    while ((this.unapplied[0]?.index ?? Infinity) <= this.node.machine.applied) this.unapplied.shift()
  }

  private mayBeRepeated(record: Uint8Array): boolean {
    const [session, sequence] = [sessionOf(record), sequenceOf(record)]
    if (session === 0) return false
    const window = this.node.machine.sessions.find(session)?.window
    return window === undefined || sequence < window.floor || window.find(sequence) >= 0 ||
      this.unapplied.some((one) => one.session === session && one.sequence === sequence)
  }

  /** Also true if the search would take more than half a turn. */
  private mayFindJob(claim: JobClaim, taken: number): boolean {
    const { machine, parts } = this.node
    const view = new TxnView(machine, machine.revision, null)
    view.most = machine.work + parts.turnWork / 2
    const search = new JobSearch(view, claim, taken + 1)
    return search.run().next().done !== true || search.found.length > taken
  }
}
