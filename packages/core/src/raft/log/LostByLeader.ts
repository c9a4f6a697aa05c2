/** The error of a node whose leader lacks a committed entry. Raft rules that out unless most voters lose writes. */
import { isStorageFailed, StorageFailed } from "../../DistKvError.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { CommittedHistory } from "../rules/LostEntries.ts"

const beginning = "the leader lacks the committed entry"

/** `index` is null at a later start, which no longer knows it. */
export const lostByLeader = (index: LogIndex | null): StorageFailed =>
  new StorageFailed({
    message: `${beginning} ${index ?? "at which this node has stopped"}, so most voters have gone back to older ` +
      "copies of their directories, such as volume snapshots. This node alone may have the newer writes, so it no " +
      "longer serves. To keep them instead of those that the others have taken since, stop all nodes, run distkv " +
      "recover --force-new-cluster on this directory, and empty all others. To give them up, empty this directory",
    replaceNode: false
  })

export const readCommittedHistory = (
  { commit, log, machine }: Pick<NodeState, "commit" | "log" | "machine">
): CommittedHistory => ({ commit, terms: log.terms, termStarts: machine.tables.termStarts.all })

/** Stops the node if a rule of `rules/LostEntries.ts` has found an entry. */
export const stopIfLost = (index: LogIndex | null): void => {
  if (index !== null) throw lostByLeader(index)
}

export const isLostByLeader = (cause: unknown): boolean => isStorageFailed(cause) && cause.message.startsWith(beginning)
