/** The part of a node's log that may go into the chain. */
import type { LogEntry, LogIndex, LogStore, StorageFailed } from "@distkv/core"
import { checksumOf, type RaftNode } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import { objectBytes } from "./chain/Parts.ts"
import type { Link } from "./chain/Record.ts"

export interface LogParts {
  readonly node: RaftNode
  readonly logStore: LogStore["Service"]
}

/** The last entry that no leader can replace. Nothing commits without a sole voter, so its whole log counts. */
export const findHorizon = ({ state: { commit, durable, ownMembership, parts } }: RaftNode): number =>
  Math.max(commit, parts.permit!.agreedIndex, ownMembership.isSoleVoter ? durable.index : 0)

/** True if the node leads, and has applied all that earlier leaders have left. */
export const isSettledLeader = ({ state: { leadership, log, machine, term } }: RaftNode): boolean =>
  leadership !== null && log.termAt(machine.applied) === term

/** True if it may write to the chain. If commits wait for that, it is enough that a quorum has its first entry. */
export const isWritingLeader = (node: RaftNode): boolean => {
  const { leadership, log, parts: { permit }, term } = node.state
  return isSettledLeader(node) ||
    (leadership !== null && permit!.holdsCommits && log.termAt(permit!.agreedIndex as LogIndex) === term)
}

/** As many of these entries as fit into a record. Empty if the log has dropped the first of them. */
export const readLog = (
  { logStore, node: { state: { durable, log } } }: LogParts,
  first: number,
  last: number
): Effect.Effect<ReadonlyArray<LogEntry>, StorageFailed> => {
  const from = first as LogIndex
  if (first > last || first <= log.base.index) return Effect.succeed([])
  const recent = log.slice(from, objectBytes, last - first + 1)
  if (recent !== undefined) return Effect.succeed(recent)
  return Effect.map(
    logStore.read(from, Math.min(last, durable.index) as LogIndex, objectBytes),
    (entries) => entries[0]?.index === first ? entries : []
  )
}

export type Match = "same" | "lacking" | "unknown"

/** Whether the log has the chain's last entry. That is unknown if one of the two has it only in a snapshot. */
export const matchLastEntry = Effect.fnUntraced(function*(
  parts: LogParts,
  { last }: Link
): Effect.fn.Return<Match, StorageFailed> {
  if (last.index > findHorizon(parts.node)) return "lacking"
  const [entry] = last.checksum === null ? [] : yield* readLog(parts, last.index, last.index)
  return entry === undefined ? "unknown" : checksumOf(entry.record) === last.checksum ? "same" : "lacking"
})
