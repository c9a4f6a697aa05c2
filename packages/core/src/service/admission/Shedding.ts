/** Sorts the calls of one credential by their cost, so that an excess of one kind gets only that kind refused. */
import type { Command } from "../../domain/Command.ts"
import { Backlog } from "../../domain/overload/Backlog.ts"
import type { Revision } from "../../domain/Position.ts"
import type { ReadDemand } from "../../requests/Requests.ts"

/** It is above that of clients, so that they refuse their own excess first, which costs the node nothing. */
const waitShare = 1 / 3

/** The demand of the node's own checks, such as who owns a lease. Renewals wait for them, so they are never shed. */
export const checkDemand: ReadDemand = { consistency: "linearizable", minRevision: 0 as Revision, isPage: false }

const isSet = ({ _tag }: { readonly _tag: string }): boolean => _tag === "Set"

export class Shedding {
  readonly #gets: Backlog
  readonly #pages: Backlog
  readonly #sets: Backlog
  readonly #txns: Backlog
  /** They are served without a leader too, so their answers say nothing about the other reads. */
  readonly #staleReads: Backlog

  constructor(clock: () => number) {
    this.#gets = new Backlog(waitShare, clock)
    this.#pages = new Backlog(waitShare, clock)
    this.#sets = new Backlog(waitShare, clock)
    this.#txns = new Backlog(waitShare, clock)
    this.#staleReads = new Backlog(waitShare, clock)
  }

  /** Null for a write that sets no key. It may release a lock or a ticket, for which others are waiting. */
  findForWrite(command: Command): Backlog | null {
    if (command._tag === "Put") return this.#sets
    const setsKeys = command._tag === "GuardedTxn"
      ? command.whenHeld.some(isSet) || command.otherwise.some(isSet)
      : command._tag === "NestedTxn"
      ? command.steps.some(({ operation }) => isSet(operation))
      : command._tag === "Txn"
    return setsKeys ? this.#txns : null
  }

  /** Null also for a read that continues at a known revision, such as that of an executed txn's responses. */
  findForRead(demand: ReadDemand): Backlog | null {
    if (demand === checkDemand) return null
    if (demand.consistency === "stale") return demand.minRevision > 0 ? null : this.#staleReads
    return demand.isPage ? this.#pages : this.#gets
  }
}
