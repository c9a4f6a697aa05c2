/** Decides the next step of one call. The functions change nothing. */
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import { isExtra, Nodes, unfit } from "./Nodes.ts"
import type { NodeAttempt, Pending } from "./Pending.ts"

/** An attempt has a third of the time that was left to itself, or half of it if there is only one other node. */
const maxShares = 3
/** The node may still report for this long after the deadline that it has passed. */
const graceMs = 1000
/** A write without a session waits this long for the reason why none was opened. */
const heldGraceMs = 200
/** A refused write is not tried again in this last share of its timeout. */
const lastShare = 0.1

const isUntried = <L extends Probed>(call: Pending<L>, node: KnownNode<L>, now: number): boolean =>
  call.failed?.includes(node) !== true && call.refused?.includes(node) !== true &&
  (!call.attempts.some((attempt) => attempt.node === node) || (call.kind !== "write" && node.isPatchy(now)))

/** The node with the fewest open attempts, among `best` and the known nodes that can serve. */
const findLeastLoaded = <L extends Probed>(
  best: KnownNode<L>,
  nodes: ReadonlyArray<KnownNode<L>>,
  now: number
): KnownNode<L> => {
  let least = best
  for (const node of nodes) {
    if (node.attempts >= least.attempts || node.role === null) continue
    if (node.canServe(true, now) && !node.isAvoided(now) && !isExtra(node)) least = node
  }
  return least
}

/**
 * The best node that the call has not tried in this round, however bad; null if there is none. If that node is busy
 * with this client's queue, new reads that need the leader are spread, since a follower asks it only for an index.
 */
export const findNext = <L extends Probed>(
  call: Pending<L>,
  nodes: ReadonlyArray<KnownNode<L>>,
  now: number
): KnownNode<L> | null => {
  const isFirst = call.attempts.length === 0 && call.failed === null && call.refused === null
  let best: KnownNode<L> | null = null
  let bestRank = Infinity
  for (const node of nodes) {
    const rank = Nodes.rank(node, call.job.needsLeader, now)
    if (rank >= bestRank || !(isFirst || isUntried(call, node, now))) continue
    best = node
    bestRank = rank
    if (rank === 0) break
  }
  if (best === null || !best.isBusy(now) || !isFirst) return best
  return !call.isWrite && call.backlog !== null && call.job.needsLeader ? findLeastLoaded(best, nodes, now) : best
}

/** The time until an attempt must have company, even if nothing is wrong with its node. */
const measureShare = <L extends Probed>({ call, node, startedAt }: NodeAttempt<L>, nodes: Nodes<L>, now: number) => {
  if (call.kind === "copy") return Infinity
  // Renewals and other small questions still go to a second node, where they wait behind nothing.
  if (node.isBusy(now) && (call.backlog !== null || call.isWrite)) return Infinity
  const shares = nodes.all.length > 2 || nodes.mayHideOthers(node) ? maxShares : 2
  const share = (call.deadline - startedAt) / shares
  // A balancer may send a copy to the node at which the first attempt is stuck.
  const mayBeStuck = node.isPatchy(now) || (call.attempts.length > 1 && nodes.mayHideOthers(node))
  return mayBeStuck ? Math.min(share, 2 * node.patienceMs) : share
}

/** A node that serves another cluster is about to refuse a write. Without that answer, the write would be in doubt. */
const willAnswer = <L extends Probed>({ call, node }: NodeAttempt<L>, now: number): boolean =>
  node.isForeign
    ? call.isWrite && !node.isForeignAndLeaderless && !node.isSilent(now)
    : node.canServe(call.job.needsLeader, now)

/**
 * True if a write must wait until the endpoint has named its cluster, or named it again. The write's session would not
 * keep another cluster from executing it, because two clusters can have sessions with the same id. With a single link,
 * the client would move to that cluster anyway.
 */
export const needsClusterId = <L extends Probed>(
  call: Pending<L>,
  node: KnownNode<L>,
  nodes: Nodes<L>,
  now: number
): boolean =>
  call.isWrite && nodes.all.length > 1 && node.failure === null && !node.isIdentified(now) &&
  nodes.all.some(({ clusterId }) => clusterId !== undefined)

/** True if an open attempt is young enough, and nothing speaks against its node. */
export const isHopeful = <L extends Probed>(call: Pending<L>, nodes: Nodes<L>, now: number): boolean =>
  call.attempts.some((attempt) =>
    willAnswer(attempt, now) && now - attempt.startedAt < measureShare(attempt, nodes, now)
  )

/**
 * True if a further connection to the only address is worth a try. It makes no more copies than three nodes would, and
 * none during a transfer, which would have to share a slow network with them.
 */
export const suspectsConnection = <L extends Probed>({ call, node }: NodeAttempt<L>, nodes: Nodes<L>): boolean =>
  call.attempts.length < maxShares && nodes.mayHideOthers(node) && !nodes.all.some(({ link }) => link.isTransferring)

/** True if the call should be sent to its next node now. `wasServed` is true once any node has answered the client. */
export const isWorthSending = <L extends Probed>(
  call: Pending<L>,
  node: KnownNode<L>,
  nodes: Nodes<L>,
  wasServed: boolean,
  now: number
): boolean => {
  if (node.isForeign || needsClusterId(call, node, nodes, now)) return false
  const isFit = Nodes.rank(node, call.job.needsLeader, now) < unfit
  // One probe finds out when the node is back, instead of thousands of calls.
  if (!isFit && wasServed && node.failure?._tag === "Unreachable") return false
  if (call.kind === "write") return isSafeForWrite(call, node, nodes, now)
  const latest = call.attempts.at(-1)
  if (isFit || latest === undefined) return true
  // The call should take the connection that the probe has tested, instead of opening another one.
  if (node.isSpare && node.role === null && nodes.mayHideOthers(node)) return false
  return node.failure === null && now - latest.startedAt >= measureShare(latest, nodes, now)
}

/** A write that cannot be repeated is bound to its node. So it waits for a good one, if there is a choice. */
const isSafeForWrite = <L extends Probed>(
  call: Pending<L>,
  node: KnownNode<L>,
  nodes: Nodes<L>,
  now: number
): boolean => {
  if (node.isConfirmed(now) && !node.isSilent(now)) return true
  if (call.attempts.length > 0) return false
  const isOnly = nodes.all.every((other) => other === node || (other.failure !== null && !other.isProbing))
  if (isOnly && !nodes.isIncomplete) return true
  // The node's answer says why it has no leader.
  return node.role === "leaderless" && !node.isSilent(now) && call.deadline - now < call.job.timeoutMs / 2
}

/** True if a node has refused the call, and it is not worth waiting for the others. `next` is unfit, or null. */
export const isRefused = <L extends Probed>(
  call: Pending<L>,
  next: KnownNode<L> | null,
  nodes: Nodes<L>,
  now: number
): boolean => {
  if (call.refused === null) return false
  if (call.attempts.length === 0 && !nodes.isIncomplete && (next === null || next.failure !== null)) return true
  // A silent node may only be slow to connect.
  return call.deadline - now < call.job.timeoutMs / 2 &&
    call.attempts.every(({ node }) => !node.canServe(call.job.needsLeader, now))
}

/**
 * When a call that got `Overloaded` may be tried again. A write with hardly any time left would expire on its way,
 * which turns a certain refusal into an unknown outcome.
 */
export const findRetryTime = <L extends Probed>(call: Pending<L>, retryAfterMs: number, now: number): number => {
  const isTooLate = call.deadline - now - retryAfterMs < lastShare * call.job.timeoutMs
  return call.isWrite && call.doubt === null && isTooLate ? call.deadline : now + retryAfterMs
}

/** True if a call whose deadline has passed should still wait for an answer. */
export const hasGrace = <L extends Probed>(call: Pending<L>, now: number): boolean => {
  // The link ends a copy whose node has died.
  if (call.kind === "copy") return call.attempts.length > 0
  if (now - call.deadline >= graceMs) return false
  if (call.isHeld) return now - call.deadline < heldGraceMs
  return call.attempts.some(({ isSent, node }) => isSent && (call.failure === null || !node.isSilent(now)))
}
