/**
 * Tells a leader when to stop waiting for the owner's resignation. An owner whose node follows the log finishes its
 * batch as soon as any other could, so a long script, a paced write and a slow cluster are no stall (I209).
 */
import type { Status } from "@distkv/core"

/** So many checks in a row cover a second. They are counted, so that a pause of this process is no stall. */
const stallChecks = 4

/** The last index that a quorum has confirmed to this leader. */
const findQuorumIndex = ({ members }: Status): number => {
  const indexes = members.filter(({ standing }) => standing === "voter").map(({ match }) => match ?? 0)
  return indexes.sort((a, b) => b - a)[Math.floor(indexes.length / 2)] ?? 0
}

export class OwnerProgress {
  /** Set while the owner lags behind a quorum: its index, and the checks that have found it there. */
  #lag: { readonly term: number; readonly index: number; readonly checks: number } | null = null

  /** Call it at each check. `applied` is what the owner has reported. Returns true if the owner is stalled. */
  check(status: Status, owner: string, applied: number = Infinity): boolean {
    const [{ members, term }, lag] = [status, this.#lag]
    const index = Math.min(members.find(({ id }) => id === owner)?.match ?? 0, applied)
    const checks = lag?.term === term && index <= lag.index ? lag.checks + 1 : 1
    this.#lag = index < Math.min(findQuorumIndex(status), status.applied) ? { term, index, checks } : null
    return this.#lag !== null && checks >= stallChecks
  }
}
