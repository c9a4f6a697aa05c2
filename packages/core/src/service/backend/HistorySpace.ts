/** Lets a protocol that keeps its data in the store free the disk space of the history before it refuses a write. */
import { Effect } from "effect"
import type { StorageFailed } from "../../DistKvError.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import { readStored } from "../../node/readStored.ts"
import { historyToCut } from "../../store/keys/HistoryLimits.ts"

export interface HistorySpace {
  /**
   * The revision up to which a compaction must go to leave about so many bytes; null if none is needed or possible now.
   * Unlike the metric `historyBytes`, this counts the values that were deleted or replaced, from their checkpoint on.
   */
  readonly findCut: (keptBytes: number) => Effect.Effect<number | null, StorageFailed>
  /** Asks for an early checkpoint. Only that frees the space of a compaction, and other writes can postpone it. */
  readonly checkpointSoon: () => void
}

export const makeHistorySpace = (node: RaftNode): HistorySpace => ({
  findCut: (historyBytes) =>
    Effect.suspend(() => {
      const { counters, historyBytesAfter, isReplacing } = node.state.machine
      if (isReplacing || node.refusal() !== null) return Effect.succeed(null)
      const limits = { historyBytes, historyRevisions: Number.POSITIVE_INFINITY }
      return readStored(node, () => historyToCut(counters, limits, historyBytesAfter))
    }),
  checkpointSoon: node.checkpointer.soon
})
