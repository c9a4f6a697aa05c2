/**
 * A busy leader sends at once only to its fastest followers, as many as a quorum needs. The others get their appends in
 * batches, since a message costs both sides far more than its entries do (thesis §10.2.2).
 *
 * Invariant: an append is deferred for at most `batchMs` and one check. If a prompt follower is silent from one check
 * to the next, the batch is sent at once, and another follower overtakes it and takes its place. So a hung follower
 * delays a call by at most two checks.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { type Membership, voterIds } from "../../domain/Membership.ts"
import type { Progress } from "./Progress.ts"
import { isQuorum } from "./Quorum.ts"

export const checkMs: number = 4
export const batchMs: number = 20
/** A larger batch would save little, and take long to send when it is needed. */
export const maxDeferredBytes: number = 32 * 1024
/** A leader is busy if it has sent more than one append per check for a while. */
const busyLoad = 8

export class Deferral {
  /** The followers whose appends are never deferred. */
  private prompt: ReadonlyArray<NodeId> = []
  /** Rises by one with each append, and falls by one in each `checkMs`. */
  private load = 0
  private lastAt = Number.NEGATIVE_INFINITY

  /** There is something to send at `now`. A clock that stands still, as in a test, makes no leader busy. */
  count(now: number): void {
    if (now === this.lastAt) return
    this.load = Math.min(2 * busyLoad, Math.max(0, this.load + 1 - (now - this.lastAt) / checkMs))
    this.lastAt = now
  }

  /** True if neither the quorum nor a caller or a watch on this follower waits for its appends. */
  spares(id: NodeId, progress: Progress): boolean {
    return this.load >= busyLoad && progress.state === "Replicate" && !progress.hasCallers && !progress.watches &&
      !this.prompt.includes(id)
  }

  /** True if appends that have been deferred since `since` must be sent. */
  isDue(now: number, since: number, progress: ReadonlyMap<NodeId, Progress>): boolean {
    return now - since >= batchMs || this.prompt.some((id) => now - progress.get(id)!.contactAt >= checkMs)
  }

  /** Chooses the voters that have answered the most. Of equal ones, those that were chosen stay. */
  choose(leader: NodeId, membership: Membership, progress: ReadonlyMap<NodeId, Progress>): void {
    const voters = new Set([...voterIds(membership), ...membership.outgoing ?? []])
    const wasChosen = (id: NodeId): number => Number(this.prompt.includes(id))
    const ranked = [...voters].filter((id) => progress.get(id)?.forgot === false).sort((one, other) => {
      const [a, b] = [progress.get(one)!, progress.get(other)!]
      return b.match - a.match || b.round - a.round || wasChosen(other) - wasChosen(one)
    })
    const chosen: Array<NodeId> = []
    for (const id of ranked) {
      if (!isQuorum(membership, (voter) => voter === leader || chosen.includes(voter))) chosen.push(id)
    }
    this.prompt = chosen
  }
}
