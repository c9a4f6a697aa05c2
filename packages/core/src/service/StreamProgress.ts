/**
 * Progress on demand, for all watches of a stream at once.
 *
 * Invariants of an answer with the revision R:
 * - every watch has delivered all its changes up to R, and none begins after R;
 * - the stream has carried no later revision, so a consumer that resumes after R gets nothing twice;
 * - R includes every write that was acknowledged before the request, on any node, if this node reaches a leader.
 *
 * The answer waits for watches that are behind, and delays none. Requests that wait together get one answer.
 */
import { Exit } from "effect"
import type { WatchFeed } from "../DirectCalls.ts"
import type { Run } from "./backend/Callbacks.ts"

/** A watch that has begun. */
export interface ProgressMember {
  readonly feed: WatchFeed
  /** The first revision that the consumer has asked for; 0 if it has named none. */
  readonly since: number
  /** True while it has taken changes from the feed that are not on the stream yet. */
  readonly isHolding: boolean
}

/** The revision up to which all changes of a watch are on the stream; -1 while that is not known. */
export const findReached = ({ feed, isHolding }: ProgressMember): number => isHolding ? -1 : feed.reached() ?? -1

export class StreamProgress {
  private readonly run: Run
  private readonly answer: (revision: number) => void
  private readonly members = new Set<ProgressMember>()
  /** The members that have not reached `wanted`. An answer is due when the last one has. */
  private readonly behind = new Set<ProgressMember>()
  private wanted = 0
  /** The highest revision that the stream has carried. */
  private sent = 0
  private isCatchingUp = false
  private isAskedAgain = false

  /** `answer` may be called while the node processes messages, and must not throw. */
  constructor(run: Run, answer: (revision: number) => void) {
    this.run = run
    this.answer = answer
  }

  add(member: ProgressMember): void {
    this.members.add(member)
  }

  remove(member: ProgressMember): void {
    this.members.delete(member)
    if (this.behind.delete(member) && this.behind.size === 0) this.check()
  }

  /** The stream has ended. */
  clear(): void {
    this.members.clear()
    this.behind.clear()
  }

  /** Call it for each revision that the stream carries, in any kind of message. */
  noteSent(revision: number): void {
    this.sent = Math.max(this.sent, revision)
  }

  /** Call it when a member has passed on what it took from its feed. */
  noteAdvance(member: ProgressMember): void {
    if (!this.behind.has(member)) return
    if (findReached(member) < this.wanted) return member.feed.demand(this.wanted)
    this.behind.delete(member)
    if (this.behind.size === 0) this.check()
  }

  /** There is no answer if the stream has no watch, or one that begins in the future. */
  request(): void {
    const [first] = this.members
    this.isAskedAgain = this.isCatchingUp
    if (first === undefined || this.isCatchingUp) return
    this.isCatchingUp = true
    this.run(first.feed.catchUp()).addObserver((exit) => {
      this.isCatchingUp = false
      // Otherwise the node is stopping, which also ends the watches.
      if (Exit.isSuccess(exit)) {
        this.wanted = Math.max(this.wanted, exit.value)
        if (this.behind.size === 0) this.check()
      }
      if (this.isAskedAgain) this.request()
    })
  }

  private check(): void {
    const wanted = this.wanted = Math.max(this.wanted, this.sent)
    let lowest = Infinity
    let since = 0
    for (const member of this.members) {
      const reached = findReached(member)
      if (reached < wanted) this.behind.add(member)
      lowest = Math.min(lowest, reached)
      since = Math.max(since, member.since)
    }
    for (const { feed } of this.behind) feed.demand(wanted)
    if (lowest < wanted || lowest < since || lowest === Infinity) return
    this.sent = lowest
    this.answer(lowest)
  }
}
