/**
 * Stops a member of a cluster that `distkv recover` has replaced.
 *
 * Invariant (I147): a member stops for a successor if, and only if, its own peers give that successor's address. So a
 * drill on a copy never displaces the original. Its data is set aside only if the successor lacks none of its writes.
 */
import { Effect } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import type { Address, ClusterId } from "../domain/Identity.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import { after, type LogId, type LogIndex } from "../domain/Position.ts"
import { forkedData, outdatedData } from "../node/OutdatedData.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { LogStore } from "../ports/LogStore.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isUpToDate } from "../raft/rules/Election.ts"
import { decodeCommand } from "../store/Commands.ts"
import type { Survey } from "./Survey.ts"

interface Successor {
  readonly address: Address
  readonly clusterId: ClusterId
  /** The last entry that it has taken over. */
  readonly last: LogId
}

const pageBytes = 1024 * 1024

/** These commands hold nothing that a recovery would keep, or a cluster logs them without any client. */
const housekeeping: ReadonlySet<string> = new Set([
  "NoOp",
  "Configure",
  "CutHistory",
  "AdvanceClock",
  "OpenSession",
  "OpenOwnedSession",
  "Seal",
  "GrantLease",
  "EndLease",
  "MarkLeases",
  "AdvanceIndex"
])

const isWrite = ({ record }: LogEntry): boolean => !housekeeping.has(decodeCommand(record)._tag)

/** A replica among the peers whose cluster has replaced this one. */
export const findSuccessor = (survey: Survey, replaced: ClusterId | null): Successor | undefined =>
  survey.present.flatMap(({ address, from: { clusterId, predecessors } }) => {
    const last = predecessors?.find((one) => one.clusterId === replaced)?.last
    return last !== undefined && clusterId !== null && survey.isDiscovered(address) ? { address, clusterId, last } : []
  })[0]

/**
 * True if the log has a write after `last`, or has dropped entries after it. Uncommitted writes count too, because a
 * member that has restarted cannot tell which ones were acknowledged.
 */
const hasWritesAfter = Effect.fnUntraced(function*(
  state: NodeState,
  last: LogId
): Effect.fn.Return<boolean, StorageFailed, LogStore> {
  const { log } = state
  if (!isUpToDate(last, log.base)) return true
  let known = log.last
  while (!isUpToDate(last, { index: known, term: log.termAt(known)! })) known = (known - 1) as LogIndex
  for (let from = after(known); from <= log.last;) {
    const page = log.slice(from, pageBytes, Infinity) ??
      (yield* (yield* LogStore).read(from, state.durable.index, pageBytes))
    if (page[0]?.index !== from || page.some(isWrite)) return true
    from = (from + page.length) as LogIndex
  }
  return false
})

const chooseError = Effect.fnUntraced(function*(
  node: RaftNode,
  { address, clusterId, last }: Successor
): Effect.fn.Return<StorageFailed, StorageFailed, LogStore> {
  if (!(yield* hasWritesAfter(node.state, last))) {
    return outdatedData(`distkv recover has replaced this node's cluster by cluster ${clusterId}, found at ${address}`)
  }
  yield* Effect.callback<void>((resume) => node.saveSuccessor(clusterId, () => resume(Effect.void)))
  return forkedData(clusterId)
})

/** Stops the node if it has found a successor of its cluster. */
export const stopForSuccessor = Effect.fnUntraced(function*(
  node: RaftNode,
  survey: Survey
): Effect.fn.Return<void, never, LogStore> {
  const successor = findSuccessor(survey, node.state.clusterId)
  if (successor === undefined) return
  const error = yield* Effect.catch(chooseError(node, successor), Effect.succeed)
  yield* Effect.logError(`this node is stopping: ${error.message}`)
  node.fail(error)
})
