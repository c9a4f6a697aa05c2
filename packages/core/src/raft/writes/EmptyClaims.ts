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
import type { IntakeBudget } from "./IntakeBudget.ts"
import type { PendingWrite } from "./PendingWrite.ts"

interface Accepted extends Pick<JobClaim, "limit" | "queue"> {
  readonly index: LogIndex
  readonly name: string
}

const nameOf = (record: Uint8Array): string => `${sessionOf(record)}:${sequenceOf(record)}`

export class EmptyClaims {
  private readonly node: NodeState
  private readonly budget: IntakeBudget
  private readonly unapplied: Array<Accepted> = []
  /** For each queue with unapplied claims: the sum of their limits, and the last index. There can be thousands. */
  private readonly byQueue = new Map<string, { readonly taken: number; readonly index: LogIndex }>()
  /** The last index of the unapplied claims with each session and sequence. */
  private readonly byName = new Map<string, LogIndex>()

  constructor(node: NodeState, budget: IntakeBudget) {
    this.node = node
    this.budget = budget
  }

  note({ index, record }: LogEntry): void {
    const claim = peekClaim(record)
    if (claim === null) return
    this.forgetApplied()
    const { limit, queue } = claim
    const name = nameOf(record)
    this.unapplied.push({ index, limit, queue, name })
    this.byQueue.set(queue, { taken: (this.byQueue.get(queue)?.taken ?? 0) + limit, index })
    this.byName.set(name, index)
  }

  /** Returns the index in the answer, or null if the write needs an entry. Those of earlier leaders must be applied. */
  answer(write: PendingWrite): LogIndex | null {
    if (!isOnlyClaiming(write.record)) return null
    this.forgetApplied()
    if (this.mayBeRepeated(write.record)) return null
    const { commit, machine, writes } = this.node
    const claim = peekClaim(write.record)!
    const earlier = this.byQueue.get(claim.queue)
    if (claim.limit > 0 && this.budget.spend(() => this.mayFindJob(claim, earlier?.taken ?? 0))) return null
    const index = Math.max(commit, earlier?.index ?? 0) as LogIndex
    writes.answer(write, index, { _tag: "Done", revision: machine.revision }, machine.applied)
    return index
  }

  private forgetApplied(): void {
    const { byName, byQueue, node, unapplied } = this
    while ((unapplied[0]?.index ?? Infinity) <= node.machine.applied) {
      const { index, limit, name, queue } = unapplied.shift()!
      const all = byQueue.get(queue)!
      if (all.index === index) byQueue.delete(queue)
      else byQueue.set(queue, { ...all, taken: all.taken - limit })
      if (byName.get(name) === index) byName.delete(name)
    }
  }

  private mayBeRepeated(record: Uint8Array): boolean {
    const [session, sequence] = [sessionOf(record), sequenceOf(record)]
    if (session === 0) return false
    const window = this.node.machine.sessions.find(session)?.window
    return window === undefined || sequence < window.floor || window.find(sequence) >= 0 ||
      this.byName.has(nameOf(record))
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
