/**
 * A committed entry never changes, and no node drops it, in memory or on disk, once the node knows of a term in which
 * it is committed. A node that does not know may still follow an earlier leader without the entry, through a delayed
 * append: it has acknowledged nothing to the leader that committed the entry. Its disk may follow even later.
 */
import type { LogIndex, NodeId } from "@distkv/core"
import { getU32 } from "@distkv/core/internal/simulator"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const committedImmutable = (world: GlobalView): Invariant => {
  /**
   * The chains that each node's log has dropped in its current run, so that its disk may drop them too. No write
   * outlives its run.
   */
  const dropped = new Map<NodeId, Set<number>>()
  return {
    id: "I6",
    title: "committed entries are immutable",
    started: (node) => void dropped.delete(node.id),
    appended: (node, view, entries, replaced) => {
      if (replaced.length === 0) return
      const from = entries[0]!.index
      const chains = dropped.get(node.id) ?? new Set()
      dropped.set(node.id, chains)
      replaced.forEach((mark, i) => {
        const index = from + i
        if (node.log[index - 1]?.chain === mark.chain) return
        chains.add(mark.chain)
        const committed = world.committed[index - 1]
        if (committed === undefined || committed.chain !== mark.chain || view.term < committed.knownIn) return
        world.violate("I6", `${node.id} drops the committed entry ${mark.term}.${index} from its log`)
      })
    },
    written: (node, from, removed) => {
      removed.forEach((entry, i) => {
        const index = from + i
        const committed = world.committed[index - 1]
        const checksum = getU32(entry.record, 0)
        if (committed === undefined || committed.checksum !== checksum) return
        // Entries covered by a snapshot are not lost.
        if (index <= node.disk.base.index) return
        const now = node.disk.entryAt(index as LogIndex)
        if (now !== undefined && getU32(now.record, 0) === checksum) return
        if (dropped.get(node.id)?.has(committed.chain) === true) return
        world.violate("I6", `${node.id} drops the committed entry ${entry.term}.${index} from its disk`)
      })
    }
  }
}
