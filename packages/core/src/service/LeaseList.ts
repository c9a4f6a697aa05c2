/**
 * Lists leases, over several turns if there are many. The list has every lease that existed during the whole call. It
 * may also have some that were granted or ended meanwhile.
 */
import { Exit } from "effect"
import type { Lease } from "../DistKv.ts"
import type { LeaseId } from "../domain/Lease.ts"
import { withoutNotes } from "../raft/notes/Notes.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { LeasePage } from "../requests/LeaseListChecks.ts"
import type { Look } from "./Calls.ts"

/** The work of looking at one lease, in bytes copied. */
const leaseWeight = 128

const keepLowest = (leases: ReadonlyMap<LeaseId, Lease>, limit: number): ReadonlyArray<Lease> =>
  Array.from(leases.values()).sort((a, b) => a.id - b.id).slice(0, limit)

/** Without a page, it lists all leases in the order of the table. With an owner, it lists only that owner's. */
export const lookAtLeases = (
  { machine, parts, reads }: NodeState,
  page: LeasePage | null,
  owner: string | null
): Look<ReadonlyArray<Lease>, never> => {
  const perTurn = Math.ceil(parts.turnWork / 4 / leaseWeight)
  const { after, limit } = page ?? { after: 0, limit: Number.POSITIVE_INFINITY }
  let table = machine.leases
  let rest = withoutNotes(table).values()
  let found = new Map<LeaseId, Lease>()
  // No higher id can be on the page.
  let highest = Number.POSITIVE_INFINITY
  return () => {
    if (table !== machine.leases) {
      // A snapshot has replaced the state.
      table = machine.leases
      rest = withoutNotes(table).values()
      found = new Map()
      highest = Number.POSITIVE_INFINITY
    }
    for (let looked = 0; looked < perTurn; looked++) {
      const { done, value: lease } = rest.next()
      if (done === true) {
        reads.looked(looked * leaseWeight)
        return Exit.succeed(page === null ? Array.from(found.values()) : keepLowest(found, limit))
      }
      const { id, ttl } = lease
      if (id <= after || id > highest || (owner !== null && lease.owner !== owner)) continue
      if (found.set(id, { id, ttl }).size < 2 * limit) continue
      const lowest = keepLowest(found, limit)
      found = new Map(lowest.map((one) => [one.id, one]))
      highest = lowest.at(-1)!.id
    }
    reads.looked(perTurn * leaseWeight)
    return null
  }
}
