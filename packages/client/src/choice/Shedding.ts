/** Refuses the excess of a client before it is sent. That is certain, and costs no node anything. */
import { Backlog, Overloaded, PacedRefusals, shedRetryMs } from "@distkv/core/internal/contract"
import type { LoadGroup } from "../calls/Kinds.ts"
import type { Probed, Timers } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import type { Pending } from "./Pending.ts"
import { SendWindow } from "./SendWindow.ts"
import { Trials } from "./Trials.ts"

/** Under overload, an admitted call waits for about this share of its timeout. */
const waitShare = 1 / 8
/** With less of its timeout left, a call would not get through a full window in time. */
const minLeftShare = 1 / 4

/** A flood gets thousands of these, so there is only one. */
export const tooLate: Overloaded = new Overloaded({
  message: "this client makes calls like this one faster than they are served, so it was not sent; " +
    "try again later, or make fewer",
  reason: "load",
  retryAfterMs: shedRetryMs
})

export class Shedding<L extends Probed> {
  readonly refusals: PacedRefusals
  readonly trials = new Trials<L>()
  readonly #clock: () => number
  readonly #backlogs = new Map<LoadGroup, Backlog>()
  readonly #reads = new SendWindow<L>()
  readonly #writes = new SendWindow<L>()

  constructor(timers: Timers) {
    this.#clock = () => timers.now()
    this.refusals = new PacedRefusals((ms, action) => timers.after(ms, action))
  }

  /** False if the call must be refused. */
  admit(call: Pending<L>, now: number): boolean {
    const { group, timeoutMs } = call.job
    if (group === undefined) return true
    let backlog = this.#backlogs.get(group)
    if (backlog === undefined) this.#backlogs.set(group, backlog = new Backlog(waitShare, this.#clock))
    call.backlogNumber = backlog.enter(now, timeoutMs)
    if (call.backlogNumber > 0) call.backlog = backlog
    return call.backlogNumber > 0
  }

  /** False if the call must wait for `sweep`. All writes share a window, so that none overtakes another. */
  enterWindow(call: Pending<L>): boolean {
    if (call.isWrite) return this.#writes.enter(call)
    return call.backlog === null || !call.job.needsLeader || this.#reads.enter(call)
  }

  /** Sends the calls that have room, and tells the nodes whether the client's own calls explain their late answers. */
  sweep(nodes: ReadonlyArray<KnownNode<L>>, now: number, send: (call: Pending<L>) => void): void {
    let hasLongQueue = this.#reads.isClosed || this.#writes.isClosed
    for (const backlog of this.#backlogs.values()) hasLongQueue ||= backlog.isLong(now)
    for (const node of nodes) node.noteLoad(hasLongQueue, now)
    this.trials.sweep(nodes, now)
    const hasLeader = this.trials.areUnderWay || nodes.some((node) => node.role !== null && node.canServe(true, now))
    this.#reads.update(now, hasLeader, send)
    this.#writes.update(now, hasLeader, send)
  }
}

/** True for a call that was admitted before the overload was known, and has since waited too long to be sent. */
export const isShed = <L extends Probed>(call: Pending<L>, now: number): boolean => {
  const { backlog, deadline, job: { timeoutMs } } = call
  const leftShare = (deadline - now) / timeoutMs
  if (backlog === null || leftShare > 1 - 2 * waitShare) return false
  if (call.awaitsWindow && leftShare < minLeftShare) return true
  return backlog.isShedding(now, timeoutMs) && call.doubt === null && !call.attempts.some(({ isSent }) => isSent)
}
