/**
 * No leader is elected while one of an earlier term holds a read lease (thesis §6.4.1). That is true only if the clocks
 * keep within `clockDrift`, so it is checked in the runs that make sure of it.
 */
import type { NodeView } from "@distkv/core/internal/simulator"
import type { GlobalView, NodeRecord } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const exclusiveReadLease = (world: GlobalView): Invariant => {
  const leases = new Map<NodeRecord, Pick<NodeView, "term" | "hasReadLease">>()
  return {
    id: "I198",
    title: "no leader is elected during a read lease",
    started: (node) => void leases.delete(node),
    elected: (node, { hasReadLease, term }) => {
      leases.set(node, { term, hasReadLease })
      for (const [other, lease] of leases) {
        if (!other.isUp || lease.term >= term || lease.hasReadLease?.() !== true) continue
        world.violate(
          "I198",
          `${node.id} leads term ${term} during the read lease of ${other.id} in term ${lease.term}`
        )
      }
    }
  }
}
