/**
 * Decides which of a replica's regular checks read the node's status. That takes most of an idle replica's time, so it
 * happens only once a second while all is calm. Any news brings the usual pace back at the very next check.
 */
import type { Status } from "@distkv/core"
import type { NodeSummary } from "@distkv/core/internal"

/** After news, the waits that depend on the checks end within this time. */
const settlingMs = 2000
/** What a summary does not show, such as a new member, is noticed after this time. */
const calmMs = 1000

type Summary = Pick<NodeSummary, "leader" | "revision" | "term">

export class StatusPace {
  #last: Summary | null = null
  #owner: string | null = null
  #newsAt = Infinity
  #readAt = -Infinity

  /** Call it at each check. If it returns true, `noteStatus` must follow. */
  isDue(now: number, summary: Summary | null, owner: string | null, isTroubled: boolean): boolean {
    const last = this.#last
    const isSame = summary !== null && summary.revision === last?.revision && summary.term === last.term &&
      summary.leader === last.leader && owner === this.#owner
    // A leader that does not own the keys may be about to take them.
    if (isTroubled || !isSame || (owner !== null && owner !== summary.leader)) this.#newsAt = now
    this.#last = summary
    this.#owner = owner
    if (now - this.#newsAt >= settlingMs && now - this.#readAt < calmMs) return false
    this.#readAt = now
    return true
  }

  noteStatus({ ready }: { readonly ready: Pick<Status["ready"], "applied" | "leader"> }): void {
    if (!ready.leader || !ready.applied) this.#newsAt = this.#readAt
  }
}
