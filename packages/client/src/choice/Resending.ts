/**
 * Decides whether a write may be sent behind an earlier one to its keys, and whether it may be sent again.
 *
 * A node may refuse a write and execute the next one. Any further attempt of the first would then undo the second.
 *
 * Invariant: while its connection and the leader stay, a write is not sent again once a later write to its keys has
 * left. After such a change, all are sent again in their order.
 */
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import type { NodeAttempt, Pending } from "./Pending.ts"
import { isUnauthorized, judge } from "./Verdicts.ts"

type AllNodes<L extends Probed> = ReadonlyArray<KnownNode<L>>

/** True if the nodes' reports show that the leader of an open attempt is gone. */
const hasLostLeader = <L extends Probed>({ node, startedAt }: NodeAttempt<L>, nodes: AllNodes<L>): boolean =>
  node.isForeign || node.role === "leaderless" || node.roleChangedAt > startedAt ||
  (node.role === "leader" &&
    nodes.some((other) => other.role === "leader" && other.address !== node.address && other.roleSince > startedAt))

/** True if the failure of an attempt has hit the writes behind it too, or has left their fate open. */
const hasFailedWithFollowers = <L extends Probed>({ failure, idempotencyKey, session }: NodeAttempt<L>): boolean => {
  if (failure === null || isUnauthorized(failure) || judge(failure, false) === "passing") return true
  return failure._tag === "SessionExpired" && Number(idempotencyKey?.sequence) > (session?.followedFromOutside ?? 0)
}

/** True if a call may get a further attempt, as a retry or as a copy beside an open one. */
export const maySendAgain = <L extends Probed>(call: Pending<L>, nodes: AllNodes<L>): boolean => {
  const { followed, kind } = call
  // Without a number, a second attempt could take effect too.
  if (kind === "write" && (call.doubt !== null || call.attempts[0]?.isSent === true)) return false
  if (followed === null) return true
  return followed.isOver ? hasFailedWithFollowers(followed) : hasLostLeader(followed, nodes)
}

/**
 * True if a write could overtake an earlier one to its keys. It may follow that only on a link that keeps the order,
 * and only if no copy is on its way elsewhere.
 */
export const couldOvertake = <L extends Probed>(
  { turn }: Pending<L>,
  node: KnownNode<L>,
  nodes: AllNodes<L>
): boolean => {
  if (turn?.before == null) return false
  for (const { write: { attempts } } of turn.before) {
    if (!attempts.some((attempt) => attempt.node === node && attempt.keepsOrder)) return true
    if (attempts.length > 1 && attempts.some((one) => one.node !== node && !hasLostLeader(one, nodes))) return true
  }
  return false
}

/** Notes that a write is sent to this node, behind the earlier writes to its keys. */
export const noteFollower = <L extends Probed>({ session, turn }: Pending<L>, node: KnownNode<L>): void => {
  if (turn?.before == null) return
  for (const { write } of turn.before) {
    write.followed = write.attempts.find((attempt) => attempt.node === node)!
    if (write.session === null || write.session === session) continue
    write.session.followedFromOutside = Math.max(write.session.followedFromOutside, write.key!.sequence as number)
  }
}
