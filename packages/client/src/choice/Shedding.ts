/** Refuses the calls that a client makes in excess, before they are sent. That is certain, and costs no node anything. */
import { Backlog, Overloaded, PacedRefusals } from "@distkv/core/internal/contract"
import type { LoadGroup } from "../calls/Kinds.ts"
import type { Probed, Timers } from "./Job.ts"
import type { Pending } from "./Pending.ts"

/** Under overload, an admitted call waits for about this share of its timeout. */
const waitShare = 1 / 8

/** A flood gets thousands of these, so there is only one. */
export const tooLate: Overloaded = new Overloaded({
  message: "this client makes calls like this one faster than they are served, so it was not sent; " +
    "try again later, or make fewer",
  retryAfterMs: 500
})

export class Shedding<L extends Probed> {
  readonly refusals: PacedRefusals
  readonly #backlogs = new Map<LoadGroup, Backlog>()

  constructor(timers: Timers) {
    this.refusals = new PacedRefusals((ms, action) => timers.after(ms, action))
  }

  /** False if the call must be refused. */
  admit(call: Pending<L>, now: number): boolean {
    const { group, timeoutMs } = call.job
    if (group === undefined) return true
    let backlog = this.#backlogs.get(group)
    if (backlog === undefined) this.#backlogs.set(group, backlog = new Backlog(waitShare))
    call.backlogNumber = backlog.enter(now, timeoutMs)
    if (call.backlogNumber > 0) call.backlog = backlog
    return call.backlogNumber > 0
  }

  /** True if the client's own calls explain why answers are late. */
  hasLongQueue(now: number): boolean {
    for (const backlog of this.#backlogs.values()) if (backlog.isLong(now)) return true
    return false
  }
}

/** True for a call that was admitted before the overload was known, and has since waited too long to be sent. */
export const isShed = <L extends Probed>(call: Pending<L>, now: number): boolean => {
  const { timeoutMs } = call.job
  return call.deadline - now < (1 - 2 * waitShare) * timeoutMs && call.backlog?.isShedding(now, timeoutMs) === true &&
    call.doubt === null && !call.attempts.some(({ isSent }) => isSent)
}
