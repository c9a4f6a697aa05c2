/**
 * The first part of a replica's close, during which it still serves. It tells the leader, so that it is not promoted,
 * and is replaced without delay. A voter waits until a learner has its vote, if one stands by. An ephemeral voter waits
 * until it has no vote, or the only one. The leader keeps a voter waiting whose vote it has to take (`Departures.ts`).
 * That voter also waits by itself, if the leader stalls or there is none (`NeededVote.ts`).
 *
 * Invariant: a member that closes counts neither as a successor nor as a voter that stays.
 */
import { Duration, Effect } from "effect"
import type { NodeId } from "../domain/Identity.ts"
import { voterIds } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { mayVote } from "../raft/membership/Announcing.ts"
import { stallMs } from "../raft/membership/RecentPeers.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isQuorum } from "../raft/rules/Quorum.ts"
import { listReturned, maySucceed, mustGiveUpVote } from "./NeededVote.ts"

/** The longest waits, in election timeouts. */
const waits = {
  /** For the next change of the membership, or for a leader's reply. */
  change: 4,
  /** For all changes, or if the quorum is at stake. */
  handOver: 16,
  /** Of an ephemeral voter. Kubernetes and ECS kill a process 30 s after its signal. */
  grace: 25,
  /** Of the last holder of the data, while a newcomer copies it. */
  copying: 120,
  /** Of the last voter, for the other members that close. They need its replies, and may have locks to release. */
  others: 2,
  /** For the close that a signal has announced. */
  close: 60
}

/** The times since the close began, and since the last change of the membership, in election timeouts. */
interface Elapsed {
  readonly inAll: number
  readonly sinceChange: number
}

/** The members that this node reaches, and that do not close as far as it knows. */
const listStaying = (node: NodeState, { reply }: ReplicaState): ReadonlySet<NodeId> => {
  const closing = node.leadership?.departures.closing ?? reply?.closing ?? []
  return new Set([...listConnected(node)].filter((id) => id !== node.id && !closing.includes(id)))
}

/** True once the leader knows of the close. Until then, it may promote this node. */
const isTold = (node: NodeState, { reply }: ReplicaState): boolean =>
  reply !== null && (reply.released || (reply.term === node.term && mayVote(node, node.id)))

/** The wait for voters that may only have stalled. It ends if the cluster has long been without a leader. */
const awaitsShrinking = (node: NodeState, replica: ReplicaState, { inAll }: Elapsed): boolean => {
  const { election: { leaderContactAt, ledUntil }, leadership, parts: { clock, electionTimeout } } = node
  const least = stallMs / electionTimeout
  const leaderless = leadership === null ? (clock() - Math.max(leaderContactAt, ledUntil)) / electionTimeout : 0
  return inAll < Math.max(waits.handOver, least) && leaderless < Math.max(waits.change, least) &&
    mustGiveUpVote(node, replica)
}

/** The wait of a replica that keeps its disk. It gives its vote to a successor, or up for the quorum's sake. */
const awaitsSuccessor = (node: NodeState, replica: ReplicaState, { inAll, sinceChange }: Elapsed): boolean => {
  const { id, membership, memberships } = node
  const [connected, staying] = [listConnected(node), listStaying(node, replica)]
  if (inAll >= waits.handOver || !isQuorum(membership, (voter) => connected.has(voter))) return false
  if (sinceChange >= waits.change && isQuorum(membership, (voter) => staying.has(voter))) return false
  const voters = voterIds(membership)
  // A leader first hands over, or learns that all other voters close too.
  const isKnown = node.leadership === null ? isTold(node, replica) : !voters.some((voter) => staying.has(voter))
  if (!isKnown && !node.ownMembership.isSoleVoter) return true
  if (!mayVote(node, id)) return false
  if (node.leadership?.departures.isAwaited === true) return true
  return memberships.isChanging || voters.length > (membership.upkeep?.expect ?? 0) ||
    membership.members.some((member) => staying.has(member.id) && maySucceed(node, replica, member))
}

const isLast = (node: NodeState): boolean =>
  node.leadership !== null && node.ownMembership.isSoleVoter && !node.memberships.isChanging

/** The wait of a replica that does not come back. A vote that it took along would be lost for good. */
const awaitsRelease = (node: NodeState, replica: ReplicaState, elapsed: Elapsed, hasBucket: boolean): boolean => {
  const { inAll, sinceChange } = elapsed
  if (inAll >= waits.copying) return false
  if (!mayVote(node, node.id)) return replica.reply?.released !== true && sinceChange < waits.change
  const departures = node.leadership?.departures
  if (departures === undefined || !isLast(node)) return inAll < waits.grace || sinceChange < waits.change
  if (!hasBucket) return inAll < waits.grace || departures.hasNewcomer
  const connected = listConnected(node)
  return (departures.hasNewcomer && inAll < waits.handOver) ||
    (sinceChange < waits.others && departures.closing.some((id) => id !== node.id && connected.has(id)))
}

export const beginLeaving = (replica: ReplicaState): void => {
  replica.reasonsToLeave++
  replica.isLeaving = true
}

const waitForOthers = Effect.fnUntraced(function*(
  node: RaftNode,
  replica: ReplicaState,
  hasBucket: boolean
): Effect.fn.Return<Elapsed> {
  const { state } = node
  const { clock, electionTimeout, heartbeat } = state.parts
  const began = clock()
  let changed = { index: state.memberships.index, at: began }
  let owesWarning = replica.ephemeral && !hasBucket
  while (true) {
    if (state.memberships.index !== changed.index) changed = { index: state.memberships.index, at: clock() }
    const elapsed = {
      inAll: (clock() - began) / electionTimeout,
      sinceChange: (clock() - changed.at) / electionTimeout
    }
    // The finding is kept, because another leader would copy the outdated note into its own term.
    if (replica.returned.length === 0) replica.returned = listReturned(state, replica)
    const mustWait = replica.ephemeral
      ? awaitsRelease(state, replica, elapsed, hasBucket)
      : awaitsShrinking(state, replica, elapsed) || awaitsSuccessor(state, replica, elapsed)
    if (!mustWait || node.refusal() !== null || state.ownMembership.refused !== null) return elapsed
    if (owesWarning && isLast(state) && state.leadership?.departures.hasNewcomer === false) {
      owesWarning = false
      const seconds = Math.ceil((waits.grace - elapsed.inAll) * electionTimeout / 1000)
      yield* Effect.logWarning(
        `this is the last voter, and its data ends with it: it waits up to ${seconds} s for a new replica to take over`
      )
    }
    const asleepSince = clock()
    yield* node.clock.sleep(Duration.millis(heartbeat / 2))
    // After a stall of this process, the changes of the meantime are still unread.
    if (clock() - asleepSince > electionTimeout) changed = { ...changed, at: clock() }
  }
})

const dataEnds = "the data ends here: this was the last voter of an ephemeral cluster, and no new replica has taken " +
  "over. Set backup to keep the data in a bucket, or start new replicas before the old ones stop"

const voteIsNeeded = "closing as a voter: no leader has taken its vote in time. The other replicas have no quorum " +
  "until this one returns"

const voteIsLost = "closing as a voter, although this replica does not come back: no leader has taken its vote in " +
  "time. The cluster needs most of its other voters to replace it"

/**
 * Begins the close. The node still serves when this ends. The last voter of an ephemeral cluster is then the sole
 * voter, and stays so. `hasBucket` is true if a bucket keeps the data after it.
 */
export const leave = Effect.fnUntraced(function*(
  node: RaftNode,
  replica: ReplicaState,
  hasBucket: boolean
): Effect.fn.Return<void> {
  const { state } = node
  beginLeaving(replica)
  if (state.membership.upkeep === undefined) return
  const { sinceChange } = yield* waitForOthers(node, replica, hasBucket)
  if (!mayVote(state, state.id) || node.refusal() !== null || state.ownMembership.refused !== null) return
  if (!replica.ephemeral) {
    if (sinceChange < waits.change) return
    return yield* Effect.logWarning(
      mustGiveUpVote(state, replica) ? voteIsNeeded : "closing as a voter: no learner has taken over in time"
    )
  }
  replica.isLast = isLast(state)
  if (!replica.isLast) yield* Effect.logError(voteIsLost)
  else if (!hasBucket) yield* Effect.logError(dataEnds)
})

/** Hands over the vote and the leadership ahead of a close. If none comes, the replica stands for a vote again. */
export const expectClose = (node: RaftNode): Effect.Effect<void> => {
  const { parts, replica } = node.state
  if (replica === null) return Effect.void
  const standAgain = Effect.suspend(() => {
    if (--replica.reasonsToLeave > 0) return Effect.void
    Object.assign(replica, { isLeaving: false, told: null, reply: null })
    return Effect.logWarning("no close has followed the signal, so this replica stands for a vote again")
  })
  return Effect.sync(() => beginLeaving(replica)).pipe(
    Effect.andThen(node.clock.sleep(Duration.millis(waits.close * parts.electionTimeout))),
    Effect.andThen(standAgain),
    Effect.raceFirst(Effect.ignore(node.stopped)),
    Effect.annotateLogs("node", node.state.id)
  )
}
