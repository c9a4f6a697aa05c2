/**
 * Accepts each forwarded write at most once, although a transport may repeat and delay messages.
 *
 * Invariant: for a sender's run and id, `accept` returns true at most once in the life of this object. If a newer id
 * has taken the place of an old one, the old one is never accepted; its sender gets no answer and reports
 * `OutcomeUnknown`.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import type { Term } from "../../domain/Position.ts"

/** Ids that differ by a multiple of this number share a place. */
const places = 8192
/** Added to the recorded number of a refused id. Ids are whole numbers below 2^52. */
const refused = 0.5
/** Runs (starts of the process) remembered per sender. */
const runsKept = 16

export class ForwardFilter {
  private readonly senders = new Map<NodeId, Map<number, Float64Array>>()
  private readonly goneAt = new Map<NodeId, number>()
  private readonly firstTerm: Term

  /** `firstTerm` is the term at the start of the process. */
  constructor(firstTerm: Term) {
    this.firstTerm = firstTerm
  }

  /**
   * True if this object has seen every request to this node as the leader of `term`. A request to a leadership before
   * the start of the process may have been logged.
   */
  hasSeenAllOf(term: Term): boolean {
    return term > this.firstTerm
  }

  accept(from: NodeId, run: number, id: number): boolean {
    const seen = this.runOf(from, run)
    const place = id % places
    if (seen[place]! >= id + 1) return false
    seen[place] = id + 1
    return true
  }

  /** The accepted write has entered no log, and never will. */
  refuse(from: NodeId, run: number, id: number): void {
    const seen = this.runOf(from, run)
    if (seen[id % places] === id + 1) seen[id % places] = id + 1 + refused
  }

  /** True if a request has certainly entered no log. One that has not arrived yet will not be accepted any more. */
  isAbsent(from: NodeId, run: number, id: number): boolean {
    if (this.accept(from, run, id)) this.refuse(from, run, id)
    return this.runOf(from, run)[id % places] === id + 1 + refused
  }

  /**
   * Forgets senders that have not been members for a while. A forgotten learner may join again while its writes still
   * wait, and ask about them. `now` is in milliseconds.
   */
  keep(isMember: (id: NodeId) => boolean, now: number): void {
    for (const id of this.senders.keys()) {
      const since = isMember(id) ? undefined : this.goneAt.get(id) ?? now
      const isOver = since !== undefined && now - since > 2 * maxCallMs
      if (isOver) this.senders.delete(id)
      if (since === undefined || isOver) this.goneAt.delete(id)
      else this.goneAt.set(id, since)
    }
  }

  private runOf(from: NodeId, run: number): Float64Array {
    let runs = this.senders.get(from)
    if (runs === undefined) this.senders.set(from, runs = new Map())
    let seen = runs.get(run)
    if (seen === undefined) {
      runs.set(run, seen = new Float64Array(places))
      if (runs.size > runsKept) runs.delete(runs.keys().next().value!)
    }
    return seen
  }
}
